/* The director in any weather: steps, some beside each other, arrays, jobs after others, groups, the calendar, what people do with
 * jobs and workers, switch-overs; while links and machines fail, clocks jump, and commits come late or not at all. Everything at
 * random and in any order, out of one seed (director_weather.h: what can happen). test_director_walk.c knows few kinds of
 * things, and all of each job; here it is the mixture that finds what nobody thought of.
 *
 * The promises of director_world.h are checked at every word, and no assertion of the director's own may fall. Here:
 *   - what ended stays as it is, unless a person says otherwise
 *   - what a director derived batch by batch is what one that begins anew reads out of the state
 *   - when the weather is fine again all comes to its end, every result is acknowledged, and history has its bounds
 *
 * One seed alone: build/debug/test/unit/sched/director/test_director_weather SEED */
#include <signal.h>

#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/shared/api/files.h"
#include "test/unit/sched/director_weather.h"

enum { SEEDS = 200, STEPS = 300, STOPPED_MAX = 100 };

/* --- what must hold --- */

static bool is_settled(const struct walk *k, struct id job)
{
	const struct job_entry *e = job_index_find(&k->w->director[k->w->leader]->jobs, job);

	return !e || job_entry_is_committed(e);
}

/* How it ended stands in the record for good, but for what a person says. */
static void check_ends(struct walk *k)
{
	for (uint32_t i = 0; i < k->count; i++) {
		struct known *known = &k->job[i];
		struct job job;

		if (!read_job(k->w, known->id, &job)) {
			assert_true(k->w->history_max < JOBS);
			continue;
		}
		if (known->asked) {
			known->end.state = JOB_NONE;
			known->asked = !is_settled(k, known->id);
		}
		if (known->end.state != JOB_NONE) {
			assert_int_equal(job.state, known->end.state);
			assert_int_equal(job.attempt, known->end.attempt);
			assert_int_equal(job.ended_us, known->end.ended_us);
		} else if (job_state_is_ended(job.state)) {
			known->end = job;
		}
	}
}

static void check_entry(const struct job_index *warm, const struct job_entry *e,
			const struct job_entry *c)
{
	const struct array_state *x = job_index_as_array(warm, e);

	assert_non_null(c);
	if (x) /* what rests does so in one of them only */
		assert_true(e->queue_node.linked ==
			    (e->state == JOB_QUEUED && array_state_count_startable(x) > 0));
	for (; !x && e && c; e = e->next_step, c = c->next_step) {
		assert_int_equal(e->step, c->step);
		assert_int_equal(e->state, c->state);
		assert_int_equal(e->queue_node.linked, c->queue_node.linked);
		assert_int_equal(e->pinned, c->pinned);
		assert_int_equal(e->next_step != NULL, c->next_step != NULL);
	}
}

static void check_director(const struct director *d, const struct director *cold)
{
	const struct job_index *l = &d->jobs, *c = &cold->jobs;

	assert_int_equal(l->count, c->count);
	assert_int_equal(l->queued_count, c->queued_count);
	assert_int_equal(l->ended.count, c->ended.count);
	assert_int_equal(l->timers.count, c->timers.count);
	assert_int_equal(l->dependencies.count, c->dependencies.count);
	assert_int_equal(l->arrays.active_count, c->arrays.active_count);
	for (enum element_outcome kind = ELEMENT_SUCCEEDED; kind < ELEMENT_OUTCOME_COUNT; kind++)
		assert_int_equal(l->arrays.history[kind].element_count,
				 c->arrays.history[kind].element_count);
	for (const struct job_entry *e = job_list_first(&l->active); e; e = job_list_next(e))
		check_entry(l, e, job_index_find(c, e->id));
	for (uint32_t i = 0; i < d->workers.group_count; i++) {
		const struct worker_group *g = d->workers.groups[i],
					  *other = worker_group_find(&cold->workers, g->name);

		assert_int_equal(g->active_jobs, other ? other->active_jobs : 0);
	}
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *h = d->workers.entries[i],
					  *other = worker_table_find(&cold->workers, h->id);

		assert_int_equal(h->used_slots, other ? other->used_slots : 0);
	}
}

static void check_what_is_derived(struct walk *k)
{
	struct director *cold = world_director(k->w, (uint8_t)k->w->leader, 100);

	for (int i = 0; i < DIRECTORS; i++)
		if (pending_batches_is_empty(&k->w->director[i]->batches) &&
		    !pending_submits_first(&k->w->director[i]->pending_submits))
			check_director(k->w->director[i], cold);
	director_close(cold);
}

/* It holds no more than it may, whatever became of the jobs in it. */
static void check_history(const struct world *w)
{
	const struct job_index *l = &w->director[w->leader]->jobs;
	const uint32_t *counts = l->history.counts;

	assert_true(counts[HISTORY_ARCHIVED] <= w->history_max);
	assert_true(counts[HISTORY_FAILED] <= w->history_max);
	assert_int_equal(l->ended.count,
			 counts[HISTORY_ARCHIVED] + counts[HISTORY_FAILED] + counts[HISTORY_KEPT]);
	for (enum element_outcome kind = ELEMENT_SUCCEEDED; kind < ELEMENT_OUTCOME_COUNT; kind++)
		assert_true(l->arrays.history[kind].element_count <= w->history_max);
}

/* --- the walk --- */

