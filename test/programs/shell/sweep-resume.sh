#!/bin/bash
# sweeps.md: a results directory, its two tables, and --resume.
set -euo pipefail

cd "$TMPDIR"
sweep() {
	witan run --each-row inputs.csv --upload fit --download result.txt --results out --results-by sample "$@" \
		-- ./fit '{size}' "$TMPDIR/runs" || echo "exit code $?"
	jq -c '{sample, size, state, exit_code}' out/results.jsonl
}

printf '#!/bin/sh\necho "$1" >>"$2"; echo "size $1"; [ "$1" != 0 ] || exit 3; echo $((64 / $1)) >result.txt\n' >fit
chmod +x fit
printf 'sample,size\nsmall,2\nlarge,8\nempty,0\n' >inputs.csv
sweep
printf 'sample,size\nsmall,2\nlarge,8\nempty,1\n' >inputs.csv
sweep --resume
sort runs
python3 -c '
import csv
for row in csv.DictReader(open("out/results.csv", encoding="utf-8-sig")):
    print(row["sample"], row["size"], row["state"], row["exit_code"], repr(row["missing"]))'
cp -r out/small out/large out/empty "$OLDPWD"
