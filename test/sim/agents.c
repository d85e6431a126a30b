/* Machines crash, stop, leave and are cut off, one after another. They return late or are replaced,
 * and nobody gives a command. Half of the promotions meet a further fault. Each replacement brings its
 * own history_jobs, and only an edit on a scheduler may change the cluster's. Every job has uploads,
 * and some have results, which must outlast the machines that stored them. */
#include "test/sim/agents.h"

#include <inttypes.h>
#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/store/embedded/internal.h"
#include "test/sim/always.h"
#include "test/sim/file_clients.h"
#include "test/sim/secure.h"
#include "test/sim/sim.h"

#define RULE            "agents restore their tolerance of any one failure"
#define POLICY_RULE     "only an edit on a scheduler changes the policy"
#define FILES_RULE      "replicated results outlast their machines"

#define SECOND_US       UINT64_C(1000000)
#define TICK_US         UINT64_C(20000)
#define JOB_INTERVAL_US UINT64_C(700000)
#define AFTER_CRASH_US  (60 * SECOND_US)
#define AFTER_STOP_US   (20 * SECOND_US)
#define SHUTDOWN_US     (90 * SECOND_US)
#define SETTLE_US       (4000 * SECOND_US) /* a stopped scheduler's jobs have an hour's lease */
#define MACHINES_MAX    16u
#define FIRST_HISTORY   50000u /* and one more for each later value; all keep every job */
#define EDIT_US         (30 * SECOND_US)
#define RESULTS_EVERY   8u               /* jobs */
#define COPY_US         (10 * SECOND_US) /* within which new results have left their worker */

enum fault { FAULT_CRASH, FAULT_CUT, FAULT_SIGNAL, FAULT_SHUTDOWN, FAULT_LEAVE, FAULT_COUNT };

struct fleet {
	struct sim *sim;
	struct host *machines[MACHINES_MAX];
	bool is_cut[MACHINES_MAX];
	uint32_t count;
	uint32_t next_host; /* the first that was never used */
	uint64_t next_job_us;
	uint64_t slowest_us[2]; /* after a crash, and after an orderly stop */
	uint32_t disturbed;     /* promotions */
	uint32_t history_jobs;  /* that the cluster must have */
	uint32_t founder_count;
	uint64_t *fault_us; /* by host: its latest fault */
	uint32_t kept_results;
	uint32_t last_history; /* the highest value that any machine was given */
};

void agents_choose_role(struct host *h)
{
	if (!h->agent.is_automatic && !h->agent.is_spare)
		return;
	const bool is_worker = files_have(h->files, WORKER_MARKER_FILE) && !h->is_promoted;

	if (h->agent.is_spare)
		h->agent.is_called_up = !is_worker;
	else
		h->config.role = is_worker ? ROLE_WORKER : ROLE_SCHEDULER;
	h->is_promoted = false;
}

bool agents_is_scheduler(const struct host *h)
{
	return (h->config.role & ROLE_SCHEDULER) || h->agent.is_called_up;
}

static bool may_schedule(const struct host *h)
{
	if (h->agent.is_automatic)
		return !h->agent.declines;
	return h->agent.is_spare || agents_is_scheduler(h);
}

static bool run_tick(struct fleet *fleet)
{
	struct sim *s = fleet->sim;

	if (s->now_us >= fleet->next_job_us) {
		fleet->next_job_us = s->now_us + JOB_INTERVAL_US;
		load_one(s, 0, rng_between(&s->rng, 1, 4000), 0, ON_LOST_RESTART);
		struct job_spec *spec = load_last_spec(s);

		const bool is_always = always_draw(s, spec);

		file_clients_add_uploads(s, spec);
		if (!is_always && load_offered(s) % RESULTS_EVERY == 0) {
			spec->exec_options.files.download = BYTES("f\n");
			spec->replicate = true;
		}
	}
	return sim_run(s, s->now_us + TICK_US);
}

