/* Tracks what the committed state gives each owner, and changes their limits. */
#include "test/sim/owners.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "test/sim/mix.h"
#include "test/sim/reservations.h"

#define GIB         (UINT64_C(1) << 30)
#define HOUR_MS     UINT64_C(3600000)
#define DEFAULT_UID 1000u /* of wire_local() */
#define INVARIANT   "12: no admission or start exceeds its owner's limits"

struct tracked_job {
	struct id id, worker;
	uint32_t owner;
	bool has_started;
	struct holdings held;
	bool is_always;
};

struct owners {
	uint32_t count;
	start_observer *observer;
	struct rng rng;
	struct owner_limits limits[OWNERS_MAX + 1];
	struct holdings held[OWNERS_MAX];
	struct tracked_job *jobs; /* those that have ended stay, since they can be retried */
	uint32_t job_count, job_capacity;
	uint32_t *chosen; /* the owner of each of the load's first users */
	uint32_t chosen_count, chosen_capacity;
};

void owners_open(struct sim *s, uint32_t count, start_observer *observer)
{
	s->owners = calloc(1, sizeof(*s->owners));
	must(s->owners && count <= OWNERS_MAX);
	s->owners->count = count;
	s->owners->observer = observer;
	rng_init(&s->owners->rng, s->seed + 3);
	for (uint32_t i = 0; i <= OWNERS_MAX; i++)
		s->owners->limits[i] = owner_limits_empty();
	if (!s->secure)
		s->local_uid = DEFAULT_UID;
}

void owners_close(struct sim *s)
{
	if (s->owners) {
		free(s->owners->jobs);
		free(s->owners->chosen);
	}
	free(s->owners);
}

/* --- Clients --- */

void owners_choose(struct sim *s, uint32_t owner)
{
	struct owners *all = s->owners;

	must(all->chosen_count + 1 == load_offered(s));
	GROW(all->chosen, all->chosen_capacity, all->chosen_count + 1, 64);
	all->chosen[all->chosen_count++] = owner;
}

uint32_t owners_uid(const struct sim *s, uint32_t client)
{
	const struct owners *all = s->owners;

	if (!all)
		return s->secure ? s->local_uid : DEFAULT_UID;
	return OWNER_FIRST_UID +
	       (client < all->chosen_count ? all->chosen[client] : client % all->count);
}

uint64_t owners_connect(struct sim *s, struct host *h, uint32_t client)
{
	const uint32_t uid = s->local_uid;

	s->local_uid = owners_uid(s, client);
	const uint64_t stream = wire_local(s, h);
	s->local_uid = uid;
	return stream;
}

void owners_set_limits(struct sim *s, uint32_t owner, const struct owner_limits *limits)
{
	struct limit_set_request request = {
		.owner = LIMITS_DEFAULT_OWNER, .replace = true, .change = *limits};
	const uint32_t uid = s->local_uid;
	struct buffer arguments;

	if (owner != OWNER_DEFAULT)
		snprintf(request.owner, sizeof(request.owner), "%u", OWNER_FIRST_UID + owner);
	buffer_init(&arguments, FRAME_MAX);
	enum err err = limit_set_request_encode(&request, &arguments);
	must(err == OK);
	s->local_uid = 0;
	person_asks(s, &s->host[rng_below(&s->owners->rng, s->hosts)], RPC_LIMIT_SET, &arguments);
	s->local_uid = uid;
	buffer_fini(&arguments);
}

static uint64_t draw_value(struct rng *rng, uint64_t step, uint32_t steps)
{
	const uint64_t choice = rng_below(rng, 8);

	return choice < 3    ? LIMIT_UNSET
	       : choice == 3 ? LIMIT_UNLIMITED
			     : step * rng_below(rng, steps);
}

static void change_limits(struct sim *s)
{
	struct rng *rng = &s->owners->rng;
	const uint32_t owner =
		rng_below(rng, 3) ? (uint32_t)rng_below(rng, s->owners->count) : OWNER_DEFAULT;
	struct owner_limits limits = owner_limits_empty();

	limits.values[LIMIT_RUNNING] = draw_value(rng, 1, 6);
	limits.values[LIMIT_QUEUED] = draw_value(rng, 1, 12);
	limits.values[LIMIT_CPU] = draw_value(rng, 100, 8);
	limits.values[LIMIT_MEMORY] = draw_value(rng, 2 * GIB, 8);
	limits.values[LIMIT_PRIORITY] = draw_value(rng, 1, 6);
	if (rng_below(rng, 2))
		limits.values[LIMIT_MAX_TIMEOUT] = HOUR_MS * rng_between(rng, 1, 3);
	if (rng_below(rng, 2))
		owner_limits_set_resource(&limits, RESOURCE_GPU, rng_below(rng, 4));
	if (s->mix)
		limits.values[LIMIT_STORED_FILES] = draw_value(rng, 16384, 8);
	if (mix_omits(s, MIX_LIMITS))
		limits = owner_limits_empty();
	limits.values[LIMIT_WEIGHT] = rng_between(rng, 1, 3);
	if (owner == OWNER_DEFAULT && !mix_omits(s, MIX_FAIR_SHARE)) {
		limits.values[LIMIT_FAIR_SHARE] = rng_below(rng, 4) != 0;
		limits.values[LIMIT_HALF_LIFE] = 1000 * rng_between(rng, 1, 100);
	}
	owners_set_limits(s, owner, &limits);
}

