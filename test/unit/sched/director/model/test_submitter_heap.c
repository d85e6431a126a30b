/* The heap names the flow that a visit to all of them finds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/fair_queue.h"

enum { OWNERS = 5, FLOWS = 20, JOBS = 40, SEEDS = 100, ACTIONS = 400 };

/* Job i is in flow i % FLOWS, and flow i belongs to owner i % OWNERS. */
struct backlog {
	struct worker_table workers;
	struct fair_queue queue;
	struct job_flow *flows[FLOWS];
	struct queue_node jobs[JOBS];
	bool is_running[FLOWS];
	struct rng rng;
	uint64_t now_us;
};

static void backlog_init(struct backlog *b, uint32_t seed)
{
	static const char *const owners[OWNERS] = {"a", "b", "c", "d", "e"};

	*b = (struct backlog){0};
	rng_init(&b->rng, seed);
	worker_table_init(&b->workers);
	fair_queue_init(&b->queue, &b->workers);
	if (seed % 2 == 0)
		b->queue.owners.share = (struct fair_share){
			.half_life_s = 0.1, .scale = 1, .capacity.slots = FLOWS};
	for (uint32_t i = 0; i < FLOWS; i++) {
		const struct flow_key key = {.group = "all",
					     .owner = owners[i % OWNERS],
					     .priority = i == 0,
					     .size.duration_us = i};

		b->flows[i] = fair_queue_ref_flow(&b->queue, &key);
	}
}

static uint64_t draw_stamp(struct backlog *b)
{
	return rng_between(&b->rng, 0, b->now_us);
}

static void add_or_remove_job(struct backlog *b, uint64_t job)
{
	if (b->jobs[job].linked)
		fair_queue_remove(&b->queue, b->flows[job % FLOWS], &b->jobs[job]);
	else
		fair_queue_add(&b->queue, b->flows[job % FLOWS], &b->jobs[job], draw_stamp(b));
}

/* A start can queue further jobs before the places are updated. */
static void take_turn(struct backlog *b, uint64_t job)
{
	struct submitter *submitter = b->flows[job % FLOWS]->submitter;

	turn_record_start(&submitter->turn, draw_stamp(b), b->now_us);
	add_or_remove_job(b, job);
	submitter_update_places(submitter);
}

static void start_or_end_attempt(struct backlog *b, uint64_t index)
{
	const struct job_flow *flow = b->flows[index];

	if (b->is_running[index])
		fair_queue_remove_running(&b->queue, flow, &flow->job_class->size);
	else
		fair_queue_add_running(&b->queue, flow, &flow->job_class->size);
	b->is_running[index] = !b->is_running[index];
}

static bool is_placeable(const struct job_flow *flow)
{
	return flow->job_count > 0 && !flow->is_unplaceable;
}

static void act_at_random(struct backlog *b)
{
	const uint64_t percent = rng_below(&b->rng, 100), job = rng_below(&b->rng, JOBS);
	struct job_flow *flow = b->flows[job % FLOWS];

	b->now_us += 1000;
	fair_share_advance(&b->queue.owners.share, b->now_us);
	if (percent < 35) {
		add_or_remove_job(b, job);
	} else if (percent < 65) {
		take_turn(b, job);
	} else if (percent < 80) {
		start_or_end_attempt(b, job % FLOWS);
	} else if (percent < 88) {
		b->workers.version++;
		submitter_expire_marks(flow->submitter, &b->queue);
	} else if (percent < 90) {
		b->now_us /= 2;
		fair_queue_rewind(&b->queue, b->now_us);
	} else if (is_placeable(flow)) {
		job_flow_mark_unplaceable(flow);
	}
}

static double rank_of(const struct job_flow *flow)
{
	const struct fair_share *share = &flow->owners->share;
	const struct owner_entry *owner = flow->submitter->owner;

	return fair_share_rank(share, fair_share_use_s(share, &owner->share), &owner->ordinary, 1);
}

static bool is_before(const struct job_flow *a, const struct job_flow *b)
{
	const struct submitter *x = a->submitter, *y = b->submitter;
	const uint64_t a_stamp = TAILQ_FIRST(&a->jobs)->stamp;
	const uint64_t b_stamp = TAILQ_FIRST(&b->jobs)->stamp;
	const uint64_t a_since_us = turn_waits_since_us(x->turn.last_start_us, a->kept, a_stamp);
	const uint64_t b_since_us = turn_waits_since_us(y->turn.last_start_us, b->kept, b_stamp);

	if (x->level != y->level)
		return x->level > y->level;
	if (rank_of(a) != rank_of(b))
		return rank_of(a) < rank_of(b);
	return x != y && a_since_us != b_since_us ? a_since_us < b_since_us : a_stamp < b_stamp;
}

/* Returns whether the heap named a flow. */
static bool check_first_flow(struct backlog *b)
{
	uint64_t work = 0;
	const struct job_flow *first = submitter_heap_first_flow(&b->queue, &work);

	if (!first)
		return false;
	assert_true(is_placeable(first));
	for (uint32_t i = 0; i < FLOWS; i++)
		if (b->flows[i] != first && is_placeable(b->flows[i]))
			assert_true(is_before(first, b->flows[i]));
	return true;
}

static void first_flow_is_before_all_others(void **state)
{
	uint32_t named = 0;

	(void)state;
	for (uint32_t seed = 1; seed <= SEEDS; seed++) {
		struct backlog b;

		backlog_init(&b, seed);
		for (uint32_t i = 0; i < ACTIONS; i++) {
			act_at_random(&b);
			named += check_first_flow(&b);
		}
		fair_queue_fini(&b.queue);
		worker_table_fini(&b.workers);
	}
	assert_true(named > SEEDS * ACTIONS / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(first_flow_is_before_all_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
