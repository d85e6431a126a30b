#!/bin/bash
# witan(1), EXIT STATUS, and queue.md: the exit codes of jobs and of the commands themselves.
set -euo pipefail

code() { "${@:2}" >/dev/null && echo "$1: 0" || echo "$1: $?"; }

code 'success' witan run -- true
code "the job's own" witan run -- sh -c 'exit 42'
code 'a failed array' witan run --array 1-2 -- sh -c 'exit $WITAN_INDEX'
witan run --timeout 1s -- sleep 600 || echo 'a job fails at its timeout'
code 'invalid usage' witan run --no-such-option -- true
code 'no node' witan jobs --socket "$TMPDIR/none" --no-wait
code 'invalid configuration' witan config check --slots=many
code 'an unknown job' witan job show n999999
code 'waiting for an unknown job' witan job wait n999999
later=$(witan submit --at +1h -- true)
code 'waiting too long' witan job wait --timeout 100ms "$later"
witan job cancel "$later" >/dev/null
code 'waiting for a cancelled job' witan job wait "$later"
witan job wait "$(witan submit -- true)" "$(witan submit -- sh -c 'exit 7')" "$(witan submit -- false)" >/dev/null
