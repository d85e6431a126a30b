#!/bin/bash
# events.md: an event reaches another node, and every node answers a query.
set -euo pipefail

witan event deploy 1.4 >/dev/null
until [[ $(witan events --socket "$W1_SOCKET" -o jsonl) == *deploy*1.4* ]]; do sleep 0.1; done
witan query ping --timeout 1m -o jsonl | wc -l
witan query version --on role=worker --timeout 1m -o json | jq length
