#!/bin/bash
# monitoring.md, https.md and status.md: metrics, probes and the status.
set -euo pipefail

url=$(grep -om1 'https://[^ /]*' <<<"$(witan certificate)")
witan certificate --pem >"$TMPDIR/ca.pem"
token=$(witan token create prometheus --role viewer)
get() { curl -sS --fail --cacert "$TMPDIR/ca.pem" -H "Authorization: Bearer $token" "$url$1"; }
failed() {
	for id in $(witan members --role scheduler -o json | jq -r '.[].id'); do get "/metrics?node=$id"; done |
		awk '$1 == "witan_jobs_failed_total" { sum += $2 } END { print sum }'
}

before=$(failed)
witan run --retries 1 --backoff 10ms -- false || until [ "$(failed)" -gt "$before" ]; do sleep 0.1; done
echo "$(($(failed) - before)) more failed job"
witan metrics | grep -E '^# TYPE witan_(problems|failure_tolerance|jobs_failed_total) ' | sort
get /metrics | grep -o '^witan_health{level="ok"}'
get /v1/prometheus/targets | jq -c 'map(.labels.role) | sort'
get /healthz >/dev/null
get /readyz >/dev/null
witan status --ready >/dev/null
witan status -o json | jq -r '.[0].problems | type'
