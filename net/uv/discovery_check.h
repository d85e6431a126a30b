/* One look around, without a node: whom discovery would find from here, and what it would complain of.
 *
 * The node's own core is driven through the node's own doors for some seconds, so that what is said here is what the node
 * lives through. Nobody is joined, no port listens. On the group it speaks as one who is alone, which members answer. */
#ifndef NET_UV_DISCOVERY_CHECK_H
#define NET_UV_DISCOVERY_CHECK_H

#include "core/base/limits.h"
#include "core/config/config.h"
#include "core/proto/identity.h"

#define DISCOVERY_CHECK_CANDIDATES_MAX 64u

struct discovery_check_options {
	const struct config *config; /* checked; all its mechanisms are tried */
	const struct keyring *keyring;
	struct addr addr; /* where a node would be, with port P */
	/* How long at most. It ends sooner, once there was news and then none for a moment; a name server that was asked
	 * is waited for beyond it. */
	uint32_t wait_ms;
};

struct discovery_check_result {
	struct addr candidates[DISCOVERY_CHECK_CANDIDATES_MAX]; /* worth a join, each once */
	uint32_t candidate_count;
	struct buffer
		listing; /* how each mechanism stands, as `witan discovery` has it; the caller's to end */
	char warning[LOG_LINE_MAX]; /* the last warning; "": none */
	enum err rejected_err;      /* OK, or why the last beacon of somebody else did not open, */
	struct addr rejected_addr;  /* and whose it was */
	bool thread_stuck; /* a thread still waits for a name server: the process must end by _exit */
};

/* ERR_IO: the doors could not be opened, `said` holds the sentence. */
MUST_USE enum err discovery_check_run(const struct discovery_check_options *options,
				      struct discovery_check_result *out);

#endif
