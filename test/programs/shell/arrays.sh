#!/bin/bash
# sweeps.md: each way to give the inputs, and literal braces. The output is in index order.
# stderr is checked.
set -euo pipefail

witan run --array 1,3,7-9 --max-parallel 2 -- printenv WITAN_INDEX
witan run --array 0-30:10 -- printenv WITAN_INDEX
witan run --each alpha=0.1,0.2 --each seed=1,2 -- echo '{alpha}' 'seed={seed}'
printf 'a.csv\n\nb c.csv\n' | witan run --each-line - -- sh -c 'echo "$WITAN_INDEX: $WITAN_LINE"'
printf 'name,size\n a ,1\n"b, c",2\n' | witan run --each-row - -- sh -c 'echo "[$COLUMN_name] $1"' sh '{size}'
witan run --each n=1,2 -- echo '{n}' '{}' '{print $1}'
