/* slow_disk CONTROL PROGRAM...: runs PROGRAM, and makes each fsync and fdatasync of it and of its children
 * take a set time. A seccomp filter holds the call back and then lets it go on, so calls can overlap.
 *
 * The file CONTROL is read at every call. It holds three doubles: the seconds that a call takes, the time on
 * CLOCK_MONOTONIC before which no call ends, and 1 if calls must take turns. All programs with the same file
 * then share one queue, whose end is a fourth double. This needs Linux 5.5; see seccomp_unotify(2). */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { HELD_CALLS_MAX = 1024, TIMER_SLACK_NS = 1000 };
static const double LONGEST_WAIT = 0.1; /* seconds after which the end of the program is noticed */

struct control {
    double fsync_time;
    double stalled_until;
    double takes_turns;
};

struct held_call {
    __u64 id;
    double due;
};

struct disk {
    int listener;
    const char *control_path;
    int control_file;
    int held_count;
    struct held_call held[HELD_CALLS_MAX];
};

static _Noreturn void fail(const char *what)
{
    perror(what);
    exit(EXIT_FAILURE);
}

static double now(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec * 1e-9;
}

/* Returns the descriptor that reports the fsyncs of this process, which makes none, and of its children. */
static int listen_for_fsyncs(void)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    const struct sock_fprog filter = { .len = sizeof rules / sizeof *rules, .filter = rules };
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    const long listener =
        syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
    if (listener < 0) fail("slow_disk: seccomp");
    return (int)listener;
}

/* Lets the calls that are due go on. Returns the seconds until the next is due, at most LONGEST_WAIT. */
static double release_due_calls(struct disk *disk)
{
    double wait = LONGEST_WAIT;
    for (int i = disk->held_count - 1; i >= 0; i--) {
        const double left = disk->held[i].due - now();
        if (left > 0) {
            if (left < wait) wait = left;
            continue;
        }
        struct seccomp_notif_resp reply = { .id = disk->held[i].id,
                                            .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE };
        /* This fails only if the caller has ended or was interrupted. */
        ioctl(disk->listener, SECCOMP_IOCTL_NOTIF_SEND, &reply);
        disk->held[i] = disk->held[--disk->held_count];
    }
    return wait;
}

/* Books the disk for `seconds` after the earlier calls of all its programs, and returns when that ends. */
static double book_turn(const struct disk *disk, double seconds)
{
    const int file = open(disk->control_path, O_RDWR);
    if (file < 0 || flock(file, LOCK_EX) < 0) fail("slow_disk: lock");

    double end = 0; /* the file has no such number before the first turn */
    if (pread(file, &end, sizeof end, sizeof(struct control)) < 0) fail("slow_disk: queue");
    if (end < now()) end = now();
    end += seconds;
    if (pwrite(file, &end, sizeof end, sizeof(struct control)) != sizeof end) fail("slow_disk: queue");
    close(file);
    return end;
}

/* Waits up to `wait` seconds, less than one, for a call, and holds it. */
static void hold_next_call(struct disk *disk, double wait)
{
    struct pollfd ready = { .fd = disk->listener, .events = disk->held_count < HELD_CALLS_MAX ? POLLIN : 0 };
    const struct timespec limit = { .tv_nsec = (long)(wait * 1e9) };
    if (ppoll(&ready, 1, &limit, NULL) <= 0 || !(ready.revents & POLLIN)) return;

    struct seccomp_notif call = { 0 };
    if (ioctl(disk->listener, SECCOMP_IOCTL_NOTIF_RECV, &call) < 0) return;

    struct control control;
    if (pread(disk->control_file, &control, sizeof control, 0) != sizeof control) fail("slow_disk: control");
    double due = control.takes_turns ? book_turn(disk, control.fsync_time) : now() + control.fsync_time;
    if (due < control.stalled_until) due = control.stalled_until;
    disk->held[disk->held_count++] = (struct held_call){ .id = call.id, .due = due };
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        fputs("usage: slow_disk CONTROL PROGRAM...\n", stderr);
        return EXIT_FAILURE;
    }
    struct disk disk = { .control_path = argv[1], .control_file = open(argv[1], O_RDONLY | O_CLOEXEC) };
    if (disk.control_file < 0) fail(argv[1]);
    disk.listener = listen_for_fsyncs();

    const pid_t child = fork();
    if (child < 0) fail("slow_disk: fork");
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        execvp(argv[2], argv + 2);
        fail(argv[2]);
    }

    /* The program gets these signals through its process group, and may still need its disk to shut down. */
    signal(SIGINT, SIG_IGN);
    signal(SIGQUIT, SIG_IGN);
    signal(SIGTERM, SIG_IGN);
    prctl(PR_SET_TIMERSLACK, TIMER_SLACK_NS);

    int status = 0;
    while (waitpid(child, &status, WNOHANG) == 0) hold_next_call(&disk, release_due_calls(&disk));
    return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE;
}
