/* Each round breaks one or two hosts, checks every node's report, and repairs the hosts. The truth
 * comes from the injected faults, not from any node's failure detector. */
#include "test/sim/health.h"

#include <inttypes.h>
#include <string.h>

#include "net/node/health.h"
#include "net/node/internal.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/store/embedded/internal.h"
#include "test/sim/sim.h"

#define SECOND_US UINT64_C(1000000)
#define TICK_US   UINT64_C(100000)
/* After this long, no scheduler may report more than is true. */
#define DETECTION_US      (3 * SECOND_US)
#define DISK_DETECTION_US (15 * SECOND_US)
/* After this long, every report is exact. A worker may need half a lease. */
#define OUTAGE_US   (45 * SECOND_US)
#define RECOVERY_US (60 * SECOND_US)
#define VICTIMS     2u

enum fault { FAULT_NONE, FAULT_KILL, FAULT_POWER, FAULT_STOP, FAULT_PARTITION, FAULT_DISK };

struct outage {
	struct sim *sim;
	enum fault fault;
	struct host *victims[VICTIMS]; /* may be the same host */
};

static bool suffers(const struct outage *outage, const struct host *host, enum fault fault)
{
	return outage->fault == fault && (host == outage->victims[0] || host == outage->victims[1]);
}

static bool is_usable(const struct outage *outage, const struct host *from, const struct host *host)
{
	return host->node && !suffers(outage, host, FAULT_DISK) &&
	       suffers(outage, from, FAULT_PARTITION) == suffers(outage, host, FAULT_PARTITION);
}

static struct store_quorum true_quorum(const struct outage *outage, const struct host *from)
{
	const struct voters *set = &from->node->embedded->raft.voters;
	struct store_quorum truth = {0};
	bool usable[STORE_REPLICAS_MAX] = {0};

	for (uint32_t i = 0; i < set->count; i++) {
		usable[i] = is_usable(outage, from, host_of_id(outage->sim, set->members[i].node));
		truth.voters += set->members[i].votes;
		truth.healthy += set->members[i].votes && usable[i];
	}
	truth.lost = !voters_have_quorum(set, usable);
	truth.tolerance = truth.lost ? 0 : truth.healthy - truth.voters / 2 - 1;
	return truth;
}

static bool is_held(const struct host *director)
{
	struct state_key key = state_key_held();
	struct bytes value;

	return kv_get(store_map(director->node->store), state_key_bytes(&key), &value) == OK;
}

static void expect(const struct outage *outage, const struct host *host, bool holds,
		   const char *rule)
{
	const struct node_health health = node_health(host->node);

	if (!holds)
		sim_break(outage->sim, rule,
			  "fault %d on hosts %u and %u: host %u reports %s, %u of %u voters, "
			  "tolerance %u, \"%s\"",
			  (int)outage->fault, outage->victims[0]->index, outage->victims[1]->index,
			  host->index, health_describe(health.condition)->name,
			  health.quorum.healthy, health.quorum.voters, health.quorum.tolerance,
			  host->node->status_line);
}

static void check_not_optimistic(const struct outage *outage, const struct host *host,
				 uint64_t elapsed_us)
{
	const struct node_health health = node_health(host->node);
	const enum health_level level = health_describe(health.condition)->level;
	const struct store_quorum truth = true_quorum(outage, host);

	expect(outage, host, health.condition != CONDITION_NO_QUORUM || !health.quorum.tolerance,
	       "no failure is tolerated without a quorum");
	if (elapsed_us < (outage->fault == FAULT_DISK ? DISK_DETECTION_US : DETECTION_US))
		return;
	expect(outage, host, health.quorum.tolerance <= truth.tolerance,
	       "the tolerance is not overstated");
	expect(outage, host, !truth.lost || level == HEALTH_UNAVAILABLE,
	       "a lost quorum is reported");
	expect(outage, host, truth.healthy == truth.voters || level != HEALTH_OK,
	       "a failed voter is reported");
}

