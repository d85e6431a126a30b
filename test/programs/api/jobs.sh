#!/bin/bash
# api.md: submitting a job in each form, waiting for it, and reading its output.
# stderr is checked.
set -euo pipefail

api() { curl -sSN --fail-with-body --cacert "$WITAN_CA_FILE" -H "Authorization: Bearer $WITAN_TOKEN" "$WITAN_ADDRESS/v1/$1" "${@:2}"; }
finish() {
	until result=$(api "jobs/$1/wait") && jq -e .ended <<<"$result" >/dev/null; do :; done
	jq -c '{state, succeeded, exit_code}' <<<"$result"
}

id=$(api jobs --json '{"command":["echo","hi"]}' | cut -d'"' -f4)
finish "$id"
api "jobs/$id/output"
finish "$(api jobs --json '{"command":["sh","-c","exit 3"]}' | jq -r .id)"

id=$(api jobs --json '{"steps":[{"name":"a","command":["touch","a"]},{"name":"b","command":["ls"]}]}' | jq -r .id)
finish "$id"
api "jobs/$id/steps" | jq -c '.items | map(.name)'

id=$(api jobs --json '{"file":"[job]\nrun = echo ${version}\n[parameter version]\ntype = text\n",
	"parameters":{"version":"1.4"}}' | jq -r .id)
api "jobs/$id/output?follow=true"

id=$(api jobs --json '{"command":["printenv","WITAN_INDEX"],"array":{"first":1,"last":3,"max_parallel":2}}' | jq -r .id)
finish "$id"
api "jobs/$id.2/output"
