/* Requests and replies with one part wrong, and the sentence that each gets. JSON is written with ' for ". */
#include "workload_lab.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* Format a text and turn its quotes into those of JSON. The result lasts until the next call. */
__attribute__((format(printf, 1, 2))) static const char *json(const char *format, ...)
{
    static char text[500];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;) *quote = '"';
    return text;
}

static void expect_words(const char *text, const char *words)
{
    if (strstr(text, json("%s", words)) == NULL) fail_msg("\"%s\" lacks \"%s\"", text, words);
}

static void each_part_of_a_request_is_checked(void **unused)
{
    static const char *const cases[][3] = {
        { "atomic-commit", "{'type':'status'}", "txn must be an integer" },
        { "atomic-commit", "{'type':'status','txn':-1}", "txn must be an integer" },
        { "atomic-commit", "{'type':'status','txn':4000000000}", "txn must be an integer" },
        { "kafka", "{'type':'read','key':'0','msg':1}", "must be send" },
        { "kafka", "{'type':'send','key':0,'msg':1}", "must be send" },
        { "kafka", "{'type':'send','key':'0','keys':[],'offsets':{}}", "must be send" },
        { "kafka", "{'type':'send','key':'0','msg':[]}", "must be send" },
        { "kafka", "{'type':'poll','offsets':{'0':0,'1':'x'}}", "must be send" },
        { "kafka", "{'type':'commit_offsets','offsets':[]}", "must be send" },
        { "kafka", "{'type':'list_committed_offsets','keys':'0'}", "must be send" },
        { "lin-kv", "{'type':'add','key':0}", "read, write or cas" },
        { "lock", "{'type':'acquire','key':0}", "key and owner" },
        { "lock", "{'type':'acquire','owner':0}", "key and owner" },
        { "txn-rw-register", "{'type':'read','txn':[]}", "the type txn and a list" },
        { "txn-list-append", "{'type':'txn','txn':1}", "the type txn and a list" },
    };
    (void)unused;
    for (size_t k = 0; k < COUNT(cases); k++) {
        lab run;
        assert_int_equal(lab_open(&run, cases[k][0], 2, 2, NULL), DLAB_OK);
        const char *body = json("%s", cases[k][1]);
        assert_int_not_equal(
            dlab_workload_run_invoke(&run.workload_run, DLAB_WORKLOAD_MAIN, 0, 1, body, strlen(body)),
            DLAB_OK);
        expect_words(run.err.text, cases[k][2]);
        lab_close(&run);
    }
}

static void each_step_of_a_transaction_is_compared_with_the_request(void **unused)
{
    static const char *const cases[][4] = {
        { "txn-rw-register", "['w',1,2]", "['w',1,2],['w',1,2]", "must list the steps" },
        { "txn-rw-register", "['w',1,2]", "3", "each step must be a list" },
        { "txn-rw-register", "['w',1,2]", "['w',1,2,3]", "each step must be a list" },
        { "txn-rw-register", "['w',1,2]", "['r',1,2]", "only the values of reads" },
        { "txn-rw-register", "['w',1,2]", "['w',1,3]", "only the values of reads" },
        { "txn-rw-register", "['r',1,null]", "['r',2,null]", "only the values of reads" },
        { "txn-rw-register", "['r',1,null]", "['r',1,[]]", "null or an integer" },
        { "txn-list-append", "['r',1,null]", "['r',1,1]", "null or a list of integers" },
        { "txn-list-append", "['r',1,null]", "['r',1,['1']]", "null or a list of integers" },
        { "txn-list-append", "['r',1,null]", "['r',1,[1,null]]", "null or a list of integers" },
    };
    (void)unused;
    for (size_t k = 0; k < COUNT(cases); k++) {
        lab run;
        assert_int_equal(lab_open(&run, cases[k][0], 1, 1, NULL), DLAB_OK);
        lab_ask(&run, DLAB_WORKLOAD_MAIN, 0, json("{'type':'txn','txn':[['r',0,null],%s]}", cases[k][1]));
        lab_answer(&run, 0, json("{'type':'txn_ok','txn':[['r',0,null],%s]}", cases[k][2]));
        lab_check(&run);
        expect_words(run.verdict.why, cases[k][3]);
        lab_close(&run);
    }
}