static void run_for(struct fleet *fleet, uint64_t duration_us)
{
	const uint64_t end_us = fleet->sim->now_us + duration_us;

	while (fleet->sim->now_us < end_us && run_tick(fleet))
		continue;
}

static bool is_available(const struct fleet *fleet, uint32_t slot)
{
	const struct host *h = fleet->machines[slot];

	return (h->node || h->again) && !fleet->is_cut[slot];
}

static uint32_t count_eligible(const struct fleet *fleet)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < fleet->count; i++)
		count += is_available(fleet, i) && may_schedule(fleet->machines[i]);
	return count;
}

static uint32_t count_schedulers(const struct fleet *fleet)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < fleet->count; i++)
		count += is_available(fleet, i) && agents_is_scheduler(fleet->machines[i]);
	return count;
}

/* Whether, after the loss of any one machine, the rest have a quorum and a scheduler that votes. */
static bool is_tolerant(const struct fleet *fleet)
{
	const struct host *director = check_director(fleet->sim);
	uint32_t voters = 0, schedulers = 0;

	if (!director)
		return false;
	const struct raft *raft = &director->node->embedded->raft;

	for (uint32_t i = 0; i < fleet->count; i++) {
		const struct node *n = fleet->machines[i]->node;

		if (!n || fleet->is_cut[i] || n->lifecycle.state != LIFECYCLE_RUNNING ||
		    !voters_has_vote(&raft->voters, n->embedded->wal.voter))
			continue;
		voters++;
		schedulers += n->director != NULL;
	}
	return !voters_is_joint(&raft->voters) && raft->voters_index <= raft->commit_index &&
	       voters_voting_count(&raft->voters) == 3 && voters == 3 && schedulers >= 2;
}

static struct host *find_promoted(const struct fleet *fleet)
{
	for (uint32_t i = 0; i < fleet->count; i++) {
		const struct node *n = fleet->machines[i]->node;

		if (n && embedded_is_promoted(n->embedded))
			return fleet->machines[i];
	}
	return NULL;
}

/* The promoted machine or the director loses power at some step of the promotion, and reboots. */
static void disturb_promotion(struct fleet *fleet, struct host *promoted)
{
	struct sim *s = fleet->sim;

	run_for(fleet, rng_below(&s->rng, 1500000));
	struct host *victim = rng_below(&s->rng, 2) ? promoted : check_director(s);

	if (!victim)
		return;
	fleet->disturbed++;
	if (s->loud)
		printf("-- host %u reboots during a promotion\n", victim->index);
	host_power(s, victim);
	run_for(fleet, rng_below(&s->rng, 3 * SECOND_US));
	host_start(s, victim);
}

static void expect_healing(struct fleet *fleet, bool was_orderly)
{
	struct sim *s = fleet->sim;
	const uint64_t began_us = s->now_us;
	bool may_disturb = rng_below(&s->rng, 2);

	while (!(is_tolerant(fleet) && count_schedulers(fleet) >= 3) && run_tick(fleet)) {
		if (may_disturb && find_promoted(fleet)) {
			disturb_promotion(fleet, find_promoted(fleet));
			may_disturb = was_orderly = false;
		}
		if (s->now_us - began_us > (was_orderly ? AFTER_STOP_US : AFTER_CRASH_US))
			sim_break(s, RULE, "not after %" PRIu64 " s, with %u schedulers",
				  (s->now_us - began_us) / SECOND_US, count_schedulers(fleet));
	}
	fleet->slowest_us[was_orderly] =
		max_u64(fleet->slowest_us[was_orderly], s->now_us - began_us);
}

static void set_cut(struct fleet *fleet, uint32_t slot, bool is_cut)
{
	const uint32_t index = fleet->machines[slot]->index;

	fleet->is_cut[slot] = is_cut;
	for (uint32_t other = 1; other <= fleet->sim->hosts; other++) {
		if (other == index)
			continue;
		wire_cut(fleet->sim, index, other, is_cut);
		wire_cut(fleet->sim, other, index, is_cut);
	}
	for (uint32_t i = 0; !is_cut && i < fleet->count; i++) {
		if (!fleet->is_cut[i])
			continue;
		wire_cut(fleet->sim, index, fleet->machines[i]->index, true);
		wire_cut(fleet->sim, fleet->machines[i]->index, index, true);
	}
}

