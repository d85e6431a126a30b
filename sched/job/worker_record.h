/* A worker's record in the replicated state: its registration and admin state. */
#ifndef SCHED_JOB_WORKER_RECORD_H
#define SCHED_JOB_WORKER_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"

/* What was decided about a worker, and binds every director: nothing but zeros is written before level 2. */
struct worker_admin_state {
	bool disabled;
	bool draining;
	uint64_t drain_deadline_us; /* drains: wall clock, its deadline; 0: none */
	uint32_t
		restart_grace_ms; /* such a lease was given for its agent's restart; 0: none that still counts */
};

struct worker_record {
	char name[NAME_MAX_LEN + 1];
	uint8_t machine_boot[16];
	uint64_t registered_us; /* stamp of its first registration */
	struct worker_admin_state admin;
};
MUST_USE enum err worker_record_encode(const struct worker_record *worker, struct buffer *out);
MUST_USE enum err worker_record_decode(struct bytes record, struct worker_record *out);

#endif
