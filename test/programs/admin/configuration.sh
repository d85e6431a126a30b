#!/bin/bash
# configuration.md: a flag overrides the environment, which overrides the file.
set -euo pipefail

slots() { witan config show --config "$TMPDIR/witan.conf" "$@" -o json | jq -r '.[] | select(.name == "slots") | .value'; }

printf '[node]\nslots = 8\nlabels = disk=ssd, rack=r4    ; a comment\nmemory = 1.5 GiB\n' >"$TMPDIR/witan.conf"
witan config check --config "$TMPDIR/witan.conf" >/dev/null
slots
WITAN_SLOTS=9 slots
WITAN_SLOTS=9 slots --slots=10
echo 'no_such_setting = 1' >>"$TMPDIR/witan.conf"
witan config check --config "$TMPDIR/witan.conf" || echo "exit code $?"
witan config default >"$TMPDIR/witan.conf"
witan config check --config "$TMPDIR/witan.conf" >/dev/null
