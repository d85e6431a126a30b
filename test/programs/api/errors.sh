#!/bin/bash
# api.md: error codes, and a repeated request with an idempotency key.
# stderr is checked.
set -euo pipefail

call() { curl -sS --cacert "$WITAN_CA_FILE" -H "Authorization: Bearer $WITAN_TOKEN" "$WITAN_ADDRESS/v1/$1" "${@:2}"; }
refused() {
	call "$@" -o "$TMPDIR/body" -w '%{http_code} '
	jq -r .error.code "$TMPDIR/body"
}

refused jobs --json '{"command":["true"],"colour":"red"}'
jq -r .error.field "$TMPDIR/body"
WITAN_TOKEN=wrong refused jobs
refused audit
refused jobs/n999999
refused status -X DELETE
first=$(call jobs -H 'Idempotency-Key: once' --json '{"command":["true"]}' | jq -r .id)
call jobs -H 'Idempotency-Key: once' --json '{"command":["true"]}' | jq --arg first "$first" '.id == $first'
until call "jobs/$first/wait" | jq -e .ended >/dev/null; do :; done
refused "jobs/$first/retry" -X POST
