/* What was committed and what really ran, as the world remembers it: each host's log and map are held against it.
 *
 * The first host that applies a position says what stands there; every other must say the same. The batches are applied
 * to a map of our own as well, job by job looked at: what is in it is the cluster's only truth. */
#include <stdlib.h>
#include <string.h>

#include "core/base/crc.h"
#include "core/base/grow.h"
#include "core/base/id_map.h"
#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/records/worker_record.h"
#include "sched/shared/state/batch.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/external/internal.h"
#include "test/sim/agents.h"
#include "test/sim/clocks.h"
#include "test/sim/file_checks.h"
#include "test/sim/gangs.h"
#include "test/sim/mix.h"
#include "test/sim/owners.h"
#include "test/sim/reservations.h"
#include "test/sim/restarts.h"
#include "test/sim/scramble.h"
#include "test/sim/shortages.h"
#include "test/sim/sim.h"
#include "test/sim/usage.h"

#define COMPARE_EVERY 16  /* positions between comparisons of the whole map */
#define CODE_LOST     137 /* as if SIGKILL had ended it */

struct place {
	uint64_t term;
	uint32_t sum;
};

/* One child, from birth on. */
struct birth {
	struct attempt attempt;
	uint32_t host;
	size_t before; /* the job's birth before this one, and 1; 0: none */
	bool ended;
	bool gone; /* with its keeper or machine: nobody saw how it ended */
	int32_t status;
	uint64_t ended_wall_us;
	bool recorded; /* its end is known to the cluster, or a person had it begun again */
};

#define KILLED_EARLY_MAX 64u

struct truth {
	/* The latest attempts whose process was killed before exec. */
	struct attempt killed_early[KILLED_EARLY_MAX];
	uint32_t killed_early_count;
	struct id store;  /* the only one; none: not yet born */
	struct place *at; /* position i stands at i - 1 */
	uint64_t count, room;
	struct kv *map;
	struct birth *birth;
	size_t births, birth_room;
	struct id_map newest;          /* of each job: its place among the births */
	uint64_t first_term, first_us; /* of the latest epoch that had a child born */
	struct buffer plain;
};

struct truth *truth_open(void)
{
	struct truth *t = calloc(1, sizeof(*t));

	must(t);
	t->map = kv_open(STATE_MAX);
	id_map_init(&t->newest, 1u << 28);
	buffer_init(&t->plain, FRAME_MAX);
	return t;
}

void truth_close(struct truth *t)
{
	kv_close(t->map);
	id_map_fini(&t->newest);
	buffer_fini(&t->plain);
	free(t->at);
	free(t->birth);
	free(t);
}

/* --- one step --- */

/* The job as it is for this step where it runs beside others; else the whole. */
static struct job as_step(const struct job *job, uint32_t step)
{
	struct job one = *job;

	if (job->parallel_steps.len)
		(void)parallel_select_step(&one, step);
	return one;
}

static bool runs_beside(const struct job *job, const struct attempt *a)
{
	struct parallel_step s;

	return parallel_steps_find(job->parallel_steps, a->step, &s) && s.attempt == a->number;
}

/* --- what really ran --- */

static struct birth *birth_of(struct truth *t, const struct attempt *a)
{
	uint32_t newest = id_map_find(&t->newest, a->job);

	for (size_t i = newest == ID_MAP_NONE ? 0 : newest + 1; i > 0; i = t->birth[i - 1].before)
		if (attempt_equal(t->birth[i - 1].attempt, *a))
			return &t->birth[i - 1];
	return NULL;
}

bool truth_may_have_vacated(const struct sim *s, struct id id)
{
	struct job job;

	if (!truth_job(s, id, &job) || !job.spec.checkpoint[0] || !job_state_is_assigned(job.state))
		return false;
	const struct attempt attempt = job_attempt(&job);
	const struct birth *birth = birth_of(s->truth, &attempt);

	for (uint32_t i = 0; !birth && i < KILLED_EARLY_MAX; i++)
		if (attempt_equal(s->truth->killed_early[i], attempt))
			return true;
	/* An abort can end an attempt before it has a process. */
	return birth ? birth->ended || birth->gone : job.state == JOB_ABORTING;
}

