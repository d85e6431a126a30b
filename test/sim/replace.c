/* Replaces machines in random order, as an autoscaler would: on a timer, without looking at the
 * cluster and without any operator command. The old machine is shut down or powered off, before or
 * after the new one starts. Each new machine has its own identity and address. */
#include "test/sim/replace.h"

#include <inttypes.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/store/embedded/internal.h"
#include "test/sim/sim.h"

#define SECOND_US       UINT64_C(1000000)
#define TICK_US         UINT64_C(100000)
#define JOB_INTERVAL_US UINT64_C(500000)
/* The target for moving a vote. The next replacement starts right after it. */
#define RECOVERY_US (15 * SECOND_US)
#define SHUTDOWN_US (30 * SECOND_US)
#define SETTLE_US   (300 * SECOND_US)

struct fleet {
	struct sim *sim;
	uint32_t *machines; /* indexes of the hosts in service */
	uint32_t count;
	uint32_t next_host; /* the first host that was never used */
	uint64_t next_job_us;
	uint64_t slowest_us; /* the longest recovery */
};

static void run_under_load(struct fleet *fleet, uint64_t duration_us)
{
	struct sim *s = fleet->sim;
	uint64_t end_us = s->now_us + duration_us;

	while (s->now_us < end_us && sim_run(s, s->now_us + TICK_US)) {
		if (s->now_us < fleet->next_job_us)
			continue;
		fleet->next_job_us = s->now_us + JOB_INTERVAL_US;
		load_one(s, 0, rng_between(&s->rng, 1, 4000), 0, ON_LOST_RESTART);
	}
}

/* True if there is a director that is not paused, and all of its voters are running. */
static bool has_recovered(struct sim *s)
{
	const struct host *director = check_director(s);
	struct state_key held = state_key_held();
	const struct voters *set;
	struct bytes value;

	if (!director ||
	    kv_get(store_map(director->node->store), state_key_bytes(&held), &value) == OK)
		return false;
	set = &director->node->embedded->raft.voters;
	for (uint32_t i = 0; i < set->count; i++)
		if (set->members[i].votes && !host_of_id(s, set->members[i].node)->node)
			return false;
	return !voters_is_joint(set) && voters_voting_count(set) == director->config.voters;
}

static void retire(struct fleet *fleet, struct host *host)
{
	struct sim *s = fleet->sim;
	uint64_t deadline_us = s->now_us + SHUTDOWN_US;

	if (rng_below(&s->rng, 2)) {
		duty_stop(s, host, 0);
		while (host->node && !s->broken && s->now_us < deadline_us)
			run_under_load(fleet, TICK_US);
		if (host->node)
			sim_break(s, "a shutdown ends", "host %u is still running", host->index);
	}
	if (s->loud)
		printf("-- host %u is powered off\n", host->index);
	host->away_until_us = UINT64_MAX;
	host_power(s, host);
}

static void replace_machine(struct fleet *fleet, uint32_t slot)
{
	struct sim *s = fleet->sim;
	struct host *old = &s->host[fleet->machines[slot]], *fresh = &s->host[fleet->next_host];
	uint64_t gap_us = rng_below(&s->rng, 5 * SECOND_US), took_us = 0;

	fleet->machines[slot] = fleet->next_host++;
	fresh->config.role = old->config.role;
	if (rng_below(&s->rng, 2)) {
		host_start(s, fresh);
		run_under_load(fleet, gap_us);
		retire(fleet, old);
	} else {
		retire(fleet, old);
		run_under_load(fleet, gap_us);
		host_start(s, fresh);
	}
	for (; took_us < RECOVERY_US && !has_recovered(s); took_us += TICK_US)
		run_under_load(fleet, TICK_US);
	if (!has_recovered(s))
		sim_break(s, "the votes and the director role follow the fleet",
			  "host %u was replaced by host %u", old->index, fresh->index);
	if (took_us > fleet->slowest_us)
		fleet->slowest_us = took_us;
	run_under_load(fleet, RECOVERY_US - took_us);
}

static void replace_all(struct fleet *fleet)
{
	for (uint32_t left = fleet->count; left > 0 && !fleet->sim->broken; left--) {
		uint32_t pick = (uint32_t)rng_below(&fleet->sim->rng, left);
		uint32_t host = fleet->machines[pick];

		fleet->machines[pick] = fleet->machines[left - 1];
		fleet->machines[left - 1] = host;
		replace_machine(fleet, left - 1);
	}
}

static void check_jobs_succeed(struct sim *s)
{
	uint64_t deadline_us = s->now_us + SETTLE_US;
	char why[200] = "";

	while (sim_run(s, s->now_us + SECOND_US) && !check_settled(s, why))
		if (s->now_us >= deadline_us)
			sim_break(s, "the cluster settles", "%s", why);
	for (uint32_t i = 0; i < load_offered(s) && !s->broken; i++) {
		struct job job = {0};
		struct id id;

		if (!load_job(s, i, &id) || !truth_job(s, id, &job) || job.state != JOB_DONE)
			sim_break(s, "every job succeeds", "job %s is %s: %s", id_text(id).s,
				  job_state_name(job.state), job.reason);
	}
}

bool replace_run(uint64_t seed, uint32_t machines, uint32_t schedulers, uint32_t rounds, bool loud)
{
	struct sim *s = sim_open(seed, machines * (rounds + 1), schedulers);
	struct fleet fleet = {.sim = s, .count = machines, .next_host = machines};
	bool passed;

	fleet.machines = calloc(machines, sizeof(*fleet.machines));
	must(fleet.machines);
	s->loud = loud;
	s->snapshot_every = 256u << 10; /* so that new schedulers catch up from a snapshot */
	for (uint32_t i = 0; i < s->hosts; i++) {
		s->host[i].config.on_stop = seed % 2 ? ON_STOP_HOLD : ON_STOP_HAND_OVER;
		s->host[i].config.hold_timeout_s = ON_STOP_HOLD_S;
	}
	for (uint32_t i = 0; i < machines; i++) {
		fleet.machines[i] = i;
		host_start(s, &s->host[i]);
	}
	load_begin(s, (struct load_wish){0});
	run_under_load(&fleet, RECOVERY_US);
	for (uint32_t i = 0; i < rounds; i++)
		replace_all(&fleet);
	check_jobs_succeed(s);
	passed = !s->broken;
	if (passed)
		printf("seed %" PRIu64 ": %u machines replaced, %u jobs done\n"
		       "figure replace.recovery.max %.1f s\n",
		       seed, machines * rounds, load_accepted(s), (double)fleet.slowest_us / 1e6);
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	free(fleet.machines);
	sim_close(s);
	return passed;
}
