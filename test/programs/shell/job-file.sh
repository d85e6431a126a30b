#!/bin/bash
# jobs.md: a job file with parameters, steps that share a directory, and files.
set -euo pipefail

mkdir "$TMPDIR/project"
echo notes >"$TMPDIR/project/notes"
job=$TMPDIR/project/release.job
cat >"$job" <<'END'
; A comment.
[job]
name = release-${version}
timeout = 30m
env = CHANNEL=stable
upload = notes
download = release.txt

[parameter version]
help = version to release

[parameter copies]
type = number
default = 2

[step pack]
run = cp notes "notes ${version}"
retries = 2

[step describe]
shell = yes
run = ls notes* >release.txt
run = echo "$CHANNEL" ${copies} "step $WITAN_STEP"
END
witan submit --check "$job" --set version=1.4 >/dev/null
witan run "$job" --set version=1.4
witan jobs --all --name release-1.4 -o json | jq -r '.[].state'
witan submit --check "$job" --set version=1.4 --set copies=many >/dev/null || echo 'a number is checked'
printf '[job]\nrun = echo from stdin\n' | witan run -
