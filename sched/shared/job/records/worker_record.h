/* A worker's record in the replicated state: its registration and admin state. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "sched/shared/job/records/worker_reboot.h"
#include "sched/shared/proto/resources.h"

#define WORKER_ADMIN_REASON_MAX 120u

/* The allowed transitions are in worker_record.c. */
enum worker_admin_mode {
	WORKER_ADMIN_ENABLED,
	WORKER_ADMIN_DISABLED, /* it gets no new jobs */
	WORKER_ADMIN_DRAINING, /* likewise, and it moves its results and may have a deadline */
	WORKER_ADMIN_DISABLED_DRAINING,
	WORKER_ADMIN_MODE_COUNT,
};

/* Who took a worker out of service, or last changed the reason. Absent in older records. */
struct worker_admin_author {
	uint64_t time_us; /* wall clock */
	uint32_t uid;
	char name[NAME_MAX_LEN +
		  1];   /* a login, token or account; empty if the uid is all there is */
	bool is_worker; /* not an admin: the worker has asked for it itself */
};

/* Decisions about a worker that must survive a change of director. */
struct worker_admin_state {
	enum worker_admin_mode mode; /* change it with the functions below */
	uint64_t drain_deadline_us;  /* wall clock; 0 for none */
	/* Length of the extended lease granted for an agent restart; 0 if none is outstanding. */
	uint32_t restart_grace_ms;
	/* Why it was disabled or drained. */
	char reason[WORKER_ADMIN_REASON_MAX + 1];
	struct worker_admin_author author;
};

static inline bool worker_admin_is_draining(const struct worker_admin_state *admin)
{
	return admin->mode == WORKER_ADMIN_DRAINING ||
	       admin->mode == WORKER_ADMIN_DISABLED_DRAINING;
}

static inline bool worker_admin_is_disabled(const struct worker_admin_state *admin)
{
	return admin->mode == WORKER_ADMIN_DISABLED ||
	       admin->mode == WORKER_ADMIN_DISABLED_DRAINING;
}

/* Neither of these two undoes the other. */
void worker_admin_drain(struct worker_admin_state *admin);
void worker_admin_disable(struct worker_admin_state *admin);
/* Also clears the deadline, the reason and the author. */
void worker_admin_enable(struct worker_admin_state *admin);

/* All zero unless the worker is absent (sched/director/control/workers/worker_expiry.h). */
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
	/* Attempts with their own lease have it for an outage, and not only for a restart. */
	bool extends_own_for_outage;
	/* A scheduler that runs jobs, and so is listed while it is away. */
	bool is_working_scheduler;
	struct worker_reboot reboot;
};

MUST_USE enum err worker_record_encode(const struct worker_record *worker, struct buffer *out);
MUST_USE enum err worker_record_decode(struct bytes record, struct worker_record *out);

/* What a removed worker leaves under its name (sched/director/control/workers/drains.h). */
struct drain_record {
	struct worker_admin_state admin; /* not enabled; it has no deadline and no restart grace */
};

MUST_USE enum err drain_record_encode(const struct drain_record *drain, struct buffer *out);
MUST_USE enum err drain_record_decode(struct bytes record, struct drain_record *out);