static void stop_machine(struct fleet *fleet, struct host *h, enum fault fault)
{
	struct sim *s = fleet->sim;
	const uint64_t deadline_us = s->now_us + SHUTDOWN_US;

	/* A command is repeated if it meets a restart in another role. */
	while ((h->node || h->again) && s->now_us < deadline_us && !s->broken) {
		const bool is_running = h->node && h->node->lifecycle.state == LIFECYCLE_RUNNING;

		if (is_running && fault == FAULT_SIGNAL)
			host_signal(s, h, SIGNAL_STOP);
		else if (is_running && fault == FAULT_SHUTDOWN)
			duty_stop(s, h, 0);
		else if (is_running)
			leave(s, h);
		run_for(fleet, 5 * TICK_US);
	}
	if (h->node)
		sim_break(s, "a shutdown ends", "host %u is still running", h->index);
}

/* Mostly a scheduler. */
static uint32_t choose_victim(struct fleet *fleet)
{
	for (;;) {
		const uint32_t slot = (uint32_t)rng_below(&fleet->sim->rng, fleet->count);
		const struct host *h = fleet->machines[slot];

		if (is_available(fleet, slot) && h->node &&
		    (h->node->director || rng_below(&fleet->sim->rng, 4) == 0))
			return slot;
	}
}

static void inject_fault(struct fleet *fleet)
{
	struct sim *s = fleet->sim;
	const uint32_t slot = choose_victim(fleet);
	const enum fault fault = (enum fault)rng_below(&s->rng, FAULT_COUNT);

	if (s->loud)
		printf("-- fault %d on host %u\n", (int)fault, fleet->machines[slot]->index);
	fleet->fault_us[fleet->machines[slot] - s->host] = s->now_us;
	if (fault == FAULT_CRASH)
		host_power(s, fleet->machines[slot]);
	else if (fault == FAULT_CUT)
		set_cut(fleet, slot, true);
	else
		stop_machine(fleet, fleet->machines[slot], fault);
	expect_healing(fleet, fault >= FAULT_SIGNAL);
}

static void set_history(struct host *h, uint32_t history_jobs)
{
	h->config.history_jobs = history_jobs;
	h->config.origin[SETTING_history_jobs] = ORIGIN_FLAG;
}

static bool all_have_policy(const struct fleet *fleet)
{
	for (uint32_t i = 0; i < fleet->count; i++) {
		const struct node *n = fleet->machines[i]->node;

		if (n && !fleet->is_cut[i] &&
		    (n->policy.cluster.history_jobs != fleet->history_jobs ||
		     !policy_is_empty(&n->policy.edits) || n->policy.is_saving))
			return false;
	}
	return true;
}

static void await_policy(struct fleet *fleet)
{
	struct sim *s = fleet->sim;
	const uint64_t deadline_us = s->now_us + EDIT_US;

	while (!all_have_policy(fleet) && run_tick(fleet))
		if (s->now_us > deadline_us)
			sim_break(s, POLICY_RULE, "some node lacks history_jobs = %u",
				  fleet->history_jobs);
}

static void edit_policy(struct fleet *fleet)
{
	struct host *h = fleet->machines[choose_victim(fleet)];

	if (h->node->lifecycle.state != LIFECYCLE_RUNNING)
		return;
	/* A spare scheduler may become a worker before it has passed the edit on. */
	if (h->node->director &&
	    !voters_has_vote(&h->node->embedded->raft.voters, h->node->embedded->wal.voter))
		return;
	set_history(h, ++fleet->last_history);
	if (h->node->director)
		fleet->history_jobs = fleet->last_history;
	host_signal(fleet->sim, h, SIGNAL_RELOAD);
	await_policy(fleet);
}

