#!/bin/bash
# sweeps.md: an array with failed elements, and running only those again.
set -euo pipefail

id=$(witan submit --array 1-4 -- sh -c 'echo "element $WITAN_INDEX"; echo "$WITAN_INDEX" >>"$1/runs"
	[ "$WITAN_INDEX" != 3 ] || [ -e "$1/repaired" ]' sh "$TMPDIR")
witan job wait "$id" >/dev/null || echo "exit code $?"
witan job show "$id" -o json | jq -c '.[0] | {state, failed_indexes}'
witan jobs --array "$id" --all -o json | jq -c 'map(.state) | sort'
witan logs --failed "$id"
touch "$TMPDIR/repaired"
witan job retry "$id" >/dev/null
witan job wait "$id" >/dev/null
sort "$TMPDIR/runs"