void truth_starts(struct sim *s, struct host *h, const struct attempt *a, struct epoch epoch)
{
	if (epoch_cmp(epoch, h->born) < 0)
		sim_break(s, "1: no order of an old epoch is obeyed",
			  "host %u begins attempt %u of job %s in term %llu after %llu", h->index,
			  a->number, id_text(a->job).s, (unsigned long long)epoch.term,
			  (unsigned long long)h->born.term);
	h->born = epoch;
}

void truth_born(struct sim *s, struct host *h, const struct attempt *a, struct epoch epoch)
{
	struct truth *t = s->truth;
	struct job job, all;
	uint32_t first;

	if (birth_of(t, a))
		sim_break(s, "2: an attempt begins once",
			  "host %u began attempt %u of job %s a second time", h->index, a->number,
			  id_text(a->job).s);
	if (truth_job(s, a->job, &all))
		job = as_step(&all, a->step);
	else
		job = all = (struct job){.attempt = 0};
	if (job.attempt < a->number || (job.attempt == a->number && job.step < a->step)) {
		sim_break(s, "2: no order before its assignment is committed",
			  "host %u began attempt %u of job %s", h->index, a->number,
			  id_text(a->job).s);
		return;
	}
	calendar_born(s, h, &job);
	array_born(s, &job);
	mix_observe_start(s, h, &all);
	gangs_check_start(s, &all, *a);
	if (job.spec.dependencies.len > 0)
		sim_break(s, "a job begins after those that it waits for",
			  "host %u began job %s, which waits", h->index, id_text(a->job).s);
	if (!attempt_equal(job_attempt(&job), *a) || !job_state_is_assigned(job.state) ||
	    !id_equal(job.worker, h->identity.id))
		sim_break(s, "2: what was given up does not begin",
			  "host %u began attempt %u of job %s, which is %s in attempt %u", h->index,
			  a->number, id_text(a->job).s, job_state_name(job.state), job.attempt);
	first = all.parallel_steps.len ? all.step : a->step; /* of its block */
	for (uint32_t i = 0; i < first; i++) {
		enum step_state before = step_results_at(job.step_results, i).state;

		if (before != STEP_SUCCEEDED && before != STEP_SKIPPED)
			sim_break(s, "2: a step begins after those before it ended well",
				  "host %u began step %u of job %s, and step %u is %s", h->index,
				  a->step, id_text(a->job).s, i, step_state_name(before));
	}
	for (size_t i = 0; job.spec.on_lost == ON_LOST_FAIL && i < t->births; i++)
		if (id_equal(t->birth[i].attempt.job, a->job) && !t->birth[i].recorded &&
		    (t->birth[i].attempt.step == a->step ||
		     (!runs_beside(&all, &t->birth[i].attempt) &&
		      step_results_at(all.step_results, t->birth[i].attempt.step).state !=
			      STEP_SKIPPED)))
			sim_break(s, "2: on_lost=fail begins at most once",
				  "host %u began attempt %u of job %s, host %u had begun %u",
				  h->index, a->number, id_text(a->job).s, t->birth[i].host,
				  t->birth[i].attempt.number);
	if (epoch.term > t->first_term) {
		t->first_term = epoch.term;
		t->first_us = s->now_us;
	}
	if (t->births == t->birth_room) {
		t->birth_room = t->birth_room ? t->birth_room * 2 : 256;
		t->birth = realloc(t->birth, t->birth_room * sizeof(*t->birth));
		must(t->birth);
	}
	uint32_t before = id_map_remove(&t->newest, a->job);
	enum err err = id_map_add(&t->newest, a->job, (uint32_t)t->births);
	must(err == OK);
	t->birth[t->births++] = (struct birth){
		.attempt = *a, .host = h->index, .before = before == ID_MAP_NONE ? 0 : before + 1};
}

void truth_gone(struct sim *s, const struct attempt *a)
{
	struct birth *b = birth_of(s->truth, a);

	if (b)
		b->gone = true;
}

void truth_ended(struct sim *s, const struct attempt *a, int32_t status)
{
	struct birth *b = birth_of(s->truth, a);

	if (b) {
		b->ended = true;
		b->status = status;
		b->ended_wall_us = host_wall_us(s, &s->host[b->host]);
	} else {
		s->truth->killed_early[s->truth->killed_early_count++ % KILLED_EARLY_MAX] = *a;
	}
}

