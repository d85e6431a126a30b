#!/bin/bash
# jobs.md: --after, --after-ok, --at, --keep and --key, and the states that they give.
set -euo pipefail

state() { witan job show "$1" -o json | jq -r '.[0].state'; }

first=$(witan submit -- sh -c 'until [ -e "$1" ]; do sleep 0.1; done; exit 1' sh "$TMPDIR/go")
always=$(witan submit --keep --after "$first" -- echo always)
never=$(witan submit --after-ok "$first" -- echo never)
state "$always"
touch "$TMPDIR/go"
witan job wait "$always" "$never" >/dev/null || echo "exit code $?"
state "$first"
state "$always"
state "$never"
witan job archive "$always" >/dev/null
state "$always"

later=$(witan submit --key report-42 --at +1h -- true)
[ "$(witan submit --key report-42 --at +1h -- true)" = "$later" ] && echo 'the key returns the same job'
state "$later"
witan job cancel "$later" >/dev/null