bool owners_run(struct sim *s, uint64_t until_us)
{
	/* Some changes follow each other within one commit. */
	while (s->owners && s->now_us + 4000000 < until_us) {
		struct rng *rng = &s->owners->rng;

		if (!sim_run(s,
			     s->now_us + rng_between(rng, 1, rng_below(rng, 4) ? 4000000 : 2000)))
			return false;
		change_limits(s);
	}
	return sim_run(s, until_us);
}

/* The defaults still bind, so a job that is not woken when it fits keeps the run from settling. */
void owners_relax(struct sim *s)
{
	const struct owner_limits none = owner_limits_empty();
	struct owner_limits defaults = none;

	if (!s->owners)
		return;
	defaults.values[LIMIT_RUNNING] = 8;
	/* The largest job must fit: a multi-node one has two whole workers. */
	defaults.values[LIMIT_CPU] = s->wish.gangs ? 1200 : 600;
	defaults.values[LIMIT_MEMORY] = (s->wish.gangs ? 16 : 12) * GIB;
	owner_limits_set_resource(&defaults, RESOURCE_GPU,
				  s->wish.gangs ? 2 * HOST_GPU_COUNT : HOST_GPU_COUNT);
	if (mix_omits(s, MIX_LIMITS))
		defaults = none;
	if (mix_has(s, MIX_FAIR_SHARE))
		defaults.values[LIMIT_FAIR_SHARE] = 1;
	if (!owner_limits_equal(&s->owners->limits[OWNER_DEFAULT], &defaults))
		owners_set_limits(s, OWNER_DEFAULT, &defaults);
	for (uint32_t i = 0; i < s->owners->count; i++)
		if (!owner_limits_is_empty(&s->owners->limits[i]))
			owners_set_limits(s, i, &none);
}

/* --- The check --- */

static void add(struct holdings *sum, const struct holdings *part, int sign)
{
	sum->running += (uint64_t)sign * part->running;
	sum->cpu_percent += (uint64_t)sign * part->cpu_percent;
	sum->memory += (uint64_t)sign * part->memory;
	sum->gpus += (uint64_t)sign * part->gpus;
	sum->waiting += (uint32_t)sign * part->waiting;
}

struct holdings owners_holdings(const struct sim *s, uint32_t owner)
{
	return s->owners->held[owner];
}

struct holdings owners_worker_holdings(const struct sim *s, struct id worker)
{
	struct holdings sum = {0};

	for (uint32_t i = 0; i < s->owners->job_count; i++)
		if (s->owners->jobs[i].held.running && id_equal(s->owners->jobs[i].worker, worker))
			add(&sum, &s->owners->jobs[i].held, 1);
	return sum;
}

/* LIMIT_KIND_COUNT stands for GPUs, the only resource here. Special values exceed any amount. */
static uint64_t limit_of(const struct owners *all, uint32_t owner, enum limit_kind kind)
{
	const struct owner_limits *own = &all->limits[owner];
	const struct owner_limits *defaults = &all->limits[OWNER_DEFAULT];

	if (kind < LIMIT_KIND_COUNT)
		return (own->values[kind] == LIMIT_UNSET ? defaults : own)->values[kind];
	own = own->resource_count ? own : defaults;
	return own->resource_count ? own->resources[0].value : LIMIT_UNSET;
}

static void check(struct sim *s, const struct tracked_job *job, enum limit_kind kind,
		  uint64_t amount)
{
	const uint64_t limit = limit_of(s->owners, job->owner, kind);

	if (amount == limit && amount > 0 && kind != LIMIT_MAX_TIMEOUT)
		mix_count(s, MIX_LIMITS);
	if (amount > limit)
		sim_break(s, INVARIANT, "job %s takes owner %u to %s=%llu, over %llu",
			  id_text(job->id).s, job->owner,
			  kind < LIMIT_KIND_COUNT ? limit_infos[kind].name : "gpu",
			  (unsigned long long)amount, (unsigned long long)limit);
}

static void check_admission(struct sim *s, const struct tracked_job *tracked, const struct job *job)
{
	check(s, tracked, LIMIT_QUEUED, s->owners->held[tracked->owner].waiting + 1);
	check(s, tracked, LIMIT_PRIORITY, job->spec.priority);
	check(s, tracked, LIMIT_MAX_TIMEOUT,
	      job->spec.timeout_ms ? job->spec.timeout_ms : 1000 * HOUR_MS);
	check(s, tracked, LIMIT_CPU, job_spec_cpu_percent(&job->spec));
}