static void expected_fields_must_be_present_and_equal(void **unused)
{
    /* What is expected, the fields of the reply, and the complaint. */
    static const char *const cases[][3] = {
        { "'v':null", "'v':null", NULL },
        { "'v':null", "'w':null", "'v' is missing, but null" },
        { "'v':0", "'v':null", "'v' is null, but 0" },
        { "'v':true", "'v':false", "'v' is false, but true" },
        { "'v':1,'w':2", "'v':1,'w':3", "'w' is 3, but 2" },
        { "'v':1,'w':2", "'v':0,'w':3", "'v' is 0, but 1" },
        { "'v':{'a':1,'ab':2}", "'v':{'ab':2,'a':1}", NULL },
        { "'v':1", "'v':{'ab':2,'a':1}", "'v' is {'a':1,'ab':2}, but 1" },
        { "'v':1.5", "'v':99999999999999999999", "'v' is 99999999999999999999, but 1.5" },
    };
    (void)unused;
    for (size_t k = 0; k < COUNT(cases); k++) {
        lab run;
        char options[500];
        strcpy(options, json("{'requests':[{'body':{'type':'a'},'expect':{%s}},"
                             "{'body':{'type':'b'},'expect':{%s},'final':false}]}",
                             cases[k][0], cases[k][0]));
        assert_int_equal(lab_open(&run, "requests", 1, 1, options), DLAB_OK);
        for (int request = 0; request < 2; request++) {
            lab_ask(&run, DLAB_WORKLOAD_MAIN, 0, lab_next(&run, DLAB_WORKLOAD_MAIN, 0, NULL));
            lab_answer(&run, 0, json("{'type':'ok',%s}", cases[k][1]));
        }
        lab_check(&run);
        assert_int_equal(run.verdict.violations, cases[k][2] != NULL ? 2 : 0);
        if (cases[k][2] != NULL)
            assert_string_equal(
                run.verdict.why,
                json("In the reply of n0 to the request at index 0, %s was expected.", cases[k][2]));
        lab_close(&run);
    }
}

static void wrong_setups_are_refused(void **unused)
{
    static const struct {
        const char *workload;
        int32_t nodes, clients;
        const char *options, *error;
    } cases[] = {
        { "echo", 0, 1, "{}", "at least one node and one client" },
        { "echo", 1, 0, "{}", "at least one node and one client" },
        { "lock", 1, 1, "{'keys':1,'lease':1}", "its options: keys, lease_ms" },
        { "atomic-commit", 1, 1, "{'refusal_percent':101}", "refusal_percent" },
        { "atomic-commit", 1, 1, "{'refusal_percent':-1}", "refusal_percent" },
        { "atomic-commit", 1, 1, "{'refusal_percent':'1'}", "refusal_percent" },
        { "requests", 1, 1, "{'requests':{}}", "expected a list of requests" },
        { "requests", 1, 1, "{'requests':[['n0',{'type':'a'},1]]}", "needs a body with a type" },
        { "requests", 2, 1, "{'requests':[['n1',{'type':'a'}]]}", "a client that exists" },
    };
    (void)unused;
    for (size_t k = 0; k < COUNT(cases); k++) {
        lab run;
        assert_int_not_equal(
            lab_open(&run, cases[k].workload, cases[k].nodes, cases[k].clients, json("%s", cases[k].options)),
            DLAB_OK);
        expect_words(run.err.text, cases[k].error);
        lab_close(&run);
    }
}

static void a_transaction_that_nobody_requested_may_only_be_aborted(void **unused)
{
    static const char *const cases[][2] = {
        { "'committed':[],'aborted':[0,5],'prepared':[]", "" },
        { "'committed':[0],'aborted':[],'prepared':[]",
          "n0 reported transaction 0 as committed, but no client requested it." },
        { "'committed':[5],'aborted':[],'prepared':[]",
          "n0 has committed transaction 5, which no client requested." },
        { "'committed':[],'aborted':[],'prepared':[5]",
          "n0 has prepared transaction 5, which no client requested." },
    };
    (void)unused;
    for (size_t k = 0; k < COUNT(cases); k++) {
        lab run;
        assert_int_equal(lab_open(&run, "atomic-commit", 1, 1, "{\"refusal_percent\":100}"), DLAB_OK);
        lab_ask(&run, DLAB_WORKLOAD_MAIN, 0, json("{'type':'status','txn':0}"));
        lab_answer(&run, 0, json("{'type':'status_ok','state':'unknown'}"));
        /* Before the final read, a node may be in doubt. */
        lab_ask(&run, DLAB_WORKLOAD_MAIN, 0, json("{'type':'read'}"));
        lab_answer(&run, 0, json("{'type':'read_ok','committed':[],'aborted':[],'prepared':[0]}"));
        lab_ask(&run, DLAB_WORKLOAD_FINAL, 0, json("{'type':'read'}"));
        lab_answer(&run, 0, json("{'type':'read_ok',%s}", cases[k][0]));
        lab_check(&run);
        assert_string_equal(run.verdict.why, cases[k][1]);
        lab_close(&run);
    }
}

static void long_texts_and_infinite_numbers_are_written_whole(void **unused)
{
    dlab_memory memory = { 0 };
    dlab_error err = { 0 };
    dlab_json_out out = dlab_json_writer(&memory, &err);
    (void)unused;
    for (int width = 255; width <= 257; width++) {
        dlab_json_clear(&out);
        dlab_json_real(&out, NAN);
        dlab_json_printf(&out, "%*d", width, 7);
        dlab_json_real(&out, INFINITY);
        dlab_json_real(&out, -INFINITY);
        assert_string_equal(out.text.rows, json("NaN%*dInfinity-Infinity", width, 7));
    }
    dlab_json_release(&out);
    assert_int_equal(memory.used, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_part_of_a_request_is_checked),
        cmocka_unit_test(each_step_of_a_transaction_is_compared_with_the_request),
        cmocka_unit_test(expected_fields_must_be_present_and_equal),
        cmocka_unit_test(wrong_setups_are_refused),
        cmocka_unit_test(a_transaction_that_nobody_requested_may_only_be_aborted),
        cmocka_unit_test(long_texts_and_infinite_numbers_are_written_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
