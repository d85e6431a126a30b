/* The response to RPC_ENROL_INFO: what any member tells a machine that wants to enrol.
 *
 *     [scheduler count, store, [address...], takes_spares] */
#pragma once

#include "core/base/pack.h"

/* One reachable scheduler is enough to enrol. */
#define ENROL_INFO_ADDRS_MAX 5u

struct enrol_info {
	uint32_t scheduler_count;
	char store[32];                          /* a scheduler's `store` setting; "" on a worker */
	struct addr addrs[ENROL_INFO_ADDRS_MAX]; /* RPC addresses of live schedulers */
	uint32_t addr_count;
	bool takes_spares; /* the cluster calls spares up, and counts those of `witan init`'s invite */
};

MUST_USE enum err enrol_info_encode(const struct enrol_info *info, struct buffer *out);
MUST_USE enum err enrol_info_decode(struct bytes body, struct enrol_info *out);
