/* One cluster goes through each fault in turn, and must be healthy again after each. */
#include "test/sim/cuts.h"

#include <inttypes.h>

#include "gossip/swim.h"
#include "net/node/health.h"
#include "net/node/internal.h"
#include "net/transport/link_internal.h"
#include "sched/worker/worker.h"
#include "test/sim/database.h"
#include "test/sim/secure.h"

#define HOSTS      5u
#define SCHEDULERS 3u
#define WORKER     4u /* the first */
#define TICK_US    UINT64_C(250000)
#define LEASE_S    20u
#define DETECT_S   12u /* a lease renewal, the TCP timeout and two rounds of the search */
#define RECOVER_S  30u
#define LONG_JOB_S (2 * LEASE_S)

struct run {
	struct sim *s;
	char fault[80];
	uint32_t long_jobs; /* index of the first of two */
};

static struct host *host(const struct run *r, uint32_t index)
{
	return &r->s->host[index - 1];
}

static enum health_condition condition(const struct host *h)
{
	return node_health(h->node).condition;
}

static void expect(const struct run *r, uint32_t index, bool holds, const char *rule)
{
	const struct host *h = host(r, index);

	if (!holds)
		sim_break(r->s, rule, "%s: host %u, which reports %s", r->fault, index,
			  h->node ? health_describe(condition(h))->name : "nothing");
}

static void advance(const struct run *r, uint32_t seconds)
{
	(void)sim_run(r->s, r->s->now_us + seconds * UINT64_C(1000000));
}

static uint32_t director(const struct run *r)
{
	const struct host *h = check_director(r->s);

	expect(r, 1, h != NULL, "there is a director");
	return h ? h->index : 1;
}

static uint32_t next_scheduler(uint32_t index)
{
	return index % SCHEDULERS + 1;
}

static void cut_both_ways(const struct run *r, uint32_t a, uint32_t b)
{
	wire_cut(r->s, a, b, true);
	wire_cut(r->s, b, a, true);
}

/* The state is JOB_STATE_COUNT if the job was not accepted. */
static struct job job_at(const struct run *r, uint32_t i)
{
	struct job job;
	struct id id;

	return load_job(r->s, i, &id) && truth_job(r->s, id, &job)
		       ? job
		       : (struct job){.state = JOB_STATE_COUNT};
}

/* Of `count` jobs from `first`, those on this host that are in `state` and their first attempt. */
static uint32_t count_jobs(const struct run *r, uint32_t first, uint32_t count, uint32_t index,
			   enum job_state state)
{
	uint32_t found = 0;

	for (uint32_t i = first; i < first + count; i++) {
		const struct job job = job_at(r, i);

		found += job.state == state && job.attempt == 1 &&
			 id_equal(job.worker, host(r, index)->identity.id);
	}
	return found;
}

/* Placement is round-robin, so each worker gets one. */
static void start_long_jobs(struct run *r)
{
	r->long_jobs = load_offered(r->s);
	for (uint32_t i = WORKER; i <= HOSTS; i++)
		load_one(r->s, director(r), LONG_JOB_S * UINT64_C(1000), 0, ON_LOST_FAIL);
	advance(r, 1);
}

static void expect_long_jobs_done(const struct run *r)
{
	for (uint32_t i = WORKER; i <= HOSTS; i++)
		expect(r, i, count_jobs(r, r->long_jobs, 2, i, JOB_DONE) == 1,
		       "a running job survives");
}

static void expect_new_jobs_run(const struct run *r)
{
	const uint32_t first = load_offered(r->s);
	uint32_t done = 0;

	for (uint32_t i = 1; i <= HOSTS; i++)
		if (host(r, i)->node)
			load_one(r->s, i, 100, 0, ON_LOST_FAIL);
	advance(r, 2);
	const uint32_t count = load_offered(r->s) - first;
	for (uint32_t i = WORKER; i <= HOSTS; i++) {
		done += count_jobs(r, first, count, i, JOB_DONE);
		expect(r, i, count_jobs(r, first, count, i, JOB_DONE) > 0,
		       "a worker gets new jobs");
	}
	expect(r, 1, done == count, "every node accepts jobs");
}

static void advance_without_failures(const struct run *r, uint32_t seconds, bool is_available)
{
	const uint64_t end_us = r->s->now_us + seconds * UINT64_C(1000000);

	while (r->s->now_us < end_us && sim_run(r->s, r->s->now_us + TICK_US)) {
		for (uint32_t i = 1; i <= HOSTS; i++) {
			const struct host *h = host(r, i);

			expect(r, i, swim_size(h->node->views[VIEW_ALL]) == HOSTS,
			       "no live member is declared dead");
			expect(r, i,
			       !is_available ||
				       health_describe(condition(h))->level != HEALTH_UNAVAILABLE,
			       "no node reports unavailable");
		}
	}
}

static void repair(const struct run *r)
{
	chaos_heal(r->s);
	advance(r, RECOVER_S);
	for (uint32_t i = 1; i <= HOSTS && !r->s->broken; i++) {
		const struct node *n = host(r, i)->node;

		expect(r, i, condition(host(r, i)) == CONDITION_OK, "a repaired node is healthy");
		expect(r, i,
		       n->links->splice_count == 0 && director_relay_deadline_us(n) == UINT64_MAX,
		       "a healthy node neither relays nor searches");
	}
}

