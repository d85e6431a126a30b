/* Draws the options of a seed, runs its cluster, and reports what was exercised. */
#include "test/sim/mix.h"

#include <inttypes.h>
#include <signal.h>
#include <unistd.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/job/records/state_key.h"
#include "test/sim/database.h"
#include "test/sim/file_checks.h"
#include "test/sim/file_clients.h"
#include "test/sim/owners.h"
#include "test/sim/reservations.h"
#include "test/sim/scramble.h"
#include "test/sim/secure.h"

#define SECOND_US UINT64_C(1000000)
#define HOUR_US   (3600 * SECOND_US)
#define SALT      UINT64_C(0x6d6978)
#define MEMBERS   2u
#define OWNERS    3u
/* As in other seeded runs: for the last fault to end, and then for the cluster to recover. */
#define LAST_FAULT_US (13 * SECOND_US)
#define SETTLE_S      900u
/* An agent that starts with a wrong clock deletes by it, so two clocks must differ by less than
 * the day for which idempotency keys are kept. */
#define CLOCK_STEP_MAX_US (10 * HOUR_US)
#define MEMBER_INVARIANT  "16: a member-only node does no work"

static const struct {
	const char *name, *unit;
} options[MIX_OPTION_COUNT] = {
	[MIX_GANGS] = {"gangs", "tasks started"},
	[MIX_CONSTRAINTS] = {"constraints", "processes started with one"},
	[MIX_LIMITS] = {"limits", "admissions and starts that reached one"},
	[MIX_FAIR_SHARE] = {"fair-share", "starts while another owner waited"},
	[MIX_UPLOADS] = {"uploads", "processes started with one"},
	[MIX_RESULTS] = {"results", "copies recorded"},
	[MIX_INPUTS] = {"inputs", "processes started with results of other jobs"},
	[MIX_CHECKPOINTS] = {"checkpoints", "processes started from one"},
	[MIX_SECURE] = {"secure", "processes started"},
	[MIX_MEMBERS] = {"members", "boots of member-only nodes"},
	[MIX_ETCD] = {"etcd", "processes started"},
	[MIX_DYNAMODB] = {"dynamodb", "processes started"},
	[MIX_CLOCK_STEPS] = {"clock-steps", "faults"},
	[MIX_KILLS] = {"kills", "faults"},
	[MIX_POWER] = {"power", "faults"},
	[MIX_PAUSES] = {"pauses", "faults"},
	[MIX_CUTS] = {"cuts", "faults"},
	[MIX_DELAYS] = {"delays", "faults"},
	[MIX_FULL_DISKS] = {"full-disks", "faults"},
	[MIX_STOPS] = {"stops", "faults"},
	[MIX_RACES] = {"races", "faults"},
	[MIX_WORKER_ADMIN] = {"worker-admin", "requests"},
	[MIX_SCHEDULER_CHANGES] = {"scheduler-changes", "faults"},
	[MIX_DATABASE_FAULTS] = {"database-faults", "faults"},
};

struct mix {
	struct rng rng;
	bool drawn[MIX_OPTION_COUNT];
	uint64_t uses[MIX_OPTION_COUNT];
	uint64_t combined_starts;      /* of jobs with several features */
	uint64_t member_life[MEMBERS]; /* the last that was counted */
	uint64_t history;
	uint32_t outcomes;
};

struct coverage {
	struct {
		uint64_t seeds_drawn, seeds_used, uses;
	} options[MIX_OPTION_COUNT];
	uint64_t combined_starts;
};

/* The current seed and its options, ready for a signal handler. */
static char description[400];

/* --- Options --- */

static struct mix draw_options(uint64_t seed)
{
	struct mix mix = {0};

	rng_init(&mix.rng, seed ^ SALT);
	for (enum mix_option option = 0; option < MIX_OPTION_COUNT; option++)
		mix.drawn[option] = rng_below(&mix.rng, 2);
	const uint64_t store = rng_below(&mix.rng, 4);

