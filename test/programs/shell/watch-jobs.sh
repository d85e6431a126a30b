#!/bin/bash
# notifications.md: a watcher gets a job's events as JSON.
set -euo pipefail

cd "$TMPDIR"
witan watch --jobs --name watched --event fail --state-file state -- sh -c 'cat >>events' &
trap 'kill $!' EXIT
# A new watcher reports only what happens after its start.
until [ -s events ]; do witan run --name watched -- sh -c 'exit 5' || sleep 0.1; done
head -n 1 events | jq -c '{event, name: .job.name, exit_code: .job.exit_code}'