static void single_cut(struct run *r, uint32_t from, uint32_t to, bool both_ways)
{
	const uint32_t leader = director(r);
	const uint32_t cut_off = from == leader ? to : to == leader ? from : 0;

	snprintf(r->fault, sizeof(r->fault), "cut %u %s %u, director %u", from,
		 both_ways ? "<->" : "->", to, leader);
	start_long_jobs(r);
	wire_cut(r->s, from, to, true);
	wire_cut(r->s, to, from, both_ways);
	/* Heartbeats may cross a one-way cut until both store links have timed out, 5 s each. */
	advance_without_failures(r, DETECT_S + (both_ways ? 0 : 10), false);
	/* A standby of an external store may need no link to the director until now. */
	if (r->s->database && cut_off != 0 && cut_off < WORKER) {
		load_one(r->s, cut_off, 100, 0, ON_LOST_FAIL);
		advance_without_failures(r, DETECT_S, true);
	}
	for (uint32_t i = 1; i <= HOSTS; i++)
		expect(r, i, (condition(host(r, i)) == CONDITION_RELAYED) == (i == cut_off),
		       "exactly the node that is cut off is relayed");
	expect_new_jobs_run(r);
	advance_without_failures(r, LONG_JOB_S - DETECT_S, true);
	expect_long_jobs_done(r);
	expect(r, leader, director(r) == leader, "the director stays");
	repair(r);
}

/* Only the link that carries lease requests times out by itself. */
static void cut_with_two_links(struct run *r, uint32_t index, uint32_t delay_s)
{
	struct host *leader = host(r, director(r)), *worker = host(r, index);
	const struct peer peer = {.id = worker->identity.id, .addr = worker->addr};
	struct peer session;

	snprintf(r->fault, sizeof(r->fault), "a cut after both sides have dialled");
	links_dial_direct(leader->node->links, host_now_us(r->s, leader), &peer, r->s->outbox);
	host_turn(r->s, leader);
	advance(r, delay_s);
	cut_both_ways(r, index, leader->index);
	for (uint32_t i = 0; i < 4 * DETECT_S && worker_director(worker->node->worker, &session);
	     i++)
		(void)sim_run(r->s, r->s->now_us + TICK_US);
	advance(r, 2);
	expect(r, index, condition(worker) == CONDITION_RELAYED,
	       "the first round of the search finds the relay");
	repair(r);
}

static void cuts_with_two_links(struct run *r, uint32_t lease_s)
{
	for (uint32_t i = 1; i <= HOSTS; i++) {
		host_kill(r->s, host(r, i));
		host(r, i)->config.lease_s = lease_s;
	}
	repair(r);
	for (uint32_t delay_s = 1; delay_s <= lease_s / 5 && !r->s->broken; delay_s++) {
		const uint32_t standby = next_scheduler(director(r));

		cut_with_two_links(r, WORKER, delay_s);
		if (host(r, standby)->node->worker)
			cut_with_two_links(r, standby, delay_s);
	}
}

static void relay_loses_power(struct run *r)
{
	snprintf(r->fault, sizeof(r->fault), "the relay loses power");
	start_long_jobs(r);
	cut_both_ways(r, WORKER, director(r));
	advance(r, DETECT_S);
	struct host *relay = host_of_id(r->s, links_relayed(host(r, WORKER)->node->links).relay);
	expect(r, WORKER, relay != NULL, "the worker is relayed");
	if (relay)
		host_power(r->s, relay);
	advance(r, LONG_JOB_S - DETECT_S);
	expect_long_jobs_done(r);
	expect_new_jobs_run(r);
	repair(r);
}

/* The worker reaches one standby. The role then moves between the other two schedulers. */
static void role_moves_while_relayed(struct run *r)
{
	const uint32_t leader = director(r), successor = next_scheduler(leader);

	snprintf(r->fault, sizeof(r->fault), "the role moves while a worker is relayed");
	start_long_jobs(r);
	cut_both_ways(r, WORKER, leader);
	cut_both_ways(r, WORKER, successor);
	advance(r, DETECT_S);
	switch_over(r->s, host(r, leader), host(r, successor)->config.name);
	advance(r, LONG_JOB_S - DETECT_S);
	expect(r, successor, director(r) == successor, "the role has moved");
	expect_long_jobs_done(r);
	expect_new_jobs_run(r);
	repair(r);
}

static void worker_restarts_behind_cut(struct run *r)
{
	snprintf(r->fault, sizeof(r->fault), "an agent restarts behind a cut");
	start_long_jobs(r);
	cut_both_ways(r, WORKER, director(r));
	host_kill(r->s, host(r, WORKER));
	host_start(r->s, host(r, WORKER));
	advance(r, LONG_JOB_S);
	expect_long_jobs_done(r);
	expect_new_jobs_run(r);
	repair(r);
}

