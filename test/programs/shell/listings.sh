#!/bin/bash
# queue.md: filters, and the formats for programs.
set -euo pipefail

good=$(witan submit --name listed-good --kind listed -- echo 'a "b", c')
bad=$(witan submit --name listed-bad --kind listed -- false)
witan job wait "$good" "$bad" >/dev/null || true
later=$(witan submit --name listed-later --kind listed --at +1h -- true)

witan jobs --all --kind listed --since 2h -o json | jq -c 'sort_by(.name)[] | {name, state, argv}'
witan jobs --kind listed --state waiting -o jsonl | jq -r .name
witan jobs --all --search listed- --limit 2 -o json | jq length
[ "$(witan jobs --failed --kind listed -o name)" = "$bad" ] && echo '-o name prints the ID'
witan jobs --all --name listed-good -o csv | python3 -c '
import csv, io, sys
for row in csv.DictReader(io.TextIOWrapper(sys.stdin.buffer, "utf-8-sig")):
    print(row["name"], row["state"])'
witan jobs --name no-such-name -o json | jq -c .
witan workers -o json | jq -c 'sort_by(.name)[] | {name, status, slots_total}'
witan job cancel "$later" >/dev/null
