/* A worker's record in the replicated state: its registration and admin state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "sched/proto/resources.h"

#define WORKER_ADMIN_REASON_MAX 120u

/* Decisions about a worker that must survive a change of director. All zero before schema version
 * 2. */
struct worker_admin_state {
	bool disabled;
	bool draining;
	uint64_t drain_deadline_us; /* wall clock; 0 for none */
	/* Length of the extended lease granted for an agent restart; 0 if none is outstanding. */
	uint32_t restart_grace_ms;
	/* Why it was disabled or drained; from SCHEMA_WORKER_REASONS. */
	char reason[WORKER_ADMIN_REASON_MAX + 1];
};

static inline bool worker_admin_is_draining(const struct worker_admin_state *admin)
{
	return admin->draining;
}

static inline bool worker_admin_is_disabled(const struct worker_admin_state *admin)
{
	return admin->disabled;
}

/* All zero unless the worker is absent (sched/director/control/workers/worker_expiry.h). Older directors
 * ignore it, and drop it when they rewrite the record. */
struct worker_absence {
	uint64_t since_us; /* wall clock */
	bool left;         /* it shut down gracefully */
};

struct worker_record {
	char name[NAME_MAX_LEN + 1];
	uint8_t machine_boot[16];
	uint64_t registered_us; /* batch stamp of the first registration */
	struct worker_admin_state admin;
	struct worker_absence absence;
	/* Tells a new director that a job fits a worker that has not attached yet. */
	struct resources capacity;
	/* Length of the lease extension that its keeper may have, or 0. */
	uint32_t extension_ms;
	/* A scheduler that runs jobs, and so is listed while it is away; from SCHEMA_WORKER_REASONS. */
	bool is_working_scheduler;
};

MUST_USE enum err worker_record_encode(const struct worker_record *worker, struct buffer *out);
MUST_USE enum err worker_record_decode(struct bytes record, struct worker_record *out);
