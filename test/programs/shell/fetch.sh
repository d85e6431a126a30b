#!/bin/bash
# files.md: fetching an array's files together or apart, and deleting results.
set -euo pipefail

id=$(witan submit --array 1-3 --download '*.txt' -- sh -c 'echo $((WITAN_INDEX * 2)) >$WITAN_INDEX.txt')
witan job wait "$id" >/dev/null
witan job fetch "$id" --to merged >/dev/null
witan job fetch "$id" --results "$TMPDIR/apart" >/dev/null
cp -r "$TMPDIR/apart/2" second

id=$(witan submit --download secret -- touch secret)
witan job wait "$id" >/dev/null
witan job delete-results "$id" >/dev/null
witan job fetch "$id" >/dev/null || echo 'deleted results cannot be fetched'
