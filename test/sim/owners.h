/* Several owners in the simulator, and the invariant that no admission or start exceeds the limits
 * that precede it in the log. The check reads committed records, and shares no accounting with the
 * director. */
#pragma once

#include "sched/shared/auth/owner_limits.h"
#include "test/sim/sim.h"

#define OWNERS_MAX      64u
#define OWNER_FIRST_UID 2000u
#define OWNER_DEFAULT   OWNERS_MAX /* in place of an owner's number */

/* What the committed state assigns to an owner, or to a worker. */
struct holdings {
	uint64_t running, cpu_percent, memory, gpus;
	uint32_t waiting; /* jobs that have never started */
};

/* Called for each committed start of a job without steps, before it is counted. */
typedef void start_observer(struct sim *s, const struct job *job);

/* Enable the check. Clients are spread over `count` owners. `observer` may be NULL. */
void owners_open(struct sim *s, uint32_t count, start_observer *observer);
void owners_close(struct sim *s);
/* Give the job that was added last to this owner. */
void owners_choose(struct sim *s, uint32_t owner);

/* These have no effect of their own unless the check is enabled. */
/* The uid of the load's user `client`. */
uint32_t owners_uid(const struct sim *s, uint32_t client);
/* Open the local socket with that uid. */
uint64_t owners_connect(struct sim *s, struct host *h, uint32_t client);
void owners_record(struct sim *s, struct bytes key, struct bytes value, bool deleted);
/* sim_run(), while an admin changes limits at random. */
bool owners_run(struct sim *s, uint64_t until_us);
/* Ask for limits under which every job can end. Repeat it, since requests get lost. */
void owners_relax(struct sim *s);

/* Ask any host to replace the limits, without waiting for the response. */
void owners_set_limits(struct sim *s, uint32_t owner, const struct owner_limits *limits);
struct holdings owners_holdings(const struct sim *s, uint32_t owner);
struct holdings owners_worker_holdings(const struct sim *s, struct id worker);

/* `--fair-share`: ten owners saturate the cluster, while newcomers arrive and a director fails.
 * With `own_sizes`, some owners have only small jobs and others only large ones. */
bool fair_share_run(uint64_t seed, uint32_t workers, uint64_t seconds, bool own_sizes);
