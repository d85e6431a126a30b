#!/bin/bash
# design/logs.md: a node's log lines and its Members block.
set -euo pipefail

plain() { sed -E 's/[0-9a-f]{8}-[0-9a-f-]{27}/ID/g; s/ver:[0-9]+/ver:N/; s/([0-9]+\.){3}[0-9]+/IP/'; }

witan members --socket "$W1_SOCKET" --log >/dev/null
id=$(witan submit --on node=w1 -- sh -c 'exit 3')
until grep -q "job ended: job=$id" "$W1_LOG"; do sleep 0.1; done
block=$(awk '/Members [{]/ { block = ""; inside = 1 } inside { block = block $0 "\n" } /^]/ { inside = 0 }
	END { printf "%s", block }' "$W1_LOG" | plain)
grep -o 'Members {.*' <<<"$block"
sed '1d;$d' <<<"$block" | sort
tail -n 1 <<<"$block"
grep -om1 'role=worker name=w1 id=[^ ]*' "$W1_LOG" | plain
grep -om1 'member joined: name=w2 id=[^ ]* addr=[^ ]*' "$W1_LOG" | plain
grep -om1 'registered runner with database' "$W1_LOG"
grep -o "job started: job=$id attempt=1 pid=" "$W1_LOG" | plain
grep -o "job ended: job=$id attempt=1 code=3 seconds=" "$W1_LOG" | plain
