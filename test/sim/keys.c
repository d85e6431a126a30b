/* Converts a cluster, rotates its keys and revokes a node, with a fault at a chosen phase of each.
 * Then it tests nodes that missed rotations, long outages and wrong clocks. */
#include "test/sim/keys.h"

#include <inttypes.h>

#include "core/base/must.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/director/control/context.h"
#include "sched/shared/api/keys.h"
#include "sched/store/store.h"
#include "test/sim/database.h"
#include "test/sim/sim.h"

#define SECOND_US  UINT64_C(1000000)
#define DAY_US     (86400 * SECOND_US)
#define TICK_US    UINT64_C(500) /* shorter than a round trip or a sync */
#define TIMEOUT_US (200 * SECOND_US)
#define HOSTS      6u
/* The user of simulated clients. It is an admin on a scheduler that runs as that user. */
#define CLIENT_UID 1000u

enum fault {
	FAULT_KILL_DIRECTOR,
	FAULT_POWER_DIRECTOR,
	FAULT_POWER_STANDBY,
	FAULT_POWER_WORKER,
	FAULT_POWER_ALL,
	FAULT_FULL_DISK,
	FAULT_COUNT,
};

struct run {
	struct sim *sim;
	uint32_t schedulers;
	enum fault fault;
	enum rotation_phase fault_phase;
	uint32_t generation; /* that the cluster should reach */
	struct host *victim; /* of the revocation */
	bool has_load, force;
	uint64_t next_job_us;
};

static const struct trust_bundle *bundle_of(const struct host *h)
{
	return &h->node->credentials->bundle;
}

static void run_for(struct run *r, uint64_t duration_us)
{
	struct sim *s = r->sim;

	for (uint64_t end_us = s->now_us + duration_us;
	     s->now_us < end_us && sim_run(s, s->now_us + TICK_US);)
		if (r->has_load && s->now_us >= r->next_job_us) {
			r->next_job_us = s->now_us + SECOND_US / 2;
			load_one(s, 1 + (uint32_t)rng_below(&s->rng, r->schedulers),
				 rng_between(&s->rng, 1, 3000), 0, ON_LOST_RESTART);
		}
}

typedef bool condition(const struct run *r);

static bool holds_within(struct run *r, condition *holds, uint64_t timeout_us)
{
	for (uint64_t end_us = r->sim->now_us + timeout_us;
	     !r->sim->broken && !holds(r) && r->sim->now_us < end_us;)
		run_for(r, TICK_US);
	return !r->sim->broken && holds(r);
}

static bool expect(const struct run *r, bool holds, const char *what)
{
	if (!holds && !r->sim->broken)
		sim_break(r->sim, what, "generation %u, fault %d in phase %d", r->generation,
			  r->fault, r->fault_phase);
	return !r->sim->broken;
}

static bool await(struct run *r, condition *holds, const char *what)
{
	return expect(r, holds_within(r, holds, TIMEOUT_US), what);
}

/* --- Conditions --- */

static bool has_begun(const struct run *r)
{
	const struct host *director = check_director(r->sim);

	return director && bundle_of(director)->generation >= r->generation;
}

static bool is_in_fault_phase(const struct run *r)
{
	return has_begun(r) && bundle_of(check_director(r->sim))->phase == r->fault_phase;
}

static bool has_retired(const struct run *r)
{
	return has_begun(r) && bundle_of(check_director(r->sim))->phase == ROTATION_STABLE;
}

static bool is_complete(const struct run *r)
{
	uint32_t running = 0;

	if (!has_retired(r))
		return false;
	for (const struct host *h = r->sim->host; h < r->sim->host + HOSTS; h++) {
		if (h->node && h->node->credential_manager.saved_digest !=
				       trust_bundle_digest(bundle_of(check_director(r->sim))))
			return false;
		running += h->node != NULL;
	}
	return check_views_agree(r->sim) == running;
}

static bool is_revoked_everywhere(const struct run *r)
{
	for (const struct host *h = r->sim->host; h < r->sim->host + HOSTS; h++) {
		if (!h->node || h == r->victim)
			continue;
		const struct member *seen =
			swim_find(h->node->views[VIEW_ALL], r->victim->identity.id);
		if (!trust_is_revoked(h->node->trust, r->victim->identity.id) ||
		    (seen && member_is_live(seen)))
			return false;
	}
	return true;
}

static bool victim_has_exited(const struct run *r)
{
	return !r->victim->node;
}

static bool is_renewed(const struct run *r)
{
	for (const struct host *h = r->sim->host; h < r->sim->host + HOSTS; h++) {
		if (!h->node)
			continue;
		const uint64_t issued_us = h->node->trust->certificate.issued_s * SECOND_US;
		if (host_wall_us(r->sim, h) - issued_us > DAY_US)
			return false;
	}
	return is_complete(r);
}

/* --- Operators and faults --- */

