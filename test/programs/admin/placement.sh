#!/bin/bash
# jobs.md and multi-node.md: choosing workers, `exec`, and a job on several nodes.
set -euo pipefail

witan run --on node=w1 -- printenv WITAN_NODE_NAME
witan run --on 'node!=w1' -- printenv WITAN_NODE_NAME
witan group set db --policy fixed-priority --members w2,w1 --max-active 20 >/dev/null
witan plan --group db -- hostname >/dev/null
witan run --group db -- printenv WITAN_NODE_NAME
witan group remove db >/dev/null
witan exec -- printenv WITAN_NODE_NAME | sort
witan exec -- sh -c '[ "$WITAN_NODE_NAME" = w1 ]' >/dev/null || echo 'exec fails if one worker does'
witan run --nodes 2 --tasks-per-node 2 --label -- \
	sh -c 'echo "$RANK of $WORLD_SIZE, $LOCAL_RANK of $LOCAL_WORLD_SIZE on node $NODE_RANK"' | sort
