/* The only file that uses threads: Windows threads on Windows, and POSIX threads elsewhere. */
#define _GNU_SOURCE
#ifdef _WIN32
#define WIN32_LEAN_AND_MEAN
#include <process.h>
#include <windows.h>
#else
#include <pthread.h>
#include <sched.h>
#include <time.h>
#include <unistd.h>
#endif
#include <stdio.h>
#include <stdlib.h>

#include "app/app.h"

enum { WORKERS_MAX = 256 }; /* threads; further workers run on the calling thread */
enum { PAUSE_FIRST_NS = 5000, PAUSE_MAX_NS = 500000 };
enum { STACK_BYTES = 8 << 20 }; /* the usual size on Linux; macOS would give a thread only 512 KiB */

typedef struct thread_group {
    void (*work)(void *arg, unsigned worker);
    void *arg;
    atomic_uint live;
} thread_group;

typedef struct worker_thread {
    thread_group *thread_group;
    unsigned worker;
#ifdef _WIN32
    HANDLE thread;
#else
    pthread_t thread;
#endif
} worker_thread;

static void serve(worker_thread *m)
{
    m->thread_group->work(m->thread_group->arg, m->worker);
    atomic_fetch_sub(&m->thread_group->live, 1);
}

#ifdef _WIN32
static unsigned __stdcall start(void *arg)
{
    serve(arg);
    return 0;
}

static bool launch(worker_thread *m)
{
    m->thread = (HANDLE)_beginthreadex(NULL, STACK_BYTES, start, m, STACK_SIZE_PARAM_IS_A_RESERVATION, NULL);
    return m->thread != NULL;
}

/* The shortest sleep of Windows can take 16 ms, but a wait for a thread ends as soon as the thread does. */
static void pause_for(const worker_thread *threads, unsigned count, int pause_ns)
{
    for (unsigned t = 0; t < count; t++)
        if (WaitForSingleObject(threads[t].thread, (DWORD)(1 + pause_ns / 1000000)) != WAIT_OBJECT_0) return;
}

static void join(const worker_thread *m)
{
    (void)WaitForSingleObject(m->thread, INFINITE);
    (void)CloseHandle(m->thread);
}
#else
static void *start(void *arg)
{
    serve(arg);
    return NULL;
}

static bool launch(worker_thread *m)
{
    pthread_attr_t attributes;
    size_t size = 0;
    if (pthread_attr_init(&attributes) != 0) return false;
    if (pthread_attr_getstacksize(&attributes, &size) == 0 && size < STACK_BYTES)
        (void)pthread_attr_setstacksize(&attributes, STACK_BYTES);
    const bool started = pthread_create(&m->thread, &attributes, start, m) == 0;
    (void)pthread_attr_destroy(&attributes);
    return started;
}

static void pause_for(const worker_thread *threads, unsigned count, int pause_ns)
{
    (void)threads;
    (void)count;
    (void)nanosleep(&(struct timespec){ .tv_nsec = pause_ns }, NULL);
}

static void join(const worker_thread *m) { (void)pthread_join(m->thread, NULL); }
#endif

void dlab_parallel_run(unsigned n, void (*work)(void *arg, unsigned worker), void (*idle)(void *arg),
                       void *arg)
{
    thread_group c = { .work = work, .arg = arg };
    worker_thread threads[WORKERS_MAX];
    unsigned started = 0;
    for (unsigned w = 1; w < n && w < WORKERS_MAX; w++) {
        worker_thread *m = &threads[started];
        *m = (worker_thread){ .thread_group = &c, .worker = w };
        atomic_fetch_add(&c.live, 1);
        if (!launch(m)) {
            atomic_fetch_sub(&c.live, 1);
            break;
        }
        started++;
    }
    work(arg, 0);
    for (unsigned w = started + 1; w < n; w++) work(arg, w);
    /* The others usually end within microseconds, and a search waits for them after every level. */
    int pause_ns = PAUSE_FIRST_NS;
    while (atomic_load(&c.live) != 0) {
        pause_for(threads, started, pause_ns);
        if (pause_ns < PAUSE_MAX_NS) pause_ns += pause_ns / 4;
        idle(arg);
    }
    for (unsigned t = 0; t < started; t++) join(&threads[t]);
}

#ifdef __linux__
/* The CPU quota of the control group in whole cores, but at most `cores`. It tries cgroup version 2 (one
 * file, "quota period") and then version 1 (two files). */
static unsigned cgroup_cores(unsigned cores)
{
    long long quota = -1, period = 0;
    char word[32] = "";
    FILE *f = fopen("/sys/fs/cgroup/cpu.max", "re");
    if (f != NULL) {
        if (fscanf(f, "%31s %lld", word, &period) == 2 && word[0] != 'm') quota = atoll(word);
        (void)fclose(f);
    } else if ((f = fopen("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "re")) != NULL) {
        if (fscanf(f, "%lld", &quota) != 1) quota = -1;
        (void)fclose(f);
        f = fopen("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "re");
        if (f != NULL) {
            if (fscanf(f, "%lld", &period) != 1) period = 0;
            (void)fclose(f);
        }
    }
    if (quota <= 0 || period <= 0) return cores;
    const long long whole = (quota + period - 1) / period;
    return whole < (long long)cores ? (unsigned)whole : cores;
}
#endif

unsigned dlab_cores(void)
{
    unsigned cores = 1;
#if defined __linux__
    cpu_set_t set;
    CPU_ZERO(&set);
    if (sched_getaffinity(0, sizeof set, &set) == 0) cores = (unsigned)CPU_COUNT(&set);
    cores = cgroup_cores(cores);
#elif defined _WIN32
    /* The mask is 0 for a process that spans several groups of 64 processors. */
    DWORD_PTR own = 0, all = 0;
    const bool masked = GetProcessAffinityMask(GetCurrentProcess(), &own, &all) && own != 0;
    cores = masked ? (unsigned)__builtin_popcountll(own) : GetActiveProcessorCount(ALL_PROCESSOR_GROUPS);
#else
    const long online = sysconf(_SC_NPROCESSORS_ONLN);
    if (online > 0) cores = (unsigned)online;
#endif
    return cores == 0 ? 1 : cores;
}
