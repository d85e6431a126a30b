/* The two records that describe the director role. Every new director writes `role` in its first
 * batch. `held` reserves the role for one node: a director that was stopped or, briefly, the target
 * of a hand-over. While any other node leads, no new jobs are assigned.
 *
 *     role  [node, generation, term, since_us, cause, previous, outage_ms, by_operator, name,
 *            previous_name, recovery]
 *     held  [node, since_us, expires_us, is_voter, name, by_operator, boot, [scheduler, ...]]
 *
 * Times are wall-clock batch stamps. Decoders skip trailing fields added by later versions. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"

/* How the director got the role. */
enum role_cause {
	ROLE_CAUSE_FOUNDED,     /* first director of this store */
	ROLE_CAUSE_FAILED_OVER, /* elected after the previous director was lost */
	ROLE_CAUSE_SWITCHED_OVER,
	ROLE_CAUSE_RETURNED, /* restarted while the role was held for it */
	ROLE_CAUSE_COUNT,
};

struct role_record {
	struct id node;
	struct epoch epoch;
	uint64_t since_us; /* when the role moved; re-election does not reset it */
	enum role_cause cause;
	struct id previous; /* id_none for the first director */
	uint64_t outage_ms;
	bool by_operator; /* if so, a preferred scheduler does not take the role back */
	char name[NAME_MAX_LEN + 1];
	char previous_name[NAME_MAX_LEN + 1];
	/* The recovery command that gave it the role, such as confirm-loss, or "". */
	char recovery[NAME_MAX_LEN + 1];
};

struct held_record {
	struct id node;
	uint64_t since_us;
	uint64_t expires_us; /* 0 for never */
	bool is_voter;       /* the node kept its vote when it stopped */
	char name[NAME_MAX_LEN + 1];
	bool by_operator;
	uint64_t boot; /* the boot that stopped; only a later one gets the role. 0 for any */
	/* The schedulers known at the stop; any other is a replacement. None if unknown. */
	uint32_t scheduler_count;
	struct id schedulers[STORE_REPLICAS_MAX];
};

/* The cause that users see. */
const char *role_record_cause(const struct role_record *role);

MUST_USE enum err role_record_encode(const struct role_record *role, struct buffer *out);
MUST_USE enum err role_record_decode(struct bytes record, struct role_record *out);
MUST_USE enum err held_record_encode(const struct held_record *held, struct buffer *out);
MUST_USE enum err held_record_decode(struct bytes record, struct held_record *out);
