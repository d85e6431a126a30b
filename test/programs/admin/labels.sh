#!/bin/bash
# labels.md and watch.md: labels select members and workers, and a watcher sees them.
set -euo pipefail

names() { witan members "$@" -o json | jq -c 'map(.name) | sort'; }

names --state alive
names --role scheduler
witan label set --socket "$W1_SOCKET" tier=web disk=ssd >/dev/null
witan members --on tier=web --wait --timeout 2m -o json | jq -cS '.[] | {name, tier: .label_map.tier}'
names --on role=worker --on 'tier!=web'
names --on 'any:of=disk=ssd|node=s2'
witan run --on disk=ssd -- printenv WITAN_NODE_NAME
witan members --on tier=none --wait --timeout 100ms >/dev/null || echo "exit code $?"

witan watch --on tier=web -- sh -c 'cat >>"$1"' sh "$TMPDIR/runs" &
trap 'kill $!' EXIT
until [ -s "$TMPDIR/runs" ]; do sleep 0.1; done
witan label reset --socket "$W1_SOCKET" >/dev/null
until grep -q removed "$TMPDIR/runs"; do sleep 0.1; done
jq -c '{initial, members: [.members[] | [.name, .state, .roles, .labels.disk]], changes: [.changes[].type]}' "$TMPDIR/runs"
