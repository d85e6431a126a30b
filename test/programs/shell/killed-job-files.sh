#!/bin/bash
# files.md: a killed job's files are saved and replace local ones, and its stderr says that they may be unfinished.
set -euo pipefail

echo good >model
cat >"$TMPDIR/train.job" <<'END'
[job]
name = killed
kill_after = 1s
download = model
run = sh -c 'trap "" TERM; echo half >model; echo written; sleep 600'
END
witan run "$TMPDIR/train.job" >"$TMPDIR/out" 2>"$TMPDIR/err" &
until grep -qs written "$TMPDIR/out"; do sleep 0.1; done
witan job set "$(witan jobs --name killed -o name)" --timeout 1s >/dev/null
wait $! || echo 'the job failed'
grep -om1 'warning: the job was killed, so its result files may be unfinished' "$TMPDIR/err"
