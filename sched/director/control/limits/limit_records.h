/* Keeps the owner table in step with the records of limits (sched/auth/owner_limits.h).
 *
 * A change binds from the moment it is staged, and is undone if its batch fails. Every admission
 * and assignment thus meets the limits that precede it in the log. */
#pragma once

#include "sched/auth/owner_limits.h"

struct director;

struct limit_records_state {
	bool has_staged;
	uint64_t rolled_back; /* director_stats.rolled_back when has_staged was set */
	bool has_new_links;   /* a record may be under a key that has become an account */
};

/* Call after the job index is rebuilt. */
void limit_records_load(struct director *d);
void limit_records_start(struct director *d);
void limit_records_apply(struct director *d, struct bytes name);
/* If the record makes a login or uid an account, count its jobs as the account's. */
void limit_records_apply_identity(struct director *d, struct bytes name);

/* Write the limits of an owner or the defaults to access_records_batch(); empty ones are deleted.
 * Starts a change, and needs access_records_has_space(). */
void limit_records_stage(struct director *d, const char *key, const struct owner_limits *limits);
/* Call after access_records_batch_done(). */
void limit_records_batch_done(struct director *d);
/* Move the limits of newly linked logins to their accounts. */
void limit_records_turn(struct director *d);
