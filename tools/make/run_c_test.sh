#!/bin/sh
# Runs one C test of a variant and prints its summary, or all of its output if it fails. A sanitizer build whose
# binary holds no sanitizer would pass for nothing, so its symbols are looked for first.
# Usage: tools/make/run_c_test.sh VARIANT TEST [ARGUMENT...]
set -eu
variant=$1
test=$2
shift 2
name="$(basename "$test")${1:+ $1}"
log="$test${1:+.$1}.log"
case $variant in
asan) symbols="__asan_init __ubsan_handle" ;;
tsan) symbols="__tsan_init" ;;
*) symbols="" ;;
esac
for symbol in $symbols; do
    nm -D "$test" | grep -q "$symbol" || { echo "$test: built without $symbol" >&2; exit 1; }
done
# Freed memory is reused after 16 MB, not 256: runs are far smaller than that, and take half the time.
export ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=1:abort_on_error=0:quarantine_size_mb=16
# <distlab/test.h> clears the stack so that padding repeats. It cannot reach the frames that this check moves away.
case $name in test_testing*) ASAN_OPTIONS=$ASAN_OPTIONS:detect_stack_use_after_return=0 ;; esac
# Without halt_on_error, a real number that overflows an integer is only reported, and the test passes.
export UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1 TSAN_OPTIONS=exitcode=66
status=0
"$test" "$@" >"$log" 2>&1 || status=$?
[ $status = 0 ] || cat "$log"
summary=$(grep 'PASSED.*test(s)\|FAILED.*test(s)' "$log" | tr '\n' ' ') || summary="no summary"
echo "$name: $summary"
[ $status = 0 ] || echo "$name: exit status $status"
exit $status
