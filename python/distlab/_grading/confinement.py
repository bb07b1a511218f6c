"""Confine a grading process on Linux: it reads only Python and its own folder, and writes only there.

Landlock decides which files it can open. That alone is not enough: it does not cover a file's rights, owner
and times, or Multipath TCP, and covers signals, Unix sockets and UDP only from versions 6, 9 and 10 of its
ABI on. So a seccomp filter also limits the process to the system calls that a computation needs, and the
rules are the same on every kernel that has Landlock. Neither can be undone, and children inherit both.

Sources: the kernel's Documentation/userspace-api/landlock.rst and seccomp_filter.rst.
"""

from __future__ import annotations

import errno
import functools
import glob
import os
import socket
import sys
from pathlib import Path

from distlab._base import extras
from distlab._base.checks import HERE
from distlab._grading import clean_processes

if sys.platform == "linux":
    import fcntl
    import termios

    import landlockpy
    import seccompy

# What Python and its libraries need of the system, as glob patterns.
SYSTEM_PATHS = (
    "/lib*", "/usr/lib*", "/usr/local/lib*", "/etc/ld.so.cache", "/etc/localtime", "/usr/share/zoneinfo",
    "/etc/mime.types", "/dev/urandom", "/sys/devices/system/cpu",
)  # fmt: skip
CHECKOUT_PATHS = ("pyproject.toml", "csrc/models", "notebooks")  # a wheel has their data in the package
# The system calls that are allowed with any arguments. Landlock checks those that open or change a path.
FILE_CALLS = """read write readv writev pread64 pwrite64 sendfile lseek close close_range dup dup3 pipe2 fstat
    newfstatat statx faccessat faccessat2 readlinkat getdents64 getcwd chdir fchdir mkdirat unlinkat renameat
    renameat2 linkat symlinkat ftruncate fsync fdatasync flock umask"""
MEMORY_CALLS = "brk mmap munmap mremap mprotect madvise"
PROCESS_CALLS = """clone execve exit exit_group wait4 waitid futex set_tid_address set_robust_list rseq
    sched_yield sched_getaffinity getpid gettid getppid getuid geteuid getgid getegid getrusage times uname
    sysinfo getrandom rt_sigaction rt_sigprocmask rt_sigreturn sigaltstack restart_syscall"""
WAITING_CALLS = """clock_gettime clock_getres gettimeofday nanosleep clock_nanosleep getitimer setitimer ppoll
    pselect6 epoll_create1 epoll_ctl epoll_pwait sendto recvfrom getsockname"""
X86_CALLS = """stat lstat access readlink mkdir rmdir unlink rename link symlink dup2 pipe fork vfork alarm
    pause time poll select epoll_wait arch_prctl"""  # older forms, which ARM does not have
SOCKET_KIND = 0xF  # the bits of a socket's type that are not flags


def find_obstacle() -> str:
    """Return why this system cannot confine a process, or "" if it can."""
    if sys.platform != "linux":
        return "that needs Linux"
    try:
        if not landlockpy.supported():
            return "that needs Linux 5.13 or later, with Landlock switched on"
        if not seccompy.supported():
            return "that needs seccomp, on an x86-64 or ARM64 processor"
    except OSError as error:  # a container can forbid the question
        return f"it refuses the use of Landlock or seccomp ({error.strerror})"
    return ""


def list_readable_paths() -> list[Path]:
    """Return the files and folders that a confined process can read, apart from its own folder."""
    paths = [HERE, sys.executable, os.path.join(sys.prefix, "pyvenv.cfg"), *clean_processes.package_folders()]
    if (extras.ROOT / "csrc/binding").is_dir():
        paths += [os.path.join(extras.ROOT, name) for name in CHECKOUT_PATHS]
    paths += filter(os.path.isabs, os.environ.get("LD_LIBRARY_PATH", "").split(os.pathsep))
    for pattern in (*SYSTEM_PATHS, os.path.join(glob.escape(sys.base_prefix), "lib*")):
        paths += glob.glob(pattern)
    return [Path(path).resolve() for path in paths if os.path.exists(path)]


def confine() -> None:
    """Confine this process to its working folder. Call it before the process has a second thread."""
    if sys.platform != "linux":
        raise OSError(f"cannot confine this process: {find_obstacle()}")
    # Libraries look for their settings and caches here, and some fail on a file that they cannot read.
    for name in "HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "MPLCONFIGDIR":
        os.environ[name] = os.getcwd()
    _restrict_files()
    _system_call_filter().load()


def prepare() -> None:
    """Work out the rules, so that the processes that are forked from this one need not."""
    if sys.platform == "linux" and not find_obstacle():
        _file_rules()
        assert _system_call_filter().program  # compiles it


if sys.platform == "linux":

    @functools.cache
    def _file_rules() -> dict[Path, landlockpy.AccessFS]:
        access = landlockpy.AccessFS
        rules = {Path(os.devnull): access.READ_FILE | access.WRITE_FILE}
        for path in list_readable_paths():
            listing = access.READ_DIR if path.is_dir() else access.NONE
            rules[path] = access.READ_FILE | access.EXECUTE | listing
        return rules

    def _restrict_files() -> None:
        with landlockpy.Ruleset() as rules:
            for path, access in _file_rules().items():
                rules.allow_path(path, access)
            rules.allow_path(os.getcwd(), rules.handled_fs)
            rules.restrict()

    @functools.cache
    def _system_call_filter() -> seccompy.Filter:
        # Any other call fails as on a kernel that lacks it, so that the C library tries an older one.
        calls = seccompy.Filter(seccompy.Action.ERRNO | errno.ENOSYS)
        allowed = [FILE_CALLS, MEMORY_CALLS, PROCESS_CALLS, WAITING_CALLS]
        flags_argument = {"openat": 2}
        if seccompy.arch() == "x86_64":
            allowed.append(X86_CALLS)
            flags_argument["open"] = 1
        for name in " ".join(allowed).split():
            calls.allow(name)

        # Before version 3, Landlock lets a process empty a file by opening it for reading with O_TRUNC.
        for name, index in flags_argument.items():
            for mask, flags in (os.O_TRUNC, 0), (os.O_ACCMODE, os.O_WRONLY), (os.O_ACCMODE, os.O_RDWR):
                calls.allow(name, args=[(index, seccompy.CmpOp.MASKED_EQ, flags, mask)])

        # asyncio needs a pair of sockets. Unlike datagram sockets, these cannot send to any other address.
        is_stream = (1, seccompy.CmpOp.MASKED_EQ, socket.SOCK_STREAM, SOCKET_KIND)
        calls.allow("socketpair", args=[(0, seccompy.CmpOp.EQ, socket.AF_UNIX), is_stream])

        # With other arguments, these calls can act on other processes and on files that are only readable.
        calls.allow("prlimit64", args={0: 0})
        calls.allow("fcntl", args=[(1, seccompy.CmpOp.LE, fcntl.F_SETLKW)])  # flags, copies and locks
        calls.allow("fcntl", args={1: fcntl.F_DUPFD_CLOEXEC})
        for request in termios.FIOCLEX, termios.FIONCLEX, termios.FIONBIO:
            calls.allow("ioctl", args={1: request})
        return calls
