#!/bin/bash
# jobs.md and interactive.md: entering, signalling, requeueing, aborting and cancelling a running job.
set -euo pipefail

state() { witan job show "$1" -o json | jq -r '.[0].state'; }
printed() { until [[ $(witan logs "$id") == *"$1"* ]]; do sleep 0.1; done; }

id=$(witan submit --env COLOUR=red -- sh -c 'trap "echo signalled" USR1; echo "ready $WITAN_ATTEMPT"
	while :; do sleep 0.1; done')
printed 'ready 1'
state "$id"
witan job exec "$id" -- sh -c 'echo "$COLOUR"; exit 3' || echo "exit code $?"
witan job signal "$id" USR1 >/dev/null
printed signalled
witan job requeue "$id" >/dev/null
printed 'ready 2'
witan job abort "$id" >/dev/null
witan job wait "$id" >/dev/null || state "$id"
witan job retry "$id" >/dev/null
printed 'ready 3'
witan job cancel "$id" >/dev/null
witan job wait "$id" >/dev/null || state "$id"
witan job retry "$id" >/dev/null || echo 'a cancelled job cannot be retried'
