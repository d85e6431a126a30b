#!/bin/bash
# api.md: pages of a list, changing and cancelling jobs, server-sent events, and a stored service.
# stderr is checked.
set -euo pipefail

api() { curl -sSN --fail-with-body --cacert "$WITAN_CA_FILE" -H "Authorization: Bearer $WITAN_TOKEN" "$WITAN_ADDRESS/v1/$1" "${@:2}"; }

for _ in 1 2 3; do
	id=$(api jobs --json '{"name":"paged","command":["true"],"constraints":["disk=none"]}' | jq -r .id)
done
api "jobs/$id" -X PATCH --json '{"priority":10}' >/dev/null
api "jobs/$id/cancel" -X POST -w '%{http_code}\n'
api "jobs/$id" | jq -c '{name, state, priority}'
cursor=
while page=$(api "jobs?name=paged&state=queued&limit=1${cursor:+&cursor=$cursor}"); do
	jq -r '.items[].id' <<<"$page" >>"$TMPDIR/ids"
	cursor=$(jq -r '.next_cursor // empty' <<<"$page")
	[ -n "$cursor" ] || break
done
sort -u "$TMPDIR/ids" | wc -l
while read -r id; do api "jobs/$id/cancel" -X POST; done <"$TMPDIR/ids"

api services/hello -X PUT --json '{"file":"[job]\nrun = echo hello\n"}' >/dev/null
id=$(api services/hello/run --json '{}' | jq -r .id)
api "jobs/$id/output/stream" | grep -xE 'event: (output|gap|end|failure)' | uniq
api services/hello -X DELETE
api 'members?constraints=role=worker&state=alive' | jq -c '.items | map(.name) | sort'