	mix.drawn[MIX_ETCD] = store == 0;
	mix.drawn[MIX_DYNAMODB] = store == 1;
	if (!mix.drawn[MIX_ETCD] && !mix.drawn[MIX_DYNAMODB])
		mix.drawn[MIX_DATABASE_FAULTS] = false;
	if (mix.drawn[MIX_INPUTS])
		mix.drawn[MIX_RESULTS] = true;
	return mix;
}

static void describe(const struct mix *mix, uint64_t seed)
{
	FILE *text = fmemopen(description, sizeof(description), "w");

	must(text);
	fprintf(text, "seed %" PRIu64 " drew:", seed);
	for (enum mix_option option = 0; option < MIX_OPTION_COUNT; option++)
		if (mix->drawn[option])
			fprintf(text, " %s", options[option].name);
	fprintf(text, "\n");
	fclose(text);
}

static void print_on_abort(int number)
{
	(void)number;
	(void)!write(STDOUT_FILENO, description, strlen(description));
}

bool mix_has(const struct sim *s, enum mix_option option)
{
	return s->mix && s->mix->drawn[option];
}

bool mix_omits(const struct sim *s, enum mix_option option)
{
	return s->mix && !s->mix->drawn[option];
}

void mix_count(struct sim *s, enum mix_option option)
{
	if (mix_has(s, option))
		s->mix->uses[option]++;
}

/* --- Observers --- */

static void observe_member(struct sim *s, const struct host *h)
{
	uint64_t *counted_life = &s->mix->member_life[s->hosts - h->index];
	const struct host *director = check_director(s);
	const struct state_key key = state_key_worker(h->identity.id);
	struct bytes record;

	if (h->ready && *counted_life != h->life) {
		*counted_life = h->life;
		mix_count(s, MIX_MEMBERS);
	}
	if (h->node->embedded || h->node->external)
		sim_break(s, MEMBER_INVARIANT, "host %u has a store", h->index);
	if (director &&
	    kv_get(store_map(director->node->store), state_key_bytes(&key), &record) == OK)
		sim_break(s, MEMBER_INVARIANT, "host %u is registered as a worker", h->index);
}

void mix_observe_step(struct sim *s, struct host *h)
{
	if (!s->mix)
		return;
	file_checks_observe_step(s, h);
	if (h->config.role == ROLE_MEMBER)
		observe_member(s, h);
}

void mix_observe_start(struct sim *s, const struct host *h, const struct job *job)
{
	if (!s->mix)
		return;
	const struct job_files *files = &job->spec.exec_options.files;
	const bool is_gang = job_spec_is_gang(&job->spec);
	const bool has_upload = files->upload.size > 0 || files->input.size > 0;
	const bool has_inputs = files->inputs.bundle.size > 0;
	const bool has_checkpoint = job->checkpoint.blob.size > 0;

	if (h->config.role == ROLE_MEMBER)
		sim_break(s, MEMBER_INVARIANT, "host %u runs job %s", h->index, id_text(job->id).s);
	s->mix->uses[MIX_GANGS] += is_gang;
	s->mix->uses[MIX_CONSTRAINTS] += job->spec.constraints.len > 1;
	s->mix->uses[MIX_UPLOADS] += has_upload;
	s->mix->uses[MIX_INPUTS] += has_inputs;
	s->mix->uses[MIX_CHECKPOINTS] += has_checkpoint;
	s->mix->uses[MIX_SECURE] += h->credentials != NULL;
	mix_count(s, MIX_ETCD);
	mix_count(s, MIX_DYNAMODB);
	if (is_gang + has_upload + has_inputs + has_checkpoint + job->spec.replicate > 1)
		s->mix->combined_starts++;
}

/* --- One seed --- */

static struct sim *open_cluster(const struct mix_arguments *arguments, uint64_t seed,
				struct mix *mix)
{
	const uint32_t members = mix->drawn[MIX_MEMBERS] ? MEMBERS : 0;
	struct sim *s = sim_open(seed, arguments->hosts + members, arguments->schedulers);

