/* Finds the account names of local clients, off the event loop, because NSS can hang.
 *
 * A name is reused for a few seconds. A client whose lookup is slow continues without a name. The
 * threads are separate from those for DNS, so that neither can starve the other. */
#pragma once

#include <stdint.h>
#include <uv.h>

struct account_lookup; /* opaque */

/* `account` is empty if it is unknown, and valid only during the call. */
typedef void account_found_fn(void *context, uint64_t conn, uint32_t uid, const char *account);

struct account_lookup *account_lookup_open(uv_loop_t *loop, account_found_fn *found, void *context);
/* Calls `found` once, possibly before it returns. */
void account_lookup_start(struct account_lookup *lookup, uint64_t conn, uint32_t uid);
/* Drops the waiting connections. The memory is freed once the loop has closed the timer. */
void account_lookup_close(struct account_lookup *lookup);