uint64_t truth_first_us(const struct sim *s, uint64_t term)
{
	return s->truth->first_term >= term ? s->truth->first_us : 0;
}

/* --- what was committed --- */

/* A result is what the child did. */
static void check_end(struct sim *s, struct attempt a, int32_t recorded)
{
	struct birth *b = birth_of(s->truth, &a);

	if (b)
		b->recorded = true;
	/* It does not run. How it ended nobody can tell any more, or it was the lease; or its keeper died with the order, and whether
	 * it had begun only the dead one knew. */
	if (recorded == CODE_LOST && (!b || b->ended || b->gone))
		return;
	if (!b || !b->ended) {
		sim_break(s, "2: a result is that of a child that ended",
			  "job %s: a result of attempt %u is recorded, which %s", id_text(a.job).s,
			  a.number, b ? "has not ended" : "never began");
		return;
	}
	int32_t number = b->status & 0x7f;
	int32_t code = number ? 128 + number : b->status >> 8;
	if (recorded != code)
		sim_break(s, "2: a result is that of a child that ended",
			  "job %s: code %d recorded, %d came", id_text(a.job).s, recorded, code);
}

/* Of the job's attempt before the change: it ended, and that is known now. */
static void check_result(struct sim *s, const struct job *was, const struct job *is)
{
	struct attempt a = job_attempt(was);
	struct step_result step = step_results_at(is->step_results, was->step);
	bool skipped = step.state == STEP_SKIPPED;
	bool result = is->state == JOB_DONE || is->state == JOB_EXECUTED ||
		      (is->state == JOB_FAILED && is->exit_code != EXIT_RUN_FAILED);

	if (job_state_is_ended(was->state) || skipped)
		return;
	if ((was->state == JOB_ABORTING || was->state == JOB_CANCELLING) && !birth_of(s->truth, &a))
		return; /* its end was wished before it began */
	if (step.state != STEP_PENDING && step.attempt == was->attempt &&
	    job_state_is_assigned(was->state))
		check_end(s, a, step.exit_code);
	else if (result || is->failed_tries > was->failed_tries)
		check_end(s, a, is->exit_code);
}

static void begun_by_hand(struct truth *t, struct id job)
{
	for (size_t i = 0; i < t->births; i++)
		if (id_equal(t->birth[i].attempt.job, job))
			t->birth[i].recorded = true;
}

static uint32_t count_skipped(const struct job *job)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < job_spec_step_count(&job->spec); i++)
		count += step_results_at(job->step_results, i).state == STEP_SKIPPED;
	return count;
}

/* What has ended stays as it is, but for what a person may do with it. */
static void check_ended(struct sim *s, const struct job *was, const struct job *is)
{
	bool passed = count_skipped(is) > count_skipped(was);
	bool same = is->exit_code == was->exit_code && is->signal == was->signal &&
		    is->attempt == was->attempt && is->ended_us == was->ended_us &&
		    id_equal(is->worker, was->worker);

	/* An element waits for its turn in its array. */
	bool again = is->state == JOB_QUEUED || is->awaits_turn ||
		     (job_is_element(is) && is->state == JOB_EXECUTING);

	if (again)
		begun_by_hand(s->truth, is->id);
	if ((is->state == was->state && (same || passed)) ||
	    (is->state == JOB_DONE && was->state != JOB_DONE && (same || passed)) ||
	    (is->state == JOB_EXECUTED && passed && was->state != JOB_DONE) ||
	    (is->state == JOB_CANCELLED && was->state == JOB_EXECUTED) ||
	    (again && job_can_transition(was->state, JOB_QUEUED)))
		return;
	sim_break(s, "2: a result never changes",
		  "job %s was %s with code %d, and became %s with code %d", id_text(is->id).s,
		  job_state_name(was->state), was->exit_code, job_state_name(is->state),
		  is->exit_code);
}

/* 3: what is given up without a result has surely ended: wherever it ran, it does not run. A person may give up what
 * holds. */