static void add_machine(struct fleet *fleet, uint32_t slot, struct agent_role role)
{
	struct host *h = fleet->machines[slot] = &fleet->sim->host[fleet->next_host++];

	h->agent = role;
	set_history(h, fleet->next_host > fleet->founder_count ? ++fleet->last_history
							       : FIRST_HISTORY);
	h->config.in_process_worker = IN_PROCESS_YES;
	h->config.on_stop = ON_STOP_HAND_OVER;
	host_start(fleet->sim, h);
}

/* As `witan join` does. Without a scheduler's invite, the machine is a worker. */
static void install_machine(struct fleet *fleet, uint32_t slot, bool is_trusted)
{
	struct host *h = &fleet->sim->host[fleet->next_host];
	const bool is_spare = is_trusted && count_schedulers(fleet) >= 3;

	h->config.role = is_trusted && !is_spare ? ROLE_SCHEDULER : ROLE_WORKER;
	if (is_spare)
		files_put(h->files, WORKER_MARKER_FILE, BYTES(""));
	add_machine(fleet, slot, (struct agent_role){.is_spare = is_spare});
}

static void restore_machine(struct fleet *fleet, uint32_t slot)
{
	struct sim *s = fleet->sim;
	struct host *h = fleet->machines[slot];

	if (fleet->is_cut[slot]) {
		set_cut(fleet, slot, false);
	} else if (h->away_until_us != UINT64_MAX && rng_below(&s->rng, 3) > 0) {
		host_start(s, h);
	} else {
		h->away_until_us = UINT64_MAX;
		host_power(s, h);
		if (s->secure)
			install_machine(fleet, slot, may_schedule(h));
		else
			add_machine(fleet, slot,
				    (struct agent_role){.is_automatic = true,
							.declines = h->agent.declines});
	}
}

/* Machines return in groups, so that schedulers become surplus. */
static void restore_machines(struct fleet *fleet, bool all)
{
	for (uint32_t i = 0; i < fleet->count; i++)
		if (!is_available(fleet, i) && (all || rng_below(&fleet->sim->rng, 2)))
			restore_machine(fleet, i);
	run_for(fleet, rng_between(&fleet->sim->rng, 3, 15) * SECOND_US);
	expect_healing(fleet, false);
}

/* Results may be lost only with a worker that failed for good just after it had written them. */
static bool was_lost_with_worker(const struct fleet *fleet, const struct job *job)
{
	const struct sim *s = fleet->sim;

	for (uint32_t i = 0; i < fleet->next_host; i++) {
		const struct host *h = &s->host[i];

		if (id_equal(h->identity.id, job->worker) && h->away_until_us == UINT64_MAX)
			return job_ended_us(job) + COPY_US >
			       host_wall_us(s, h) - (s->now_us - fleet->fault_us[i]);
	}
	return false;
}

static void check_results(struct fleet *fleet, const struct job *job)
{
	struct sim *s = fleet->sim;
	const struct attempt attempt = {.job = job->id, .number = job->attempt};
	struct result_copy copy;
	uint32_t holders = 0;

	if (result_copy_find(store_map(check_director(s)->node->store), attempt, &copy) &&
	    copy_state_is_stored(copy.state))
		for (uint32_t i = 0; i < fleet->count; i++)
			holders +=
				files_have(fleet->machines[i]->files, blob_id_path(&copy.blob).s);
	if (holders >= 2)
		fleet->kept_results++;
	else if (holders == 1 || !was_lost_with_worker(fleet, job))
		sim_break(s, FILES_RULE, "job %s has %u copies", id_text(job->id).s, holders);
}

