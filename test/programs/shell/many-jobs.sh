#!/bin/bash
# queue.md: holding, changing and cancelling the jobs that match filters.
set -euo pipefail

states() { witan jobs --all --name render -o json | jq -c 'map(.state)'; }

for _ in 1 2 3; do id=$(witan submit --name render --on disk=none --timeout 1h -- true); done
witan job cancel --name render --state queued --dry-run >/dev/null
states
witan job stop --name render | wc -l
states
witan job resume --name render | wc -l
witan job set "$id" --priority 10 --timeout 30m >/dev/null
witan job show "$id" -o json | jq '.[0].priority'
witan why "$id" >/dev/null
witan job cancel --name render --state queued | sort >"$TMPDIR/cancelled"
witan jobs --all --name render -o name | sort | cmp - "$TMPDIR/cancelled"
states
