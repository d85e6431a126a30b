/* A dry run of peer discovery, which reports the addresses and warnings that a node on this machine
 * would get.
 *
 * It runs the real discovery core and I/O drivers for a few seconds, but joins no cluster and opens
 * no node ports. On multicast it announces itself as a node without peers, to which members
 * respond. */
#pragma once

#include "core/base/limits.h"
#include "core/config/config.h"
#include "core/proto/identity.h"

#define DISCOVERY_CHECK_CANDIDATES_MAX 64u

struct discovery_check_options {
	const struct config *config; /* validated; every configured mechanism is tried */
	const struct keyring *keyring;
	struct addr addr; /* the address and RPC port that a node would have */
	/* Time limit. The check ends earlier once results have stopped arriving, and later if a DNS
	 * lookup is still pending. */
	uint32_t wait_ms;
	/* If set, search instead: pass each candidate to this function, which may block, until it
	 * returns true or the time is up. Of nodes without peers, only schedulers count. */
	bool (*accept)(void *context, struct addr candidate);
	void *context;
};

struct discovery_check_result {
	struct addr candidates[DISCOVERY_CHECK_CANDIDATES_MAX]; /* distinct addresses to join */
	uint32_t candidate_count;
	bool accepted;
	/* Encoded status of each mechanism, as in `witan discovery`. The caller frees it. */
	struct buffer listing;
	char warning[LOG_LINE_MAX]; /* the last warning, or empty */
	enum err rejected_err;      /* why the last foreign beacon was rejected, or OK */
	struct addr rejected_addr;  /* the sender of that beacon */
	bool thread_stuck;          /* the drivers did not close in time; exit with _exit() */
};

/* Returns ERR_IO, with a message in `out->warning`, if the drivers cannot be opened. */
MUST_USE enum err discovery_check_run(const struct discovery_check_options *options,
				      struct discovery_check_result *out);
