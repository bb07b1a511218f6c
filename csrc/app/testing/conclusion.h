/* The first words of the report of a test that has found no violation. */
#ifndef DISTLAB_TESTING_CONCLUSION_H
#define DISTLAB_TESTING_CONCLUSION_H
#include "app/testing/internal.h"
#include "engine/containers/text.h"

/* What the nodes have never done, so that the test shows too little, as a clause; NULL if there is nothing.
 * A small scope may not allow every kind of update, so with `any_update` one kind is enough. */
static inline const char *dlab_tester_what_was_not_reached(const dlab_tester *t, bool any_update)
{
    const uint32_t updates = 1u << DLAB_TEST_WRITE | 1u << DLAB_TEST_CAS;
    uint32_t unanswered = t->asked & ~t->answered;
    const bool awaits_input = t->test.receive != NULL || t->test.timer != NULL || t->test.request != NULL;
    if (awaits_input && !t->has_handled) return "no message or timer was handled";
    if (t->asked != 0 && t->answered == 0) return "no operation was answered";
    if (any_update && (t->answered & updates) != 0) unanswered &= ~updates;
    if (unanswered >> DLAB_TEST_READ & 1) return "no read was ever answered";
    if (unanswered >> DLAB_TEST_WRITE & 1) return "no write was ever answered";
    return unanswered >> DLAB_TEST_CAS & 1 ? "no cas was ever answered" : NULL;
}

/* Set the test's verdict, and begin its text with it. */
static inline void dlab_tester_conclude(dlab_tester *t, bool is_decided, dlab_appender *text)
{
    t->result.verdict = is_decided ? DLAB_TEST_PASSED : DLAB_TEST_INCOMPLETE;
    dlab_append(text, "%s: ", is_decided ? "Nothing found" : "Undecided");
}

#endif
