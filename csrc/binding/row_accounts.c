/* The accounts of a sweep's rows, in the parts that app/row_accounts.h describes. */
#include "binding/binding.h"

#include "app/row_accounts.h"

typedef PyObject *part_converter(const dlab_account_parts *parts, size_t number);

static PyObject *convert_statement(const dlab_account_parts *parts, size_t number)
{
    if (number == 0) return Py_BuildValue(""); /* no statement is empty */
    dlab_statement statement;
    const char *beginning = dlab_account_parts_statement(parts, number, &statement);
    return Py_BuildValue("(NNKNNNN)", dlab_py_text(statement.words), PyBool_FromLong(statement.asked),
                         (unsigned long long)statement.item, PyBool_FromLong(statement.counted),
                         PyBool_FromLong(statement.has_count), PyBool_FromLong(statement.has_ending),
                         dlab_py_text(beginning));
}

static PyObject *convert_outline(const dlab_account_parts *parts, size_t number)
{
    const dlab_byte_string outline = dlab_interned_at(&parts->outlines, number);
    return dlab_py_numbers(NPY_UINT32, outline.bytes, outline.size / sizeof(uint32_t));
}

static PyObject *convert_details(const dlab_account_parts *parts, size_t number)
{
    const dlab_byte_string details = dlab_interned_at(&parts->details, number);
    return PyUnicode_DecodeUTF8(details.bytes, (Py_ssize_t)details.size, "replace");
}

static PyObject *list_parts(const dlab_account_parts *parts, const dlab_interned *set,
                            part_converter *convert)
{
    PyObject *list = PyList_New(0);
    for (size_t number = 0; list != NULL && number <= set->ends.count; number++)
        if (dlab_py_append(list, convert(parts, number)) < 0) Py_CLEAR(list);
    return list;
}

PyObject *dlab_py_row_accounts(const dlab_sweep *sweep)
{
    const dlab_row_accounts *accounts = sweep->row_accounts;
    const dlab_account_parts *parts = &accounts->parts;
    if (parts->outlines.ends.count == 0) return Py_BuildValue("");
    const size_t words = accounts->of_rows.count * (sizeof(dlab_row_account) / sizeof(uint32_t));
    return Py_BuildValue("(NNNN)", dlab_py_numbers(NPY_UINT32, accounts->of_rows.rows, words),
                         list_parts(parts, &parts->statements, convert_statement),
                         list_parts(parts, &parts->outlines, convert_outline),
                         list_parts(parts, &parts->details, convert_details));
}
