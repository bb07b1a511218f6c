/* The playbooks of incident drills, as dictionaries. */
#include "binding/binding.h"

#include "models/lab/incident_drill/incident_drill.h"

/* Append an item and give up the reference to it; on failure the list is released. */
static PyObject *with(PyObject *list, PyObject *item)
{
    if (dlab_py_append(list, item) < 0) Py_CLEAR(list);
    return list;
}

static PyObject *truth(bool value) { return value ? Py_True : Py_False; }

static PyObject *names_of(const dlab_playbook *playbook, uint64_t places)
{
    PyObject *list = PyList_New(0);
    for (int k = 0; list != NULL && playbook->places[k].name != NULL; k++)
        if ((places & DLAB_PLACE_BIT(k)) != 0)
            list = with(list, PyUnicode_FromString(playbook->places[k].name));
    return list;
}

static PyObject *places_of(const dlab_playbook *playbook)
{
    PyObject *list = PyList_New(0);
    for (const dlab_drill_place *p = playbook->places; list != NULL && p->name != NULL; p++)
        list = with(list, Py_BuildValue("{sssz}", "name", p->name, "doc", p->doc));
    return list;
}

static PyObject *causes_of(const dlab_playbook *playbook)
{
    PyObject *list = PyList_New(0);
    for (const dlab_drill_cause *c = playbook->causes; list != NULL && c->name != NULL; c++)
        list = with(list, Py_BuildValue("{ssszsNsi}", "name", c->name, "doc", c->doc, "places",
                                        names_of(playbook, c->places), "difficulty",
                                        c->difficulty > 1 ? c->difficulty : 1));
    return list;
}

static PyObject *actions_of(const dlab_playbook *playbook)
{
    PyObject *list = PyList_New(0);
    for (const dlab_drill_action *a = playbook->actions; list != NULL && a->name != NULL; a++)
        list = with(list, Py_BuildValue("{ssszsNsdsOsO}", "name", a->name, "doc", a->doc, "targets",
                                        names_of(playbook, a->targets), "takes", a->takes, "probe",
                                        truth(a->probe), "unsafe", truth(a->unsafe)));
    return list;
}

static PyObject *signals_of(const dlab_playbook *playbook)
{
    PyObject *list = PyList_New(0);
    for (const dlab_drill_signal *s = playbook->signals; list != NULL && s->name != NULL; s++)
        list = with(list,
                    Py_BuildValue("{ssszszsOsOsO}", "name", s->name, "unit", s->unit, "doc", s->doc, "exact",
                                  truth(s->exact), "share", truth(s->share), "optional", truth(s->optional)));
    return list;
}

static PyObject *sentence_of(const dlab_drill_sentence *s)
{
    const char *const *levels = DLAB_NAMES(DLAB_DRILL_LEVELS);
    return Py_BuildValue("{sssssssO}", "name", s->name, "text", s->text, "level", levels[s->level], "decoy",
                         truth(s->decoy > 0));
}

static PyObject *sentences_of(const dlab_playbook *playbook)
{
    PyObject *list = PyList_New(0);
    for (const dlab_drill_sentence *s = playbook->sentences; list != NULL && s->name != NULL; s++)
        list = with(list, sentence_of(s));
    return list != NULL ? with(list, sentence_of(&dlab_drill_injected)) : NULL;
}

static PyObject *playbook_of(const dlab_playbook *b)
{
    return Py_BuildValue("{ssszszszszsdsdsdsdsdsNsNsNsNsN}", "name", b->name, "title", b->title, "page",
                         b->page, "doc", b->doc, "users", b->users, "paged", b->paged, "duration",
                         b->duration, "interval", b->interval, "tolerance", b->tolerance, "skew", b->skew,
                         "places", places_of(b), "causes", causes_of(b), "actions", actions_of(b), "signals",
                         signals_of(b), "sentences", sentences_of(b));
}

static PyObject *core_playbooks(PyObject *module, PyObject *unused)
{
    PyObject *list = PyList_New(0);
    (void)module;
    (void)unused;
    for (int k = 0; list != NULL && dlab_playbooks[k] != NULL; k++)
        list = with(list, playbook_of(dlab_playbooks[k]));
    return list;
}

PyMethodDef dlab_py_drill_methods[] = {
    { "playbooks", core_playbooks, METH_NOARGS,
      PyDoc_STR("playbooks()\n--\n\n"
                "The playbooks of lab.incident_drill, with their places, causes, actions, signals and "
                "sentences.") },
    { NULL, NULL, 0, NULL },
};
