/* Keeps the owner table in step with the records of limits (sched/shared/auth/owner_limits.h).
 *
 * A change binds from the moment it is staged, and is undone if its batch fails. Every admission
 * and assignment thus meets the limits that precede it in the log. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/shared/auth/owner_limits.h"

struct director;

extern const struct director_module limit_records_module;

void limit_records_apply(struct director *d, struct bytes name);
/* If the record makes a login or uid an account, count its jobs as the account's. */
void limit_records_apply_identity(struct director *d, struct bytes name);

/* Write the limits of an owner or the defaults to access_records_batch(); empty ones are deleted.
 * Starts a change, and needs access_records_has_space(). */
void limit_records_stage(struct director *d, const char *key, const struct owner_limits *limits);
