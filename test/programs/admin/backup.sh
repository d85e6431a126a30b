#!/bin/bash
# backup.md: a backup passes its check, and a damaged one does not.
set -euo pipefail

cd "$TMPDIR"
witan store backup --with-files witan.backup >/dev/null
witan store restore --check witan.backup >/dev/null && echo 'the backup is whole'
head -c -20 witan.backup >short.backup
witan store restore --check short.backup >/dev/null || echo 'a shortened one is refused'