	s->mix = mix;
	s->loud = arguments->loud;
	if (mix_has(s, MIX_SECURE))
		secure_open(s);
	if (mix_has(s, MIX_ETCD))
		(void)sim_database_open(s, "etcd");
	if (mix_has(s, MIX_DYNAMODB))
		(void)sim_database_open(s, "dynamodb");
	if (mix_has(s, MIX_LIMITS) || mix_has(s, MIX_FAIR_SHARE))
		owners_open(s, OWNERS, NULL);
	if (rng_below(&mix->rng, 4) != 0)
		reservations_vary(s);
	chaos_vary(s);
	s->wall_jumps = mix_has(s, MIX_CLOCK_STEPS);
	s->wish.own_keys = s->wall_jumps;
	s->wish.gangs = mix_has(s, MIX_GANGS);
	s->wish.picky = mix_has(s, MIX_CONSTRAINTS);
	s->wish.until_us = s->now_us + arguments->seconds * SECOND_US;
	for (uint32_t i = 0; i < s->hosts; i++) {
		load_label(&s->host[i]);
		if (i >= arguments->hosts)
			s->host[i].config.role = ROLE_MEMBER;
	}
	file_clients_open(s);
	file_checks_open(s);
	return s;
}

static void set_all_clocks(struct sim *s, uint64_t offset_us)
{
	for (uint32_t i = 0; i < s->hosts; i++)
		s->host[i].wall_offset_us = offset_us;
}

static void step_or_correct_clocks(struct sim *s)
{
	struct rng *rng = &s->mix->rng;
	const uint64_t size_us = rng_between(rng, SECOND_US, CLOCK_STEP_MAX_US);
	const uint64_t offset_us = rng_below(rng, 2) ? size_us : 0 - size_us;
	const uint64_t choice = rng_below(rng, 4);
	struct host *director = check_director(s);

	if (choice == 0) {
		set_all_clocks(s, 0);
		return;
	}
	mix_count(s, MIX_CLOCK_STEPS);
	if (choice == 1)
		set_all_clocks(s, offset_us);
	else if (choice == 2 && director)
		director->wall_offset_us = offset_us;
	else
		s->host[rng_below(rng, s->hosts)].wall_offset_us = offset_us;
}

static void run_with_faults(struct sim *s)
{
	const uint64_t end_us = s->wish.until_us;

	if (mix_has(s, MIX_SCHEDULER_CHANGES))
		change_begin(s, end_us);
	for (uint32_t i = 1; i <= s->hosts; i++)
		sim_later(s, rng_below(&s->rng, SECOND_US / 2),
			  (struct happening){.kind = HAPPEN_START, .host = i});
	load_begin(s, s->wish);
	chaos_begin(s, end_us);
	while (mix_has(s, MIX_CLOCK_STEPS)) {
		const uint64_t step_us =
			s->now_us + rng_between(&s->mix->rng, SECOND_US, 30 * SECOND_US);

		if (step_us >= end_us || !owners_run(s, step_us))
			break;
		step_or_correct_clocks(s);
	}
	(void)owners_run(s, end_us + LAST_FAULT_US);
	chaos_heal(s);
	set_all_clocks(s, 0);
	s->faults_ended = true;
}

static bool settle(struct sim *s, char why[200])
{
	for (uint32_t second = 0; second < SETTLE_S; second++) {
		if (!sim_run(s, s->now_us + SECOND_US))
			return false;
		if (check_settled(s, why) && file_checks_are_settled(s, why))
			return !s->broken;
		owners_relax(s);
		change_confirm_loss(s);
		file_clients_resolve_waits(s);
		chaos_raise(s);
	}
	return false;
}

static bool new_job_has_right_times(struct sim *s, char why[200])
{
	const uint64_t earliest_us = WALL_BASE_US + s->now_us;
	struct job job;
	struct id id;

	load_one(s, 0, 1, 0, ON_LOST_RESTART);
	if (!settle(s, why))
		return false;
	const bool exists = load_job(s, load_offered(s) - 1, &id) && truth_job(s, id, &job);

	must(exists);
	if (job.submitted_us < earliest_us ||
	    job.ended_us > WALL_BASE_US + s->now_us + 2 * SECOND_US)
		sim_break(s, "new records get the right time", "job %s lasted from %s to %s",
			  id_text(id).s, text_time(job.submitted_us).s, text_time(job.ended_us).s);
	return !s->broken;
}

