#!/bin/sh
# Runs a command and adds a line "SECONDS LABEL" to the file $DISTLAB_TIMES, if that is set; tests/conftest.py
# prints these lines after the tests. Usage: tools/make/timed.sh LABEL COMMAND...
set -eu
label=$1
shift
now() { date +%s.%N | sed 's/N$/0/'; } # without %N in whole seconds
began=$(now)
status=0
"$@" || status=$?
[ -z "${DISTLAB_TIMES:-}" ] || echo "$(now) $began $label" |
    awk '{ $1 = sprintf("%.1f", $1 - $2); $2 = ""; sub("  ", " "); print }' >>"$DISTLAB_TIMES"
exit $status
