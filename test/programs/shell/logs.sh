#!/bin/bash
# jobs.md: reading a job's output, and sending it to files on the worker.
# stderr is checked.
set -euo pipefail

id=$(witan submit -- sh -c 'seq 5; echo problem >&2')
witan logs -f --stdout "$id"
witan job wait "$id" >/dev/null
witan logs --stdout --tail 2 "$id"
witan job logs --stderr "$id" 2>&1
echo earlier >out
witan run --stdout-file "$PWD/out" --stderr-file "$PWD/err" -- sh -c 'echo appended; echo problem >&2'
array=$(witan submit --array 1-3 -- printenv WITAN_INDEX)
witan job wait "$array" >/dev/null
witan logs "$array"
witan logs "$array.2"
