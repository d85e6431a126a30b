/* The parts of struct worker_entry. Each has one writer, which test/tidy/design_rules.py checks. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

/* See sched/director/control/workers/lease_extension.h. */
enum extension_phase {
	EXTENSION_NONE,
	EXTENSION_STAGED,
	EXTENSION_GRANTING,
	EXTENSION_GRANTED,
	EXTENSION_ENDING,
};

struct worker_extension {
	enum extension_phase phase;
	uint64_t serial;   /* of the change that the keeper is to confirm */
	uint64_t until_us; /* latest expiry of an extension that the keeper may have, or 0 */
};

/* What a plan needs to know of a worker's state. */
enum {
	WORKER_IN_SERVICE = 1 << 0,  /* it takes jobs, apart from a brief pause */
	WORKER_READY = 1 << 1,       /* it does so now */
	WORKER_RUNS_PINNED = 1 << 2, /* it does not, but finishes the jobs whose workdir it has */
	WORKER_PREASSIGNS = 1 << 3,  /* see worker_entry_can_preassign() */
	WORKER_AWAITED = 1 << 4,     /* it has yet to find this director */
	WORKER_RUNS_ADMIN_EXEC = 1 << 5, /* not ready, but see placement/admin_exec.h */
};

/* The first job for which the last plan kept room on a worker. */
struct worker_hold {
	struct id job; /* id_none if there is none */
	uint32_t level;
};

/* For usage; see sched/director/control/workers/lease_history.h. */
struct last_grant {
	uint64_t own_us;    /* this director's, or 0 */
	uint64_t served_us; /* inherited, by the wall clock */
	uint32_t lease_ms;
};

/* A pause of its assignments. Written by worker_table.c. */
struct worker_backoff {
	bool is_active; /* it recently rejected an assignment */
	uint64_t until_us;
	uint32_t length_ms; /* of the last backoff for a resource shortage, or 0 */
	char *shortage;     /* description of that shortage during the backoff, or NULL */
};

/* From its last lease request. Written by worker_table.c. */
struct worker_samples {
	uint32_t load; /* in thousandths */
	uint32_t cpu;
	uint32_t memory;
	uint32_t stuck_count;
};

/* What its attach requests have shown. Written by control/workers/attach.c. */
struct worker_attach_outcome {
	const char *error;       /* why its last attach was rejected, or NULL */
	bool was_refused_as_old; /* it is older than the oldest peer */
	bool machine_rebooted;   /* and not all its jobs are reconciled with that yet */
	uint32_t own_lease_ms;   /* from its own settings, or 0 */
};

/* For jobs with a lease of their own. Written by control/workers/leases.c. */
struct worker_own_leases {
	uint64_t granted_us;  /* the last grant, or this director's start */
	uint64_t assigned_us; /* the last assignment of such a job */
};

/* Why an absent worker is still registered. Written by control/workers/worker_expiry.c. */
struct worker_expiry_delay {
	uint64_t
		logged_absence_us; /* start of the last absence whose expiry was logged as postponed */
	uint64_t kept_until_us;    /* it does not expire before this, because of a window */
};

/* Results that only this worker has. Written by control/results/result_copies.c. */
struct worker_sole_results {
	uint64_t needed_until_us;
	uint64_t uncopied_until_us; /* likewise, for one whose copy has failed */
};

/* As in struct result_room. Written by control/results/result_quota.c. */
struct worker_spool_room {
	uint64_t max_bytes;
	uint64_t free_bytes;
	bool admits_all_results; /* UPGRADE_FROM(0.6.0): see quota_verdict_admits_all() */
};

/* As of the last turn with queued jobs. Written by control/queue/assign.c. */
struct worker_as_planned {
	uint32_t state; /* WORKER_* bits */
	uint32_t slots;
	uint32_t refused_owner_count;
	bool had_capacity;
	bool was_alternative;
};