static void workers_do_not_relay(struct run *r)
{
	snprintf(r->fault, sizeof(r->fault), "a worker reaches only another worker");
	start_long_jobs(r);
	for (uint32_t i = 1; i <= SCHEDULERS; i++)
		cut_both_ways(r, WORKER, i);
	advance(r, LEASE_S);
	struct node *n = host(r, WORKER)->node;
	const struct peer other = {.id = host(r, HOSTS)->identity.id, .addr = host(r, HOSTS)->addr};
	links_dial_relay(n->links, host_now_us(r->s, host(r, WORKER)), &other, r->s->outbox);
	host_turn(r->s, host(r, WORKER));
	advance(r, LONG_JOB_S - LEASE_S);
	expect(r, WORKER, condition(host(r, WORKER)) == CONDITION_NO_DIRECTOR,
	       "only schedulers relay");
	expect(r, WORKER, count_jobs(r, r->long_jobs, 2, WORKER, JOB_FAILED) == 1,
	       "the job ends with its lease");
	repair(r);
}

static void relayed_standby_is_isolated(struct run *r)
{
	const uint32_t leader = director(r), standby = next_scheduler(leader);

	snprintf(r->fault, sizeof(r->fault), "a relayed standby loses its relay");
	cut_both_ways(r, standby, leader);
	advance(r, DETECT_S);
	expect(r, standby, condition(host(r, standby)) == CONDITION_RELAYED, "it is relayed");
	cut_both_ways(r, standby, next_scheduler(standby));
	advance(r, DETECT_S);
	expect(r, standby,
	       health_describe(condition(host(r, standby)))->level == HEALTH_UNAVAILABLE,
	       "without a relay it is unavailable");
	repair(r);
}

enum udp_fault { UDP_EVERYWHERE, UDP_TO_HOST, UDP_FROM_HOST, UDP_FAULT_COUNT };

static void udp_is_blocked(struct run *r, enum udp_fault fault)
{
	snprintf(r->fault, sizeof(r->fault), "UDP fault %d", (int)fault);
	for (uint32_t from = 1; from <= HOSTS; from++)
		for (uint32_t to = 1; to <= HOSTS; to++)
			if (fault == UDP_EVERYWHERE || (fault == UDP_TO_HOST ? to : from) == WORKER)
				wire_block_udp(r->s, from, to);
	advance_without_failures(r, DETECT_S, true);
	for (uint32_t i = 1; i <= HOSTS; i++)
		expect(r, i,
		       (condition(host(r, i)) == CONDITION_UDP_BLOCKED) ==
			       (fault == UDP_EVERYWHERE || i == WORKER),
		       "exactly the nodes without UDP report it");
	expect_new_jobs_run(r);
	if (fault == UDP_EVERYWHERE) {
		cut_both_ways(r, WORKER, HOSTS);
		advance_without_failures(r, 2 * RECOVER_S, true);
	}
	host_power(r->s, host(r, HOSTS));
	advance(r, DETECT_S);
	for (uint32_t i = 1; i < HOSTS; i++)
		expect(r, i, swim_size(host(r, i)->node->views[VIEW_ALL]) == HOSTS - 1,
		       "a failure is detected without UDP");
	host_start(r->s, host(r, HOSTS));
	advance(r, RECOVER_S);
	expect(r, HOSTS, check_views_agree(r->s) == HOSTS, "a node returns without UDP");
	repair(r);
}

static void run_faults(struct run *r)
{
	for (uint32_t from = 1; from <= HOSTS; from++) {
		for (uint32_t to = 1; to <= HOSTS && !r->s->broken; to++) {
			if (from != to)
				single_cut(r, from, to, false);
			if (from < to)
				single_cut(r, from, to, true);
		}
	}
	relay_loses_power(r);
	role_moves_while_relayed(r);
	worker_restarts_behind_cut(r);
	workers_do_not_relay(r);
	if (!r->s->database)
		relayed_standby_is_isolated(r);
	for (enum udp_fault fault = 0; fault < UDP_FAULT_COUNT; fault++)
		udp_is_blocked(r, fault);
	cuts_with_two_links(r, LEASE_S);     /* TCP times out first */
	cuts_with_two_links(r, LEASE_S / 2); /* the session does */
}

bool cuts_run(uint64_t seed, const char *store, bool loud)
{
	struct run r = {.s = sim_open(seed, HOSTS, SCHEDULERS), .fault = "start"};
	struct sim *s = r.s;

	s->loud = loud;
	if (seed % 2 == 0)
		secure_open(s);
	if (store && !sim_database_open(s, store))
		sim_break(s, "unknown store", "%s", store);
	for (uint32_t i = 1; i <= HOSTS; i++) {
		host(&r, i)->config.lease_s = LEASE_S;
		host(&r, i)->config.kill_after_s = 2;
		if (seed % 3 == 0)
			host(&r, i)->config.in_process_worker = IN_PROCESS_NO;
	}
	load_begin(s, (struct load_wish){0});
	repair(&r);
	run_faults(&r);
	const bool passed = !s->broken;
	if (passed)
		printf("seed %" PRIu64 ": every partial network was survived\n", seed);
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
