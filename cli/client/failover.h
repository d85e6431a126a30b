/* Waiting through a change of director. client_call() does it for one request, as the row in
 * core/proto/rpc_methods.h allows. These functions are for callers that repeat requests themselves.
 *
 * An outage lasts from the first failure until a director answers. All of a client's requests share
 * its time limit and its one message. */
#pragma once

#include "cli/client/local.h"

/* Longer than a failover takes with any store. */
#define FAILOVER_WAIT_MS 30000

/* Give the client a new idempotency key if the method takes one, and otherwise none. All tries of one
 * request have the same key. */
void failover_use_key(struct client *c, enum rpc_method method);
/* Whether a request whose outcome is unknown may be sent again, with its key if it takes one. */
bool failover_may_repeat(enum rpc_method method);

/* Print `reason` as what the command waits for, unless this outage has been reported. */
void failover_report(struct client *c, struct bytes reason);
/* After a try that began at `started_ms` has failed: report, pause and reconnect. Returns false if
 * the time is up or the user has interrupted. Keeps the client's error. */
bool failover_wait(struct client *c, int64_t started_ms);
/* A director has answered. */
void failover_end(struct client *c);
