#!/bin/bash
# pipelines.md: where a job finds the results of other jobs, and replicated results.
set -euo pipefail

map=$(witan submit --array 1-4 --download square -- sh -c 'echo $((WITAN_INDEX * WITAN_INDEX)) >square')
tables=$(witan submit --replicate --download out -- sh -c 'mkdir out; echo a >out/a.csv; echo b >out/b.log')
witan run --input "$map" --download largest -- sh -c 'cat inputs/1/*/square | sort -n | tail -n 1 >largest'
witan run --input "$map.3" --input "$tables:out/*.csv" -- sh -c 'grep -r . inputs | sort'
witan job wait "$tables" >/dev/null
until [ "$(witan job show "$tables" -o json | jq -r '.[0].replication')" = replicated ]; do sleep 0.1; done
witan job fetch "$tables" >/dev/null
