/* What the checks of other nodes share: connecting to a peer that may be off or busy, reading its
 * members, finding a member's RPC address, and asking several peers at once. */
#pragma once

#include <stddef.h>

#include "cli/client/remote.h"
#include "core/proto/table.h"

/* Covers one lost SYN. A machine that is off delays a check by this time. */
#define PEER_CONNECT_TIMEOUT_MS 1200
/* A peer that accepts the connection is running, but may stall, as a VM does during a snapshot. */
#define PEER_STALLED_TIMEOUT_MS 5000
#define PEER_CHECKS_MAX         16u

/* Like remote_open(), but a peer that accepts the connection and stalls gets a second, longer try. */
bool peer_check_connect(struct remote *remote, const struct keyring *keyring, struct addr from,
			struct addr peer);
/* Connect like that, send one request, and append its response. */
bool peer_check_call(const struct keyring *keyring, struct addr from, struct addr peer,
		     enum rpc_method method, struct bytes arguments, struct buffer *response);

/* Returns whether it wants the next page. */
typedef bool member_page_visitor(void *context, const struct table *members);

/* Visit the pages of the peer's member listing of the view `all`. Returns false if a page that was
 * wanted could not be read. */
bool peer_check_read_members(const struct keyring *keyring, struct addr from, struct addr peer,
			     member_page_visitor *visitor, void *context);
/* `address` is a cell of a member listing of the view `all`. Returns the zero address if it is invalid. */
struct addr peer_check_rpc_addr(const char *address);
/* Call `run` with each of at most PEER_CHECKS_MAX elements of the array `checks`, and wait for all.
 * The calls run in parallel, because each silent address takes the whole timeout. */
void peer_check_run_all(void (*run)(void *check), void *checks, size_t check_size, uint32_t count);