static void request(const struct run *r, enum keys_action action, struct id node)
{
	const struct keys_request args = {.action = action, .force = r->force, .node = node};
	struct host *director = check_director(r->sim);
	struct buffer encoded;

	buffer_init(&encoded, FRAME_MAX);
	enum err err = keys_request_encode(&args, &encoded);
	must(err == OK);
	if (director) {
		director->node->uid = director->node->director->config.uid = CLIENT_UID;
		person_asks(r->sim, director, RPC_KEYS_CHANGE, &encoded);
	}
	buffer_fini(&encoded);
}

static bool begin(struct run *r, enum keys_action action)
{
	r->generation++;
	for (uint32_t attempt = 0; attempt < 30 && !r->sim->broken && !has_begun(r); attempt++) {
		request(r, action, action == KEYS_REVOKE ? (struct id){{1}} : id_none);
		holds_within(r, has_begun, SECOND_US);
	}
	return expect(r, has_begun(r), "the director accepts the request");
}

static void start_all(const struct run *r)
{
	for (struct host *h = r->sim->host; h < r->sim->host + HOSTS; h++)
		host_start(r->sim, h);
}

static void power_off_all(const struct run *r)
{
	for (struct host *h = r->sim->host; h < r->sim->host + HOSTS; h++)
		host_power(r->sim, h);
}

static struct host *standby_of(const struct run *r, const struct host *director)
{
	return &r->sim->host[director->index % r->schedulers];
}

/* The fault hits while the phase's bundle is on its way to the nodes and their disks. */
static bool finish_with_fault(struct run *r)
{
	struct sim *s = r->sim;

	if (!await(r, is_in_fault_phase, "the rotation reaches each phase"))
		return false;
	struct host *director = check_director(s), *worker = &s->host[r->schedulers];
	const uint64_t first_unsaved = bundle_of(worker)->version + 1;

	if (r->fault == FAULT_FULL_DISK)
		disk_full(worker, true);
	run_for(r, rng_below(&s->rng, 2) * rng_below(&s->rng, 20 * TICK_US));
	if (r->fault == FAULT_KILL_DIRECTOR)
		host_kill(s, director);
	else if (r->fault == FAULT_POWER_DIRECTOR)
		host_power(s, director);
	else if (r->fault == FAULT_POWER_STANDBY)
		host_power(s, standby_of(r, director));
	else if (r->fault == FAULT_POWER_WORKER)
		host_power(s, worker);
	else if (r->fault == FAULT_POWER_ALL)
		power_off_all(r);
	const uint64_t fault_us = rng_between(&s->rng, SECOND_US / 10, 20 * SECOND_US);
	/* After a revocation, a phase waits only 10 s for confirmations, and began up to 5 s ago. */
	const uint64_t blocked_us =
		r->victim && fault_us > 4 * SECOND_US ? 4 * SECOND_US : fault_us;

	run_for(r, blocked_us);
	if (r->fault == FAULT_FULL_DISK)
		expect(r, bundle_of(director)->version <= first_unsaved,
		       "a node confirms only what it has saved");
	run_for(r, fault_us - blocked_us);
	disk_full(worker, false);
	start_all(r);
	return await(r, is_complete, "the rotation completes after a fault");
}

static bool check_keys_replaced(const struct run *r, const struct keyring *old)
{
	for (const struct host *h = r->sim->host; h < r->sim->host + HOSTS; h++) {
		const struct credentials *c = h->node->credentials;
		const bool is_scheduler = h->node->director != NULL;

		expect(r,
		       trust_is_secure(&c->trust) && !keyring_find(&c->keyring, old->keys[0].id) &&
			       !keyring_find(&c->scheduler_keyring, old->keys[0].id) &&
			       memcmp(c->keyring.store_key, old->store_key, 32) != 0,
		       "old keys are retired");
		expect(r,
		       credentials_has_ca_secret(c) == is_scheduler &&
			       keyring_has_store_key(&c->keyring) == is_scheduler &&
			       c->scheduler_keyring.count == is_scheduler,
		       "only schedulers hold the schedulers' secrets");
	}
	return !r->sim->broken;
}

/* --- Scenarios --- */

static bool replace_keys(struct run *r, enum keys_action action)
{
	const struct keyring old = *r->sim->host[0].node->keyring;

	return begin(r, action) && finish_with_fault(r) && check_keys_replaced(r, &old);
}

/* A standby and a worker miss two rotations. When they return the director is gone, so with two
 * schedulers only workers have the current bundle. */
static bool catch_up_without_director(struct run *r)
{
	struct sim *s = r->sim;
	struct host *standby = standby_of(r, check_director(s)), *worker = &s->host[HOSTS - 1];

	while (worker->node->embedded && store_status(worker->node->store).stats.applied > 0 &&
	       worker > &s->host[r->schedulers])
		worker--; /* spare the witness */
	host_power(s, standby);
	host_power(s, worker);
	for (uint32_t i = 0; i < 2; i++)
		if (!begin(r, KEYS_ROTATE) ||
		    !await(r, is_complete, "a rotation does not wait for offline nodes"))
			return false;
	host_power(s, check_director(s));
	host_start(s, standby);
	host_start(s, worker);
	await(r, is_complete, "returning nodes catch up and form a quorum");
	start_all(r);
	return await(r, is_complete, "the old director rejoins");
}