static void check_lost(struct sim *s, const struct job *was, const struct job *is)
{
	struct attempt a = job_attempt(was);
	const struct birth *b = birth_of(s->truth, &a);
	bool result = is->exit_code != EXIT_RUN_FAILED && job_state_is_ended(is->state) &&
		      is->state != JOB_CANCELLED && is->state != JOB_ABORTED;
	bool by_hand = is->state == JOB_CANCELLED && was->spec.on_lost == ON_LOST_HOLD;

	if (!job_state_is_assigned(was->state) || job_state_is_assigned(is->state) || result ||
	    by_hand || !b)
		return;
	if (!b->ended && !b->gone && household_running(s, a.job) > 0)
		sim_break(s, "3: unreachable is not dead",
			  "job %s became %s (%s) while attempt %u runs on host %u",
			  id_text(a.job).s, job_state_name(is->state), is->reason, a.number,
			  b->host);
}

/* The same for steps that run beside each other: each has its own result, or has surely ended without one. */
static void check_strands(struct sim *s, const struct job *was, const struct job *is)
{
	struct parallel_step each[STEPS_MAX];
	uint32_t n = parallel_steps_list(was, each);

	for (uint32_t i = 0; i < n; i++) {
		struct attempt a = {was->id, each[i].step, each[i].attempt};
		struct step_result step = step_results_at(is->step_results, a.step);
		const struct birth *b = birth_of(s->truth, &a);
		struct job one = as_step(is, a.step);
		bool by_hand = one.state == JOB_CANCELLED && was->spec.on_lost == ON_LOST_HOLD;

		if (!job_state_is_assigned(each[i].state) || step.state == STEP_SKIPPED)
			continue;
		if (step.attempt == a.number && step.state != STEP_PENDING) {
			if (b || each[i].state == JOB_EXECUTING || each[i].state == JOB_STOPPING)
				check_end(s, a, step.exit_code);
			continue;
		}
		if ((job_state_is_assigned(one.state) && one.attempt == a.number) || by_hand || !b)
			continue;
		if (!b->ended && !b->gone && household_runs(s, a))
			sim_break(s, "3: unreachable is not dead",
				  "job %s became %s (%s) while attempt %u runs on host %u",
				  id_text(a.job).s, job_state_name(is->state), is->reason, a.number,
				  b->host);
	}
}

static void check_asked(struct sim *s, const struct job *is)
{
	const struct host *h = host_of_id(s, is->worker);

	if (h && is->state == JOB_EXECUTING && !load_may_run(job_step_constraints(is, is->step), h))
		sim_break(s, "a worker has what its jobs ask for", "job %s runs on host %u",
			  id_text(is->id).s, h->index);
}

/* 10 of the director: whoever may not get anything new gets nothing. Beside its row's change stands what was decided before. */
static void check_duty(struct sim *s, const struct job *is)
{
	struct state_key key = state_key_worker(is->worker);
	struct worker_record w;
	struct bytes row;

	if (kv_get(s->truth->map, state_key_bytes(&key), &row) != OK ||
	    worker_record_decode(row, &w) != OK)
		sim_break(s, "nothing is assigned to a worker that is not registered",
			  "job %s is %s, attempt %u, on %s", id_text(is->id).s,
			  job_state_name(is->state), is->attempt, id_text(is->worker).s);
	else if (w.admin.mode != WORKER_ADMIN_ENABLED)
		sim_break(s, "nothing is assigned to a worker that is disabled or drains",
			  "job %s, attempt %u, on %s", id_text(is->id).s, is->attempt, w.name);
}

/* An attempt begins at a worker on which the job had none. Whose steps share a directory there has begun, and ends there. */
static bool is_new_there(const struct job *was, const struct job *is)
{
	bool goes_on = job_state_is_assigned(was->state) && id_equal(was->worker, is->worker);

	return job_state_is_assigned(is->state) && !goes_on &&
	       !(was->workdir_attempt > 0 && id_equal(was->workdir_worker, is->worker));
}

/* Wherever a step of it begins: that one has what it asks for, and may get something new. */
static void check_places(struct sim *s, const struct job *was, const struct job *is)
{
	struct parallel_step each[STEPS_MAX] = {{.step = is->step}};
	uint32_t n = is->parallel_steps.len ? parallel_steps_list(is, each) : 1;

	for (uint32_t i = 0; i < n; i++) {
		struct job now = as_step(is, each[i].step), before = {.state = JOB_QUEUED};

		if (was)
			before = as_step(was, each[i].step);
		check_asked(s, &now);
		if (was ? is_new_there(&before, &now) : job_state_is_assigned(now.state))
			check_duty(s, &now);
	}
}

