/* The part of a lease that lets single attempts outlast it. A grant carries it to the agent, which
 * passes it to the keeper. All times count from when the lease was requested.
 *
 * An attempt's grace is never taken back. An extension is: it covers a planned outage of the
 * schedulers, and the director ends it afterwards. Neither lets an attempt start. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "sched/shared/proto/attempt.h"

/* Job id, then step, number and grace_ms in little-endian order. */
#define ATTEMPT_GRACE_SIZE   28u
#define ATTEMPT_GRACES_BYTES ((size_t)INVENTORY_MAX * ATTEMPT_GRACE_SIZE)

struct attempt_grace {
	struct attempt attempt;
	uint32_t grace_ms; /* 0 if it is listed only for the extension */
};

struct lease_terms {
	struct bytes graces; /* a sequence of encoded struct attempt_grace */
	/* Identifies a change of the extension, and increases within an epoch. 0: no change. */
	uint64_t extension_serial;
	/* For the listed attempts. 0 with a serial ends the extension of all attempts. */
	uint32_t extension_ms;
	uint32_t own_extension_ms; /* in its place, for those with their own lease (own_lease.h) */
};

/* Messages have `own_extension_ms` in a later group. */
#define FIELDS_LEASE_TERMS(member)                                                                 \
	FIELD_BIN(member.graces, ATTEMPT_GRACES_BYTES), FIELD_U64(member.extension_serial),        \
		FIELD_U32(member.extension_ms)

/* Returns ERR_TOO_BIG if `graces` is full. */
MUST_USE enum err attempt_graces_append(struct buffer *graces, const struct attempt_grace *grace);
/* Take the first one from `graces`. Returns false at the end. */
bool attempt_graces_next(struct bytes *graces, struct attempt_grace *out);
