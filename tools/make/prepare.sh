#!/bin/sh
# What pip cannot bring: C headers of Python, cmocka and CMake for the C tests, npm for the checks of JavaScript, and for a
# strict run of the slow tests Chromium with its driver, Firefox, and clang with its fuzzer;
# for the experiments on real programs, Java and Maven; for the benchmarks, valgrind.
# Installs missing Debian packages as root, and in CI also through sudo. Anybody else is shown the command.
# Usage: tools/make/prepare.sh PYTHON [tests|slow|real|browser|bench]
set -eu
python=$1
missing=""

case ${2:-}:${DISTLAB_STRICT:-} in
slow:1) groups="c-tests browsers-and-clang npm java" ;;
tests:* | slow:*) groups="c-tests npm" ;;
browser:*) groups=npm ;;
real:*) groups=java ;;
bench:*) groups=valgrind ;;
*) groups="" ;;
esac

needs() {
    case " $groups " in *" $1 "*) true ;; *) false ;; esac
}

"$python" -c 'import sys; sys.exit(sys.version_info < (3, 11))' || {
    echo "distlab needs Python 3.11 or newer; $python is $("$python" -V 2>&1). Try: make PYTHON=python3.12 ..." >&2
    exit 2
}
command -v gcc >/dev/null 2>&1 || command -v cc >/dev/null 2>&1 || missing="$missing gcc libc6-dev"
"$python" -c 'import ensurepip, venv' 2>/dev/null || missing="$missing python3-venv"
"$python" -c 'import os, sysconfig, sys
sys.exit(not os.path.exists(os.path.join(sysconfig.get_paths()["include"], "Python.h")))' || missing="$missing python3-dev"
if needs c-tests; then
    printf '#include <stdarg.h>\n#include <stddef.h>\n#include <setjmp.h>\n#include <stdint.h>\n#include <cmocka.h>\n' |
        "${CC:-cc}" -E -x c - >/dev/null 2>&1 || missing="$missing libcmocka-dev"
    command -v cmake >/dev/null 2>&1 || missing="$missing cmake"
    command -v pkg-config >/dev/null 2>&1 || missing="$missing pkg-config"
fi
if needs browsers-and-clang; then
    command -v chromium >/dev/null 2>&1 || missing="$missing chromium"
    command -v chromedriver >/dev/null 2>&1 || missing="$missing chromium-driver"
    command -v firefox-esr >/dev/null 2>&1 || command -v firefox >/dev/null 2>&1 || missing="$missing firefox-esr"
    command -v clang >/dev/null 2>&1 || missing="$missing clang"
fi
if needs npm; then
    command -v npm >/dev/null 2>&1 || missing="$missing nodejs npm"
fi
if needs valgrind && [ "$(uname)" = Linux ]; then
    command -v valgrind >/dev/null 2>&1 || missing="$missing valgrind"
fi
if needs java; then
    command -v javac >/dev/null 2>&1 || missing="$missing default-jdk-headless"
    command -v mvn >/dev/null 2>&1 || missing="$missing maven"
fi
[ -n "$missing" ] || exit 0

# The library of clang's sanitizers and fuzzer has clang's version in its name.
fuzzer() {
    case $missing in *clang*) apt-cache depends clang | sed -n 's/^ *Depends: clang-\([0-9]*\)$/libclang-rt-\1-dev/p' ;; esac
}

run=""
[ "$(id -u)" = 0 ] || run="sudo -n"
may_install() {
    [ -z "$run" ] || { [ "${CI:-}" = true ] && $run true 2>/dev/null; }
}

if command -v apt-get >/dev/null 2>&1 && may_install; then
    echo "installing system packages:$missing"
    # shellcheck disable=SC2086
    { $run apt-get update -qq && $run env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq \
        --no-install-recommends $missing $(fuzzer); } >/dev/null && exit 0
    echo "apt-get could not install$missing (its own words are above)" >&2
fi
echo "distlab needs$missing: please run  sudo apt-get install$missing $(fuzzer 2>/dev/null)" >&2
exit 2
