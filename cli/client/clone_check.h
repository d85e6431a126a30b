/* Keeps an agent from starting while another one runs with its identity.
 *
 * Peers prefer the highest boot number in every layer, so a clone displaces the original with its
 * first packet. The clone therefore checks before it opens a port, under a throwaway identity.
 *
 * The file node.address holds the addresses of the last start. If they are unchanged, nothing is
 * sent. Otherwise the node has either moved or been copied, so it looks for its own id at the old
 * address and wherever its saved peers list it. Only a completed handshake counts: a node that
 * moved must start even though nothing answers, or peers still list its old address. */
#pragma once

#include "net/uv/loop.h"

/* Call before loop_run(); blocks. If another node runs with this identity, logs that and returns
 * false with the data directory unchanged. Otherwise records the agent's addresses. */
bool clone_check_passes(const struct loop_options *agent);
