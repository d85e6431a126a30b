#!/bin/bash
# nodes.md, maintenance.md and windows.md: taking a worker out of service, and returning it.
set -euo pipefail

w1() { witan workers -o json | jq -r '.[] | select(.name == "w1") | .state'; }

id=$(witan submit --on node=w1 --download kept -- sh -c 'echo kept >kept')
witan job wait "$id" >/dev/null
witan node results w1 | grep -cx "$id"
witan node drain w1 --reason 'new disk' --deadline 10m --wait >/dev/null
w1
witan node drains -o json | jq -c 'map(.reason)'
witan job fetch "$id" >/dev/null
witan run --array 1-2 -- printenv WITAN_NODE_NAME
witan node enable w1 >/dev/null
witan node disable w1 >/dev/null
w1
waiting=$(witan submit --on node=w1 -- echo back)
witan job show "$waiting" -o json | jq -r '.[0].state'
witan node enable w1 >/dev/null
witan logs -f "$waiting"
w1

witan window add power --all --from +2d --for 6h >/dev/null
witan window list -o name
witan window cancel power >/dev/null
witan window list -o json | jq length