static void check_exact(const struct outage *outage, const struct host *host)
{
	const struct node_health health = node_health(host->node);
	const struct problem_description *report = health_describe(health.condition);
	const struct host *director = check_director(outage->sim);
	const char *line = host->node->status_line;
	bool available = director && is_usable(outage, host, director) &&
			 !true_quorum(outage, director).lost;

	expect(outage, host,
	       report->level == HEALTH_OK ? !strchr(line, ':')
					  : strstr(line, report->problem) != NULL,
	       "the status line is current");
	if (outage->fault == FAULT_NONE)
		expect(outage, host, report->level == HEALTH_OK, "a repaired cluster is healthy");
	if (host->node->director)
		available = available && !is_held(director) && is_usable(outage, host, host);
	else if (outage->fault == FAULT_DISK)
		return; /* a worker reports its session, which needs no disk */
	expect(outage, host, available == (report->level != HEALTH_UNAVAILABLE),
	       "availability is exact");
	if (available && host->node->director) {
		const struct store_quorum truth = true_quorum(outage, host);

		expect(outage, host,
		       health.quorum.healthy == truth.healthy &&
			       health.quorum.tolerance == truth.tolerance,
		       "the voter counts are exact");
	}
}

static bool is_running(const struct host *host)
{
	return host->node && host->node->lifecycle.state == LIFECYCLE_RUNNING;
}

static void observe(const struct outage *outage, uint64_t duration_us)
{
	struct sim *s = outage->sim;

	load_one(s, 0, 100, 0, ON_LOST_RESTART); /* a hung disk shows only when written to */
	for (uint64_t elapsed_us = 0; elapsed_us < duration_us && !s->broken;
	     elapsed_us += TICK_US) {
		(void)sim_run(s, s->now_us + TICK_US);
		for (uint32_t i = 0; i < s->hosts; i++)
			if (is_running(&s->host[i]) && s->host[i].node->director)
				check_not_optimistic(outage, &s->host[i], elapsed_us);
	}
	for (uint32_t i = 0; i < s->hosts; i++)
		if (is_running(&s->host[i]))
			check_exact(outage, &s->host[i]);
}

static void inject(const struct outage *outage, struct host *victim)
{
	struct sim *s = outage->sim;

	switch (outage->fault) {
	case FAULT_KILL:
		host_kill(s, victim);
		break;
	case FAULT_POWER:
		host_power(s, victim);
		break;
	case FAULT_STOP:
		host_signal(s, victim, SIGNAL_STOP);
		break;
	case FAULT_DISK:
		disk_hang(victim, s->now_us + OUTAGE_US + SECOND_US);
		break;
	case FAULT_PARTITION:
		for (uint32_t i = 0; i < s->hosts; i++) {
			bool cut = !suffers(outage, &s->host[i], FAULT_PARTITION);

			wire_cut(s, victim->index, s->host[i].index, cut);
			wire_cut(s, s->host[i].index, victim->index, cut);
		}
		break;
	case FAULT_NONE:
		break;
	}
}

bool health_run(uint64_t seed, uint32_t hosts, uint32_t schedulers, uint32_t rounds, bool loud)
{
	struct sim *s = sim_open(seed, hosts, schedulers);
	struct outage outage = {.sim = s};

	s->loud = loud;
	load_begin(s, (struct load_wish){0});
	chaos_heal(s);
	(void)sim_run(s, s->now_us + RECOVERY_US);
	for (uint32_t round = 0; round < rounds && !s->broken; round++) {
		outage.fault = (enum fault)(FAULT_KILL + rng_below(&s->rng, FAULT_DISK));
		outage.victims[0] = &s->host[rng_below(&s->rng, schedulers)];
		outage.victims[1] = &s->host[rng_below(&s->rng, hosts)];
		inject(&outage, outage.victims[0]);
		if (outage.victims[1] != outage.victims[0])
			inject(&outage, outage.victims[1]);
		observe(&outage, OUTAGE_US);
		outage.fault = FAULT_NONE;
		chaos_heal(s);
		observe(&outage, RECOVERY_US);
	}
	const bool passed = !s->broken;
	if (passed)
		printf("seed %" PRIu64 ": %u outages reported correctly\n", seed, rounds);
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