/* An attempt's number may be given back only if no process has had it. truth_born() rejects a later
 * start, unless the number has been assigned to that worker again. */
static bool is_withdrawn(struct sim *s, const struct job *was, const struct job *is)
{
	const struct attempt attempt = job_attempt(was);

	return is->attempt + 1 == was->attempt && was->state == JOB_EXECUTING &&
	       is->state == JOB_QUEUED && !birth_of(s->truth, &attempt);
}

static void check_record(struct sim *s, struct bytes key, struct bytes value, bool drop)
{
	struct bytes name, before;
	struct job was, is;
	bool known;

	if (state_key_kind(key, &name) != STATE_JOB)
		return;
	known = kv_get(s->truth->map, key, &before) == OK && job_decode(before, &was) == OK;
	if (drop) {
		if (known && !job_state_is_ended(was.state))
			sim_break(s, "2: an accepted job is never lost",
				  "job %s was deleted while it was %s", id_text(was.id).s,
				  job_state_name(was.state));
		return;
	}
	if (job_decode(value, &is) != OK) {
		sim_break(s, "a record can be read", "a job's record can not");
		return;
	}
	if (!known && (is.attempt > 1 || job_state_is_ended(is.state)))
		sim_break(s, "2: a job comes to be waiting, or with its first attempt",
			  "job %s came to be with attempt %u", id_text(is.id).s, is.attempt);
	reservations_record(s, &is);
	gangs_check_record(s, known ? &was : NULL, &is);
	check_places(s, known ? &was : NULL, &is);
	if (!known)
		return;
	after_changed(s, &was, &is);
	restarts_check_record(s, &was, &is);
	shortages_check_record(s, &was, &is);
	if (job_is_array(&is)) {
		array_changed(s, &was, &is);
		return;
	}
	if ((is.attempt < was.attempt && !is_withdrawn(s, &was, &is)) ||
	    is.attempt > was.attempt + 1)
		sim_break(s, "5: attempts are counted one by one", "job %s: %u after %u",
			  id_text(is.id).s, is.attempt, was.attempt);
	if (job_state_is_ended(was.state))
		check_ended(s, &was, &is);
	if (was.parallel_steps.len) {
		check_strands(s, &was, &is);
		return;
	}
	check_result(s, &was, &is);
	check_lost(s, &was, &is);
}

/* An attempt of it that was not there before; `was` NULL: nor was the job. */
static bool begins_one(const struct job *was, const struct job *is)
{
	struct parallel_step each[STEPS_MAX] = {{.step = is->step}};
	uint32_t n = is->parallel_steps.len ? parallel_steps_list(is, each) : 1;

	for (uint32_t i = 0; i < n; i++) {
		struct job now = as_step(is, each[i].step), before = {.attempt = 0};

		if (was)
			before = as_step(was, each[i].step);
		if (job_state_is_assigned(now.state) &&
		    !attempt_equal(job_attempt(&before), job_attempt(&now)))
			return true;
	}
	return false;
}

/* A batch that begins an attempt while the role is held, and does not end that itself. */
static void check_held(struct sim *s, struct bytes batch)
{
	struct state_key held = state_key_held();
	struct bytes key, value, name, before;
	struct batch_reader r;
	bool drop, known, lifts = false, begins = false;
	struct job was, is;

	if (kv_get(s->truth->map, state_key_bytes(&held), &value) != OK ||
	    batch_reader_init(batch, &r) != OK)
		return;
	while (batch_reader_next(&r, &key, &value, &drop) == OK) {
		enum state_kind kind = state_key_kind(key, &name);

		lifts = lifts || (kind == STATE_HELD && drop);
		if (kind != STATE_JOB || drop || job_decode(value, &is) != OK)
			continue;
		known = kv_get(s->truth->map, key, &before) == OK && job_decode(before, &was) == OK;
		begins = begins || begins_one(known ? &was : NULL, &is);
	}
	if (begins && !lifts)
		sim_break(s, "1: while the role is held nothing is assigned", "position %llu",
			  (unsigned long long)s->truth->count);
}

