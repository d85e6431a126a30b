#!/bin/bash
# sweeps.md: one element for each file, and columns in --upload and --download.
set -euo pipefail

mkdir notes
echo hello >notes/a.txt
echo world >notes/b.txt
witan run --each-file notes --download '{stem}.b64' -- sh -c 'base64 "$1" >"$2"' sh '{path}' '{stem}.b64'
witan run --each note=a,b --upload 'notes/{note}.txt' -- ls notes
