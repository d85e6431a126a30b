#!/bin/bash
# access.md and remote.md: users, tokens, roles and logins.
set -euo pipefail

address=$(grep -om1 'https://[^ /]*' <<<"$(witan certificate)")
fingerprint=$(grep -om1 'sha256:[0-9a-f]*' <<<"$(witan certificate)")
with() { WITAN_ADDRESS=$address WITAN_CA_FINGERPRINT=$fingerprint WITAN_TOKEN=$1 witan "${@:2}"; }
logged_in() { env -u WITAN_SOCKET -u WITAN_CONFIG witan "$@"; }

build=$(witan token create build --role operator --ttl 90d)
viewer=$(witan token create board --role viewer)
witan token list -o name | grep -x build
with "$build" run -- echo remote
witan jobs --all --user build -o json | jq length
with "$viewer" jobs >/dev/null
with "$viewer" submit -- true || echo "a viewer submits: $?"
with "$build" node disable w1 || echo "an operator disables a worker: $?"
witan token revoke build >/dev/null
with "$build" jobs || echo "a revoked token: $?"

echo 'an example password' | witan user add ann --role viewer --password-stdin >/dev/null
echo 'an example password' | logged_in login ann --address "$address" --ca-fingerprint "$fingerprint" >/dev/null
witan user set-role ann operator >/dev/null
logged_in whoami -o json | jq -r '.[0].role'
logged_in run -- echo logged in
logged_in logout >/dev/null
witan user remove ann >/dev/null
witan user list -o json | jq length
