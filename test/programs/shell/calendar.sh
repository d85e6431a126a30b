#!/bin/bash
# jobs.md: calendar entries that run on demand and on their schedule.
set -euo pipefail

printf '[job]\nrun = echo nightly ${version}\n[parameter version]\ntype = text\n' | witan service put nightly - >/dev/null
witan calendar put nightly --cron '30 2 29 2 *' --timezone Europe/Berlin --no-overlap service:nightly \
	--set version=dev >/dev/null
witan calendar pause nightly >/dev/null
witan logs -f "$(witan calendar run nightly)"
witan calendar resume nightly >/dev/null
witan calendar list -o name | grep -x nightly
witan service remove nightly >/dev/null || echo 'the entry needs its service'
witan calendar remove nightly >/dev/null
witan service remove nightly >/dev/null

witan calendar put tick --cron '* * * * * *' --no-overlap -- \
	sh -c '[ -n "$WITAN_SCHEDULED" ] && touch "$1"' sh "$TMPDIR/ticked" >/dev/null
until [ -e "$TMPDIR/ticked" ]; do sleep 0.1; done
witan calendar remove tick >/dev/null
echo 'the schedule started a job'