/* 7 of the store: what counts as committed stands on the disks of a majority. Asked only while every voter is up. */
static void check_synced(struct sim *s, const struct embedded_store *store, uint64_t index,
			 uint64_t term)
{
	const struct voters *v = &store->raft.voters;
	bool has[STORE_REPLICAS_MAX];
	uint32_t have = 0;

	if (index <= store->raft.voters_index)
		return; /* another set may have decided */
	for (uint32_t i = 0; i < v->count; i++) {
		const struct host *h = host_of_id(s, v->members[i].node);
		if (!h || !h->node)
			return;
		const struct raft *r = &h->node->embedded->raft;
		has[i] = id_equal(v->members[i].voter, r->wal->voter) && r->synced_index >= index &&
			 (index <= r->log.base_index || log_term(&r->log, index) == term);
		have += has[i] && voters_has_vote(v, v->members[i].voter);
	}
	if (!voters_have_quorum(v, has))
		sim_break(s, "2: acknowledged is on the disks of a majority",
			  "position %llu: on %u of %u", (unsigned long long)index, have,
			  voters_voting_count(v));
}

static void add_position(struct sim *s, uint64_t term, struct bytes body)
{
	struct truth *t = s->truth;

	GROW(t->at, t->room, t->count + 1, 1024);
	if (t->count && t->at[t->count - 1].term > term)
		sim_break(s, "1: epochs never fall", "position %llu is of term %llu after %llu",
			  (unsigned long long)t->count + 1, (unsigned long long)term,
			  (unsigned long long)t->at[t->count - 1].term);
	t->at[t->count++] = (struct place){.term = term, .sum = crc32c(0, body)};
	if (s->strike) {
		s->strike = false;
		sim_later(s, 0, (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_STRIKE});
	}
}

static struct usage_process process_of(struct sim *s, const struct attempt *attempt)
{
	const struct birth *birth = birth_of(s->truth, attempt);

	return (struct usage_process){.has_started = birth != NULL,
				      .ended_wall_us = birth ? birth->ended_wall_us : 0};
}

static void check_and_apply(struct sim *s, struct host *h, struct bytes batch)
{
	struct batch_reader r;
	struct bytes key, value, name;
	bool drop;

	check_held(s, batch);
	usage_check_batch(s, s->truth->map, batch, process_of);
	enum err err = batch_reader_init(batch, &r);
	must(err == OK);
	while (batch_reader_next(&r, &key, &value, &drop) == OK) {
		check_record(s, key, value, drop);
		owners_record(s, key, value, drop);
		if (!drop)
			scramble_observe_record(s, key, value);
		if (s->file_checks && !drop)
			file_checks_record(s, s->truth->at[s->truth->count - 1].term, s->truth->map,
					   key, value);
		clocks_observe(s->truth->map, key, value, drop);
		if (state_key_kind(key, &name) == STATE_FIRED)
			calendar_committed(s, h, name, value);
	}
	err = batch_apply(batch, s->truth->map);
	must(err == OK);
}

static void remember(struct sim *s, struct host *h, const struct raft_entry *e)
{
	struct truth *t = s->truth;
	const struct embedded_store *store = h->node->embedded;
	struct encryption_context at = {store->wal.store, generation_epoch(e->term), e->index, 0};

	add_position(s, e->term, e->body);
	check_synced(s, store, e->index, e->term);
	if (e->kind != ENTRY_BATCH)
		return;
	buffer_clear(&t->plain);
	enum err err = ERR_AUTH;
	for (uint32_t i = 0; err && keyring_store_key_at(&s->ring, i); i++)
		err = encryption_open(keyring_store_key_at(&s->ring, i), &at, e->body, &t->plain);
	must(err == OK);
	check_and_apply(s, h, buffer_bytes(&t->plain));
}

void truth_commit(struct sim *s, struct host *writer, const struct notification *applied)
{
	must(applied->kind == NOTIFY_APPLIED && applied->batch.position == s->truth->count + 1);
	add_position(s, applied->batch.epoch.term, applied->batch.batch);
	check_and_apply(s, writer, applied->batch.batch);
}

/* A scheduler applies only what the database has stored, and workers hold no replica. */
static void check_external(struct sim *s, struct host *h)
{
	uint64_t applied = store_status(h->node->store).stats.applied;

	if (applied < h->looked || applied > (h->node->director ? s->truth->count : 0))
		sim_break(s, "2: only stored batches are applied", "host %u is at position %llu",
			  h->index, (unsigned long long)applied);
	if (applied / COMPARE_EVERY != h->looked / COMPARE_EVERY)
		truth_compare(s, h);
	h->looked = applied;
}

