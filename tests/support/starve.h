/* Each request for memory of a run is refused once. Starting the run again for each of them is quickest while
 * they come early. For the late ones the run forks at each request: the child is refused, the parent goes on.
 * The clock chooses between the two ways; both refuse the same requests. To fork there, the test has a copy
 * of engine/base/memory.c, which the linker takes instead of the library's. */
#ifndef DISTLAB_TEST_STARVE_H
#define DISTLAB_TEST_STARVE_H
#include <stdio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "walk.h"

enum { REQUESTS_MAX = 500, FORKS_A_SECOND = 100 };
#define FORKING UINT64_MAX /* as fail_at */

static struct {
    uint64_t next;  /* the request to refuse, counted as by fail_at; from 1 */
    uint64_t wrong; /* the first whose refusal ended otherwise than with DLAB_ENOMEM and without a leak */
    bool child;
} starving;

static bool refused_in_a_child(const dlab_memory *memory)
{
    if (memory->fail_at != FORKING || memory->allocations != starving.next || starving.wrong ||
        starving.child)
        return false;
    int status = 0;
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child == 0) return starving.child = true;
    if (child < 0 || waitpid(child, &status, 0) != child || status != 0) starving.wrong = starving.next;
    starving.next++;
    return false;
}

#define MADE_TO_FAIL(memory) ((memory)->fail_at == (memory)->allocations || refused_in_a_child(memory))
#include "engine/base/memory.c"

#if DLAB_POISONING
size_t __sanitizer_get_current_allocated_bytes(void);
static size_t bytes_in_use(void) { return __sanitizer_get_current_allocated_bytes(); }
#else
static size_t bytes_in_use(void) { return 0; } /* unknown */
#endif

/* The sanitizer's search for leaks at exit takes longer than most runs. It is skipped if every byte that the
 * run has taken is free again. */
static void end_child(int status, size_t bytes_before)
{
    if (bytes_before > 0 && bytes_in_use() == bytes_before) _exit(status);
    exit(status);
}

/* The code of a run that is refused its request number `fail_at`. */
static int refused_run(dlab_sweep like, const dlab_model *m, const void *params, uint64_t fail_at)
{
    const size_t bytes_before = bytes_in_use();
    like.fail_at = fail_at;
    outcome o = run_rows(&like, m, params, 1, 1);
    drop(&o);
    if (starving.child) end_child(o.err.code != DLAB_ENOMEM, bytes_before);
    return o.err.code;
}

/* Returns the code of the first run that did not end with DLAB_ENOMEM. */
static int starve(dlab_sweep like, const dlab_model *m, const void *params)
{
    starving.wrong = 0;
    for (starving.next = 1; starving.next < REQUESTS_MAX;) {
        const clock_t began = clock();
        const int code = refused_run(like, m, params, starving.next);
        if (code != DLAB_ENOMEM) return code;
        starving.next++;
        if (clock() - began > CLOCKS_PER_SEC / FORKS_A_SECOND) return refused_run(like, m, params, FORKING);
    }
    return DLAB_ENOMEM;
}

#endif
