#!/bin/bash
# checkpoints.md: a requeued job continues from its checkpoint, and the results have the files of all attempts.
set -euo pipefail

id=$(witan submit --checkpoint state --download 'part-*' --download state -- sh -c '
	found=$(ls)
	echo "attempt $WITAN_ATTEMPT found [$found]" >"part-$WITAN_ATTEMPT"
	echo "$WITAN_ATTEMPT" >>state
	[ "$(wc -l <state)" -lt 2 ] || exit 0
	echo saved
	exec sleep 600')
until [ "$(witan logs "$id")" = saved ]; do sleep 0.1; done
witan job requeue "$id" >/dev/null
witan job wait "$id" >/dev/null
witan job fetch "$id" >/dev/null