/* The worker has the new keys only in memory, and loses them. */
static bool force_past_full_disk(struct run *r)
{
	struct host *worker = &r->sim->host[HOSTS - 1];

	disk_full(worker, true);
	r->force = true;
	if (!begin(r, KEYS_ROTATE) || !await(r, has_retired, "a forced rotation does not wait"))
		return false;
	r->force = false;
	host_kill(r->sim, worker);
	disk_full(worker, false);
	start_all(r);
	return await(r, is_complete, "a node that was passed over catches up");
}

/* The revoked node is absent, and must lose the cluster key although a member never confirms. */
static bool revoke_past_full_disk(struct run *r)
{
	struct host *worker = &r->sim->host[HOSTS - 1];

	disk_full(worker, true);
	if (!begin(r, KEYS_REVOKE) ||
	    !await(r, has_retired, "no member can keep a revoked node's key in use"))
		return false;
	disk_full(worker, false);
	return await(r, is_complete, "the member saves the new key");
}

/* One worker is cut off from the director, and has to learn of it from a standby. */
static bool revoke_worker(struct run *r)
{
	struct sim *s = r->sim;

	run_for(r, 5 * SECOND_US);
	if (!await(r, is_complete, "the cluster is stable"))
		return false;
	const uint32_t director = check_director(s)->index;

	r->victim = &s->host[HOSTS - 1];
	r->generation++;
	wire_cut(s, director, HOSTS - 1, true);
	request(r, KEYS_REVOKE, r->victim->identity.id);
	expect(r, holds_within(r, is_revoked_everywhere, 5 * SECOND_US),
	       "a revocation takes effect within 5 s");
	wire_cut(s, director, HOSTS - 1, false);
	return finish_with_fault(r) && await(r, victim_has_exited, "a revoked node exits") &&
	       expect(r, is_revoked_everywhere(r), "a revocation survives faults");
}

static bool jobs_succeed(struct run *r)
{
	struct sim *s = r->sim;
	char why[200] = "";

	r->has_load = false;
	for (uint64_t end_us = s->now_us + TIMEOUT_US;
	     sim_run(s, s->now_us + SECOND_US) && !check_settled(s, why);)
		if (s->now_us >= end_us)
			sim_break(s, "the cluster settles", "%s", why);
	for (uint32_t i = 0; i < load_offered(s) && !s->broken; i++) {
		struct job job = {0};
		struct id id = id_none;

		if (!load_job(s, i, &id) || !truth_job(s, id, &job) || job.state != JOB_DONE)
			sim_break(s, "every job succeeds", "job %s is %s: %s", id_text(id).s,
				  job_state_name(job.state), job.reason);
	}
	return !s->broken;
}

/* One worker stays off throughout, so its certificate is expired when it returns. */
static bool restart_at_other_dates(struct run *r)
{
	static const uint64_t days[] = {200, 2000, 201};
	struct sim *s = r->sim;
	struct host *absent = &s->host[r->schedulers];

	absent->away_until_us = UINT64_MAX;
	for (size_t i = 0; i < sizeof(days) / sizeof(*days) && !s->broken; i++) {
		power_off_all(r);
		for (struct host *h = s->host; h < s->host + HOSTS; h++)
			h->wall_offset_us = days[i] * DAY_US;
		start_all(r);
		await(r, is_renewed, "a cluster starts at any date and renews its certificates");
	}
	absent->away_until_us = 0;
	start_all(r);
	return await(r, is_renewed, "an expired certificate is renewed") &&
	       expect(r, is_revoked_everywhere(r), "a revocation survives restarts");
}

bool keys_run(uint64_t seed, const char *store, bool loud)
{
	struct run r = {.fault = seed % FAULT_COUNT,
			.fault_phase = seed / FAULT_COUNT % 3,
			.schedulers = 2 + (seed + seed / FAULT_COUNT) % 2,
			.has_load = true};
	struct sim *s = r.sim = sim_open(seed, HOSTS, r.schedulers);

	s->loud = loud;
	s->snapshot_every = 16u << 10;       /* so that returning schedulers need a snapshot */
	for (uint32_t i = 0; i < HOSTS; i++) /* the checks expect every job at every date */
		s->host[i].config.history_keep_s = 3000 * 86400;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	start_all(&r);
	load_begin(s, (struct load_wish){0});
	run_for(&r, 10 * SECOND_US);

	const bool passed = replace_keys(&r, KEYS_CONVERT) && replace_keys(&r, KEYS_ROTATE) &&
			    catch_up_without_director(&r) && force_past_full_disk(&r) &&
			    revoke_past_full_disk(&r) && revoke_worker(&r) && jobs_succeed(&r) &&
			    restart_at_other_dates(&r);
	if (passed)
		printf("seed %" PRIu64 ": %u key generations, %u jobs done\n", seed, r.generation,
		       load_accepted(s));
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