static bool run_seed(const struct mix_arguments *arguments, uint64_t seed, struct mix *mix)
{
	char why[200] = "";

	*mix = draw_options(seed);
	describe(mix, seed);
	struct sim *s = open_cluster(arguments, seed, mix);

	run_with_faults(s);
	bool passed = settle(s, why) && crier_is_heard(s, why);

	if (passed && mix_has(s, MIX_CLOCK_STEPS))
		passed = new_job_has_right_times(s, why);
	if (s->broken)
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	else if (!passed)
		printf("seed %" PRIu64 ": did not settle: %s\n", seed, why);
	mix->history = s->hash;
	mix->outcomes = s->outcomes;
	file_checks_close(s);
	file_clients_close(s);
	sim_close(s);
	return passed;
}

static bool repeats_with_real_ciphers(struct mix_arguments arguments, uint64_t seed,
				      uint64_t history)
{
	struct mix again;

	arguments.loud = false;
	cipher_is_real(true);
	const bool passed = run_seed(&arguments, seed, &again);

	cipher_is_real(false);
	if (again.history == history)
		return passed;
	printf("seed %" PRIu64 ": two histories: %016" PRIx64 " and %016" PRIx64 "\n", seed,
	       history, again.history);
	return false;
}

static bool repeats_with_scrambled_reasons(const struct mix_arguments *arguments, uint64_t seed,
					   uint32_t outcomes)
{
	struct mix again;

	scramble_reasons(true);
	const bool passed = run_seed(arguments, seed, &again);

	scramble_reasons(false);
	if (again.outcomes == outcomes)
		return passed;
	printf("seed %" PRIu64 ": jobs end differently if their reasons are scrambled\n", seed);
	return false;
}

/* --- Many seeds --- */

static void add_coverage(struct coverage *coverage, const struct mix *mix)
{
	for (enum mix_option option = 0; option < MIX_OPTION_COUNT; option++) {
		coverage->options[option].seeds_drawn += mix->drawn[option];
		coverage->options[option].seeds_used += mix->uses[option] > 0;
		coverage->options[option].uses += mix->uses[option];
	}
	coverage->combined_starts += mix->combined_starts;
}

static void print_coverage(const struct coverage *coverage)
{
	printf("%-18s %8s %8s %8s\n", "OPTION", "DRAWN BY", "USED BY", "USES");
	for (enum mix_option option = 0; option < MIX_OPTION_COUNT; option++)
		printf("%-18s %8" PRIu64 " %8" PRIu64 " %8" PRIu64 " %s\n", options[option].name,
		       coverage->options[option].seeds_drawn, coverage->options[option].seeds_used,
		       coverage->options[option].uses, options[option].unit);
	printf("%" PRIu64
	       " processes combined several of gangs, uploads, results, inputs and checkpoints\n",
	       coverage->combined_starts);
}

bool mix_run(const struct mix_arguments *arguments)
{
	struct coverage coverage = {0};
	uint64_t failed = 0;

	sigaction(SIGABRT, &(struct sigaction){.sa_handler = print_on_abort}, NULL);
	for (uint64_t i = 0; i < arguments->seed_count; i++) {
		const uint64_t seed = arguments->first_seed + i;
		struct mix mix;
		bool passed = run_seed(arguments, seed, &mix);

		if (passed && (i == 0 || arguments->twice))
			passed = repeats_with_real_ciphers(*arguments, seed, mix.history);
		if (passed && arguments->scramble)
			passed = repeats_with_scrambled_reasons(arguments, seed, mix.outcomes);
		if (!passed || arguments->seed_count == 1)
			fputs(description, stdout);
		failed += !passed;
		add_coverage(&coverage, &mix);
	}
	if (arguments->seed_count > 1)
		print_coverage(&coverage);
	printf("sim: %" PRIu64 " passed, %" PRIu64 " failed\n", arguments->seed_count - failed,
	       failed);
	return failed == 0;
}