static void check_end(struct fleet *fleet)
{
	struct sim *s = fleet->sim;
	const uint64_t deadline_us = s->now_us + SETTLE_US;
	char why[200] = "";

	while (sim_run(s, s->now_us + SECOND_US) && !check_settled(s, why))
		if (s->now_us >= deadline_us)
			sim_break(s, "the cluster settles", "%s", why);
	if (!s->secure && count_schedulers(fleet) > 4) /* installed schedulers keep their role */
		sim_break(s, RULE, "%u schedulers remain", count_schedulers(fleet));
	for (uint32_t i = 0; i < fleet->count && !s->broken; i++) {
		const struct host *h = fleet->machines[i];

		if (s->secure && !may_schedule(h) && credentials_has_ca_secret(h->credentials))
			sim_break(s, RULE, "worker %u has a scheduler's keys", h->index);
		if (h->agent.declines &&
		    (h->node->director || raft_is_voter(&h->node->embedded->raft)))
			sim_break(s, RULE, "host %u has declined, but schedules or votes",
				  h->index);
	}
	for (uint32_t i = 0; i < load_offered(s) && !s->broken; i++) {
		struct job job = {0};
		struct id id;

		if (!load_job(s, i, &id) || !truth_job(s, id, &job) ||
		    job.state != (job.spec.always ? JOB_CANCELLED : JOB_DONE))
			sim_break(s, "every job succeeds", "job %s is %s: %s", id_text(id).s,
				  job_state_name(job.state), job.reason);
		else if (job.spec.replicate)
			check_results(fleet, &job);
	}
}

static void found_agents(struct fleet *fleet, uint32_t machines)
{
	sim_found(fleet->sim, 0);
	for (; fleet->count < machines; fleet->count++)
		add_machine(fleet, fleet->count,
			    (struct agent_role){.is_automatic = true,
						.declines = fleet->count == 0 &&
							    fleet->sim->seed % 2 == 0,
						.expected_machines = machines});
}

/* The first five may schedule. */
static void found_installed(struct fleet *fleet, uint32_t machines)
{
	secure_open(fleet->sim);
	for (; fleet->count < machines; fleet->count++)
		install_machine(fleet, fleet->count, fleet->count < 5);
}

bool agents_run(uint64_t seed, uint32_t machines, uint32_t faults, bool secure, bool always,
		bool loud)
{
	struct sim *s = sim_open(seed, machines + faults, 0);
	struct fleet fleet = {.sim = s,
			      .founder_count = machines,
			      .history_jobs = FIRST_HISTORY,
			      .last_history = FIRST_HISTORY};

	must(machines >= 5 && machines <= MACHINES_MAX);
	fleet.fault_us = calloc(s->hosts, sizeof(*fleet.fault_us));
	must(fleet.fault_us);
	file_clients_open(s);
	if (always)
		always_open(s);
	s->loud = loud;
	s->snapshot_every = 256u << 10; /* so that new schedulers catch up from a snapshot */
	if (secure)
		found_installed(&fleet, machines);
	else
		found_agents(&fleet, machines);
	load_begin(s, (struct load_wish){0});
	run_for(&fleet, 20 * SECOND_US);
	expect_healing(&fleet, false);
	for (uint32_t i = 0; i < faults && !s->broken; i++) {
		while (count_eligible(&fleet) < 4 && !s->broken)
			restore_machines(&fleet, false);
		if (!s->broken)
			inject_fault(&fleet);
		await_policy(&fleet);
		if (!s->broken && i % 2 == 0)
			edit_policy(&fleet);
		run_for(&fleet, rng_below(&s->rng, 5 * SECOND_US));
	}
	restore_machines(&fleet, true);
	run_for(&fleet, 30 * SECOND_US);
	await_policy(&fleet);
	check_end(&fleet);
	const bool passed = !s->broken;

	if (passed)
		printf("seed %" PRIu64
		       ": %u faults, %u more during promotions, %u jobs done, %u results kept\n"
		       "figure agents.heal.crash.max %.1f s\nfigure agents.heal.stop.max %.1f s\n",
		       seed, faults, fleet.disturbed, load_accepted(s), fleet.kept_results,
		       (double)fleet.slowest_us[false] / 1e6, (double)fleet.slowest_us[true] / 1e6);
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	free(fleet.fault_us);
	file_clients_close(s);
	sim_close(s);
	return passed;
}
