#!/bin/bash
# jobs.md: automatic retries, `job retry`, and the output of earlier attempts.
set -euo pipefail

id=$(witan submit --retries 2 --backoff 10ms -- sh -c 'echo "attempt $WITAN_ATTEMPT"; [ "$WITAN_ATTEMPT" = 3 ]')
witan job wait "$id" >/dev/null
witan logs --attempt 1 "$id"
witan logs --attempt 3 "$id"
witan job attempts "$id" -o json | jq length

id=$(witan submit -- test -e "$TMPDIR/repaired")
witan job wait "$id" >/dev/null || echo "exit code $?"
witan job show "$id" -o json | jq -r '.[0].state'
touch "$TMPDIR/repaired"
witan job retry "$id" >/dev/null
witan job wait "$id" >/dev/null
witan job show "$id" -o json | jq -r '.[0].state'
