#!/bin/bash
# jobs.md: a job's directory, variables and secrets.
# stderr is checked.
set -euo pipefail

export COPIED=copied PRIVATE=private
witan run --on node=w2 --env GIVEN='a b' --env COPIED -- sh -c '
	echo "$GIVEN, $COPIED, ${PRIVATE-unset}"
	echo "$PATH"
	echo "attempt $WITAN_ATTEMPT, step $WITAN_STEP, on $WITAN_NODE_NAME"
	[ "$HOME" -ef . ] && echo "at home, with $(ls | wc -l) files"'
id=$(witan submit -- printenv WITAN_JOB WITAN_NUMBER)
{ read -r job; read -r number; } <<<"$(witan logs -f "$id")"
[ "$job" = "$id" ] && echo 'WITAN_JOB is the ID'
witan job show "n$number" -o json | jq --arg id "$id" '.[0].id == $id'
printf example | witan run --secret DB=- -- sh -c 'cat "$WITAN_SECRET_DB"; echo'
witan run --directory "$PWD" -- sh -c 'echo here >written'
