/* Assertions about what AddressSanitizer sees, for tests that have included cmocka. Without the sanitizer,
 * nothing is poisoned and no invalid access is made. */
#ifndef DISTLAB_TEST_POISONED_H
#define DISTLAB_TEST_POISONED_H
#include "engine/base/poison.h"

static inline size_t count_poisoned(const void *start, size_t size)
{
    size_t count = 0;
    for (size_t k = 0; k < size; k++) count += dlab_is_poisoned((const char *)start + k);
    return count;
}

#define assert_accessible(start, size) assert_int_equal(count_poisoned(start, size), 0)
#define assert_poisoned(start, size) \
    assert_int_equal(count_poisoned(start, size), DLAB_POISONING ? (size) : 0)

#if DLAB_POISONING
#include <sys/wait.h>
#include <unistd.h>

enum { EXIT_POISON_REPORTED = 42 };

static inline void exit_after_report(const char *report)
{
    _exit(strstr(report, "use-after-poison") != NULL ? EXIT_POISON_REPORTED : 1);
}

/* Write to a byte in a child process, which the sanitizer must stop. */
static inline void assert_write_is_reported(void *byte)
{
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)close(STDERR_FILENO);
        __asan_set_error_report_callback(exit_after_report);
        *(volatile char *)byte = 1;
        _exit(0);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), EXIT_POISON_REPORTED);
}
#else
#define assert_write_is_reported(byte) ((void)(byte))
#endif

#endif