static const struct {
	uint32_t often;
	void (*happens)(struct walk *k);
} weather[] = {
	{14, work_goes_on},
	{8, a_person_acts},
	{6, a_job_comes},
	{6, a_worker_goes_or_comes},
	{2, time_passes},
	{2, results_are_repeated},
	{2, commits_are_of_unknown_outcome},
	{4, the_store_is_slow},
	{2, a_workers_duty_changes},
	{2, a_restart_is_announced},
	{2, a_group_changes},
	{2, the_calendar_changes},
	{2, somebody_looks},
	{2, another_leads},
	{1, the_role_is_handed_over},
	{1, the_clock_jumps},
};

static void step(struct walk *k)
{
	uint32_t all = 0, at, i = 0;

	for (size_t n = 0; n < sizeof(weather) / sizeof(weather[0]); n++)
		all += weather[n].often;
	for (at = below(k, all); at >= weather[i].often; i++)
		at -= weather[i].often;
	k->i = (int)below(k, WORKERS);
	weather[i].happens(k);
}

/* How many jobs have not ended. Who was stopped is resumed. */
static uint32_t left(struct world *w)
{
	struct bytes key = BYTES("job/"), value, name;
	struct id stopped[STOPPED_MAX];
	uint32_t count = 0, n = 0;
	struct job job;

	while (kv_next(w->kv, key, &key, &value) == OK && state_key_kind(key, &name) == STATE_JOB) {
		assert_int_equal(job_decode(value, &job), OK);
		count += !job_state_is_ended(job.state);
		if ((job.state == JOB_STOPPED || job.state == JOB_STOPPING) && n < STOPPED_MAX)
			stopped[n++] = job.id;
	}
	while (n > 0)
		act(w, stopped[--n], JOB_ACTION_RESUME, "");
	return count;
}

/* Everybody is there, may work, and does; nothing new comes. */
static void clear_up(struct walk *k)
{
	struct world *w = k->w;

	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i);
	introduce(k);
	go_on(k, 2 * SECOND);
	set_group(w, "all", POLICY_ROUND_ROBIN, "", 0);
	set_group(w, "g", POLICY_ROUND_ROBIN, "w1,w2", 0);
	for (int i = 0; i < 3; i++) {
		say_name(k, RPC_CALENDAR_REMOVE, entries[i], false);
		decide(w, "enable", id_text(w->worker[i].id).s);
	}
	w->wall_us += 3600ull * SECOND;
	for (int i = 0; i < WORKERS; i++)
		decide(w, "restore", id_text(w->worker[i].id).s);
	for (int round = 0; round < 150 && (round < 10 || left(w) > 0); round++) {
		go_on(k, 2 * SECOND);
		end_all(w);
		repeat_reports(w, true);
	}
}

/* The history keeps an array with unread output until its owner gives that up. */
static void delete_unread_output(struct world *w)
{
	const struct job_index *jobs = &w->director[w->leader]->jobs;

	for (uint32_t i = 1; i < jobs->arrays.capacity; i++) {
		const struct array_state *array = jobs->arrays.slots[i];
		struct results_release_request request = {0};
		struct buffer body = BUFFER_INIT(FILE_MESSAGE_MAX);

		if (!array || !array->entry ||
		    !file_is_needed(w->director[w->leader], array->entry, FILE_OUTPUT))
			continue;
		id_format(array->job, request.prefix);
		(void)ask(w, RPC_RESULTS_DELETE, 0, results_release_request_encode(&request, &body),
			  &body);
	}
}

static struct world *open_world(uint64_t seed)
{
	struct world *w = world_open(100);

	w->level = SCHEMA_LATEST;
	w->leases = true;
	w->brief = seed % 2;
	w->history_max = seed % 3 ? 1000 : 5;
	for (uint8_t i = 0; i < DIRECTORS; i++) {
		director_close(w->director[i]);
		w->director[i] = world_director(w, i, 100);
	}
	world_lead(w, 0);
	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i);
	return w;
}

static void walk(uint64_t seed)
{
	struct walk k = {.w = open_world(seed)};

	rng_init(&k.rng, seed);
	introduce(&k);
	set_group(k.w, "g", POLICY_ROUND_ROBIN, "w1,w2", 0);
	for (int i = 0; i < STEPS; i++) {
		step(&k);
		check_ends(&k);
		if (i % 10 == 0)
			check_what_is_derived(&k);
	}
	clear_up(&k);
	check_what_is_derived(&k);
	delete_unread_output(k.w);
	go_on(&k, 10 * SECOND); /* a little is deleted in a turn */
	check_history(k.w);
	assert_int_equal(left(k.w), 0);
	for (int i = 0; i < WORKERS; i++)
		assert_int_equal(k.w->worker[i].count, 0); /* all acknowledged */
	world_close(k.w);
}

/* --- seeds --- */

static uint64_t first = 1, last = SEEDS, now; /* `now` 0: none is under way */

static void say_seed(int signal)
{
	(void)signal;
	if (now > 0)
		fprintf(stderr, "[  ERROR   ] --- seed %llu\n", (unsigned long long)now);
}

static int tear_down(void **state)
{
	(void)state;
	say_seed(0);
	return 0;
}

static void whatever_the_weather_all_comes_to_its_end(void **state)
{
	(void)state;
	for (now = first; now <= last; now++)
		walk(now);
	now = 0;
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(whatever_the_weather_all_comes_to_its_end, tear_down),
	};

	if (argc > 1)
		first = last = strtoull(argv[1], NULL, 10);
	signal(SIGABRT, say_seed); /* an assertion of the director's fell */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
