#!/bin/bash
# jobs.md: pausing before a step, skipping it, and parallel steps.
set -euo pipefail

id=$(witan submit - <<'END'
[job]
name = steps
[step one]
run = echo one
[step broken]
pause_before = yes
run = false
[step left]
run = sh -c 'touch left; until [ -e right ]; do sleep 0.1; done; echo left'
[step right]
beside = yes
run = sh -c 'touch right; until [ -e left ]; do sleep 0.1; done; echo right'
END
)
until [ "$(witan job show "$id" -o json | jq -r '.[0].state')" = stopped ]; do sleep 0.1; done
witan job skip "$id" broken >/dev/null
witan job resume "$id" >/dev/null
witan job wait "$id" >/dev/null
witan job steps "$id" -o json | jq -c '.[] | {name, state}'
for step in one left right; do witan logs --step "$step" "$id"; done