static void check_store(struct sim *s, struct host *h)
{
	const struct embedded_store *store = h->node->embedded;
	struct truth *t = s->truth;

	if (!wal_exists(&store->wal) || store->raft.voters.count == 0)
		return;
	if (id_is_none(t->store))
		t->store = store->wal.store;
	else if (!id_equal(t->store, store->wal.store))
		sim_break(s, "one store is born", "host %u is in store %s, others in %s", h->index,
			  id_text(store->wal.store).s, id_text(t->store).s);
}

static void learn_store_key(struct keyring *known, const struct keyring *used)
{
	for (uint32_t i = 0; keyring_store_key_at(known, i); i++)
		if (memcmp(keyring_store_key_at(known, i), used->store_key, 32) == 0)
			return;
	must(known->other_store_key_count < KEYRING_OTHER_STORE_KEYS_MAX);
	memcpy(known->other_store_keys[known->other_store_key_count++], used->store_key, 32);
}

/* 1: at one position stands one batch. */
void truth_look(struct sim *s, struct host *h)
{
	const struct embedded_store *store = h->node->embedded;
	struct truth *t = s->truth;

	if (h->config.role == ROLE_MEMBER)
		return;
	if (h->node->director)
		learn_store_key(&s->ring, h->node->keyring);
	if (s->database) {
		check_external(s, h);
		return;
	}
	check_store(s, h);
	if (store->applied == h->looked)
		return;
	for (uint64_t i = h->looked + 1; !s->broken && i <= store->applied; i++) {
		if (!log_has(&store->raft.log, i))
			continue; /* of a snapshot */
		struct raft_entry e = log_entry_at(&store->raft.log, i);
		if (i == t->count + 1)
			remember(s, h, &e);
		else if (i > t->count || t->at[i - 1].term != e.term ||
			 (log_is_resident(&store->raft.log, i) &&
			  t->at[i - 1].sum != crc32c(0, e.body)))
			sim_break(s, "1: one batch at one position",
				  "host %u applied another at %llu: term %llu", h->index,
				  (unsigned long long)i, (unsigned long long)e.term);
	}
	h->looked = store->applied;
	if (store->applied > t->count)
		sim_break(s, "1: one batch at one position",
			  "host %u applied up to %llu, known are %llu", h->index,
			  (unsigned long long)store->applied, (unsigned long long)t->count);
}

/* The whole of a scheduler's map, when it has all. */
void truth_compare(struct sim *s, struct host *h)
{
	const struct kv *map = store_map(h->node->store);
	struct bytes key = {0}, value, mine;
	size_t seen = 0;

	if (!agents_is_scheduler(h) ||
	    store_status(h->node->store).stats.applied != s->truth->count)
		return;
	while (kv_next(map, key, &key, &value) == OK) {
		seen++;
		if (kv_get(s->truth->map, key, &mine) != OK || mine.len != value.len ||
		    memcmp(mine.data, value.data, value.len) != 0)
			break;
	}
	if (seen != kv_count(s->truth->map) || kv_count(map) != seen)
		sim_break(s, "1: one state at one position",
			  "host %u holds another at %llu: %zu keys, %zu should be", h->index,
			  (unsigned long long)s->truth->count, kv_count(map),
			  kv_count(s->truth->map));
}

bool truth_job(const struct sim *s, struct id id, struct job *job)
{
	struct state_key key = state_key_job(id);
	struct bytes record;

	return kv_get(s->truth->map, state_key_bytes(&key), &record) == OK &&
	       job_decode(record, job) == OK;
}

uint64_t truth_position(const struct sim *s)
{
	return s->truth->count;
}

bool truth_is_born(const struct sim *s)
{
	return !id_is_none(s->truth->store);
}

void truth_vary(const struct sim *s, struct host *h)
{
	struct embedded_store *store = h->node->embedded;

	array_vary(s, h);
	if (h->node->external)
		h->node->external->config.snapshot_every = s->snapshot_every;
	if (!s->snapshot_every || !store)
		return;
	store->cfg.snapshot_every = s->snapshot_every;
	store->wal.file_max = (uint32_t)s->snapshot_every;
}
