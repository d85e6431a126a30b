/* Carries out the agent's request to keep jobs from its credentials. */
#pragma once

#include "sched/shared/proto/messages/credential_guard.h"
#include "sched/shared/proto/messages/self_test.h"

/* `guard` is all zero if the agent has none. `slots_dir` is the parent of the jobs' cgroups, or "".
 * The detail of a failed result says what to change. */
struct self_test guard_setup_apply(const struct credential_guard *guard, const char *slots_dir);
