/* Runs jobs without files one at a time, and counts what each makes the cluster do. Leases and other
 * periodic work only add to that, so the least of each count is the job's own. */
#include "test/sim/retention_cost.h"

#include <inttypes.h>

#include "core/base/minmax.h"
#include "test/sim/retention_checks.h"

#define SAMPLES 8u

struct cost {
	uint64_t commits;
	uint64_t writes; /* by either end of the workers' connections */
	uint64_t syncs;  /* of the workers' disks */
};

static const struct cost cost_max = {.commits = 2, .writes = 4, .syncs = 0};

static struct cost count_so_far(const struct sim *s)
{
	struct cost cost = {.commits = truth_position(s)};

	for (uint32_t i = SCHEDULERS; i < SCHEDULERS + WORKERS; i++) {
		cost.writes += s->host[i].stream_writes;
		cost.syncs += s->host[i].syncs;
	}
	return cost;
}

static struct cost run_job(struct sim *s)
{
	const struct job_spec spec = {.command = BYTES("\x92\xa4work\xa3"
						       "200")};
	const struct cost before = count_so_far(s);
	const struct id id = retention_client_submit(s, FIRST_UID, spec);
	const uint64_t deadline_us = s->now_us + GRACE_US;
	struct job record;

	while (!s->broken && truth_job(s, id, &record) && !job_state_is_ended(record.state)) {
		if (s->now_us > deadline_us)
			sim_break(s, "a job without files never waits for room", "%s",
				  record.reason);
		history_pass_time(s, SECOND_US / 10);
	}
	history_pass_time(s, SECOND_US / 2); /* for what follows the end */
	const struct cost after = count_so_far(s);

	return (struct cost){.commits = after.commits - before.commits,
			     .writes = after.writes - before.writes,
			     .syncs = after.syncs - before.syncs};
}

void retention_cost_check(struct sim *s)
{
	struct cost least = run_job(s);

	for (uint32_t i = 1; i < SAMPLES; i++) {
		const struct cost cost = run_job(s);

		least.commits = min_u64(least.commits, cost.commits);
		least.writes = min_u64(least.writes, cost.writes);
		least.syncs = min_u64(least.syncs, cost.syncs);
	}
	if (least.commits > cost_max.commits || least.writes > cost_max.writes ||
	    least.syncs > cost_max.syncs)
		sim_break(s, "a job without files adds no commit, frame or sync",
			  "%" PRIu64 " commits, %" PRIu64 " writes and %" PRIu64 " syncs",
			  least.commits, least.writes, least.syncs);
}