static bool competes_for_share(const struct owners *all, uint32_t owner)
{
	if (all->limits[OWNER_DEFAULT].values[LIMIT_FAIR_SHARE] != 1)
		return false;
	for (uint32_t other = 0; other < all->count; other++)
		if (other != owner && all->held[other].waiting > 0)
			return true;
	return false;
}

/* A job with `always` counts only the others of its kind. */
static struct holdings holdings_at_start(const struct sim *s, const struct tracked_job *started)
{
	const struct owners *all = s->owners;
	struct holdings held = all->held[started->owner];

	for (const struct tracked_job *job = all->jobs; job < all->jobs + all->job_count; job++)
		if (job != started && job->owner == started->owner && job->held.running &&
		    (truth_may_have_vacated(s, job->id) || (started->is_always && !job->is_always)))
			add(&held, &job->held, -1);
	return held;
}

/* After a limit is lowered, a job may still start if it needs none of that. */
static void check_start(struct sim *s, const struct tracked_job *job)
{
	const struct holdings held = holdings_at_start(s, job);

	if (competes_for_share(s->owners, job->owner))
		mix_count(s, MIX_FAIR_SHARE);
	check(s, job, LIMIT_RUNNING, held.running);
	check(s, job, LIMIT_CPU, job->held.cpu_percent ? held.cpu_percent : 0);
	check(s, job, LIMIT_MEMORY, job->held.memory ? held.memory : 0);
	check(s, job, LIMIT_KIND_COUNT, job->held.gpus ? held.gpus : 0);
}

static struct holdings holdings_of(struct sim *s, const struct job *job, bool has_started)
{
	struct parallel_step steps[STEPS_MAX] = {{.state = job->state, .worker = job->worker}};
	const uint32_t step_count = job->parallel_steps.len ? parallel_steps_list(job, steps) : 1;
	const char *gpus = strchr(job->spec.resources, '=');
	const struct config *counted = NULL; /* a worker's tasks are adjacent */
	struct holdings held = {0};

	for (uint32_t i = 0; i < step_count; i++) {
		if (!job_state_is_assigned(steps[i].state))
			continue;
		const struct config *whole = reservations_whole_worker(s, job, steps[i].worker);

		held.running++;
		if (!whole) {
			held.cpu_percent += job_spec_cpu_percent(&job->spec);
			held.memory += job->spec.exec_options.limits.memory;
			held.gpus += gpus ? strtoul(gpus + 1, NULL, 10) : 0;
		} else if (whole != counted) {
			held.cpu_percent += UINT64_C(100) * whole->cpus;
			held.memory += whole->memory;
			held.gpus += whole->resources[0] ? HOST_GPU_COUNT : 0;
			counted = whole;
		}
	}
	held.waiting = !held.running && !has_started && !job_is_element(job) &&
		       !job_state_is_ended(job->state);
	return held;
}

static void record_job(struct sim *s, const struct job *job)
{
	struct owners *all = s->owners;
	uint32_t i = all->job_count;

	while (i > 0 && !id_equal(all->jobs[i - 1].id, job->id))
		i--;
	if (i == 0) {
		GROW(all->jobs, all->job_capacity, all->job_count + 1, 64);
		all->jobs[all->job_count] =
			(struct tracked_job){.id = job->id,
					     .owner = job->uid - OWNER_FIRST_UID,
					     .is_always = job->spec.always};
		i = ++all->job_count;
		if (!job_is_element(job))
			check_admission(s, &all->jobs[i - 1], job);
	}
	struct tracked_job *tracked = &all->jobs[i - 1];
	const struct holdings held = holdings_of(s, job, tracked->has_started);
	const bool starts = held.running > tracked->held.running;

	if (starts && all->observer)
		all->observer(s, job);
	add(&all->held[tracked->owner], &tracked->held, -1);
	add(&all->held[tracked->owner], &held, 1);
	tracked->held = held;
	tracked->worker = job->worker;
	tracked->has_started = tracked->has_started || starts;
	if (starts)
		check_start(s, tracked);
}

static void record_limits(struct sim *s, struct bytes name, struct bytes value, bool deleted)
{
	char key[OWNER_KEY_MAX + 1];

	snprintf(key, sizeof(key), "%.*s", (int)name.len, (const char *)name.data);
	const char *uid = strchr(key, ':');
	struct owner_limits *limits =
		&s->owners->limits[uid ? strtoul(uid + 1, NULL, 10) - OWNER_FIRST_UID
				       : OWNER_DEFAULT];

	*limits = owner_limits_empty();
	if (!deleted && owner_limits_decode(value, limits) != OK)
		sim_break(s, "a record can be read", "the limits of %s cannot", key);
}

void owners_record(struct sim *s, struct bytes key, struct bytes value, bool deleted)
{
	struct bytes name;
	struct job job;

	if (!s->owners)
		return;
	const enum state_kind kind = state_key_kind(key, &name);

	if (kind == STATE_LIMIT)
		record_limits(s, name, value, deleted);
	else if (kind == STATE_JOB && !deleted && job_decode(value, &job) == OK &&
		 job.uid - OWNER_FIRST_UID < OWNERS_MAX)
		record_job(s, &job);
}
