#!/bin/bash
# files.md and api.md: an upload, standard input, and results with a receipt.
# stderr is checked.
set -euo pipefail

api() { curl -sSN --fail-with-body --cacert "$WITAN_CA_FILE" -H "Authorization: Bearer $WITAN_TOKEN" "$WITAN_ADDRESS/v1/$1" "${@:2}"; }

echo uploaded >"$TMPDIR/input"
upload=$(tar -czC "$TMPDIR" input | api uploads -H 'Content-Type: application/octet-stream' --data-binary @- | jq -r .id)
id=$(jq -n --arg upload "$upload" '{upload_id: $upload, download: ["out"], secrets: {WORD: "secret"},
	command: ["sh", "-c", "mkdir out; cat input $WITAN_SECRET_WORD >out/copy"]}' | api jobs --json @- | jq -r .id)
until api "jobs/$id/wait" | jq -e .ended >/dev/null; do :; done
api "jobs/$id/files?confirm=false" -D "$TMPDIR/headers" -o "$TMPDIR/results.tar"
tar -xf "$TMPDIR/results.tar"
receipt=$(sed -n 's/^witan-receipt: *//Ip' "$TMPDIR/headers" | tr -d '\r')
api "jobs/$id/files/confirm?receipt=$receipt" -X POST -w '%{http_code}\n'
api "jobs/$id/files" -X DELETE -w '%{http_code}\n'
