#!/bin/bash
# sharing.md and usage.md: an owner's limits, and the usage that is counted for them.
set -euo pipefail

address=$(grep -om1 'https://[^ /]*' <<<"$(witan certificate)")
witan certificate --pem >"$TMPDIR/ca.pem"
token=$(witan token create limited --role operator)
limited() { WITAN_ADDRESS=$address WITAN_CA_FILE=$TMPDIR/ca.pem WITAN_TOKEN=$token witan "$@"; }

witan limit set limited --running 0 --queued 1 --priority 5 >/dev/null
limited submit --priority 6 -- true || echo 'the priority is refused'
id=$(limited submit -- echo released)
limited submit -- true || echo 'a second waiting job is refused'
witan job show "$id" -o json | jq -r '.[0].state'
witan limit remove limited >/dev/null
limited logs -f "$id"
until witan usage --owner limited -o json | jq -ce '.[] | select(.jobs > 0) | {owner, jobs}' | grep .; do sleep 0.1; done
