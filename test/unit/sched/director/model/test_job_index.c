#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"

enum { JOBS = 300 };

static struct job job_number(uint32_t n, enum job_state state)
{
	struct job job = {.state = state,
			  .submitted_us = 1000 + n,
			  .spec = {.command = BYTES("\x91\xa1x"), .priority = n % 3}};

	/* Half of the ids share the bits that the table begins with. */
	job.id.b[0] = n % 2 ? (uint8_t)n : 0;
	job.id.b[14] = (uint8_t)(n >> 8);
	job.id.b[15] = (uint8_t)n;
	if (job_state_is_assigned(state)) {
		job.attempt = 1;
		job.worker = (struct id){{(uint8_t)(1 + n % 4)}};
	}
	if (job_state_is_ended(state))
		job.ended_us = 5000 - n;
	return job;
}

static void a_busy_job_waits_in_no_queue(void **state)
{
	struct job job = job_number(1, JOB_QUEUED);
	struct job_index l;
	struct worker_table crew;
	struct job_entry *e;

	(void)state;
	worker_table_init(&crew);
	job_index_init(&l, &crew);
	e = job_index_update(&l, &job);
	assert_true(job_index_may_start(&l, e));
	job_index_set_pending(&l, e, 5);
	assert_false(job_index_may_start(&l, e));
	assert_false(job_entry_is_committed(e));
	job_index_set_pending(&l, e, 0);
	assert_true(job_index_may_start(&l, e));
	job_index_fini(&l);
	worker_table_fini(&crew);
}

static void a_held_job_takes_a_slot_until_it_ends(void **state)
{
	struct job job = job_number(1, JOB_QUEUED);
	struct job_index l;
	struct worker_table crew;
	struct job_entry *e;
	struct worker_entry *h;

	(void)state;
	worker_table_init(&crew);
	job_index_init(&l, &crew);
	h = worker_table_add(&crew, (struct id){{9}});
	e = job_index_update(&l, &job);
	job_assign(&job, h->id, 1, 2);
	job_index_update(&l, &job);
	assert_ptr_equal(e->worker, h);
	assert_int_equal(h->used_slots, 1);
	assert_true(job_entry_is_unknown(e)); /* nobody is attached */
	worker_entry_move_session(h, WORKER_SESSION_ATTACHING);
	assert_false(job_entry_is_unknown(e));
	job_fail(&job, "why", 3);
	job_index_update(&l, &job);
	assert_int_equal(h->used_slots, 0);
	assert_null(worker_jobs_first(h));
	assert_int_equal(l.active.count, 0);
	assert_int_equal(l.ended.count, 1);
	job_index_remove(&l, e);
	assert_null(job_index_find(&l, job.id));
	job_index_fini(&l);
	worker_table_fini(&crew);
}

/* Every promise of the header, by looking at everything. */
static void check(const struct job_index *l, const bool *there, const enum job_state *now)
{
	uint32_t active = 0, ended = 0, used = 0, held = 0;

	for (uint32_t n = 0; n < JOBS; n++) {
		struct job job = job_number(n, JOB_QUEUED);
		const struct job_entry *e = job_index_find(l, job.id);

		assert_int_equal(e != NULL, there[n]);
		if (!e)
			continue;
		assert_int_equal(e->state, now[n]);
		assert_int_equal(e->queue_node.linked, e->state == JOB_QUEUED);
		assert_int_equal(e->worker != NULL, job_state_is_assigned(e->state));
		held += e->worker != NULL;
		active += !job_state_is_ended(e->state);
		ended += job_state_is_ended(e->state);
	}
	for (uint32_t i = 0; i < l->workers->count; i++) {
		uint32_t count = 0;

		for (const struct job_entry *e = worker_jobs_first(l->workers->entries[i]); e;
		     e = worker_jobs_next(e))
			count++;
		assert_int_equal(count, l->workers->entries[i]->used_slots);
		used += count;
	}
	assert_int_equal(used, held);
	assert_int_equal(l->active.count, active);
	assert_int_equal(l->ended.count, ended);
	assert_int_equal(l->count, active + ended);
}

static void it_stays_whole_whatever_comes_and_goes(void **state)
{
	static const enum job_state states[] = {JOB_QUEUED, JOB_EXECUTING, JOB_CANCELLING, JOB_DONE,
						JOB_FAILED};
	static bool there[JOBS];
	static enum job_state now[JOBS];
	struct job_index l;
	struct worker_table crew;
	struct rng rng;

	(void)state;
	rng_init(&rng, 5);
	worker_table_init(&crew);
	job_index_init(&l, &crew);
	for (uint32_t round = 0; round < 20000; round++) {
		uint32_t n = (uint32_t)rng_below(&rng, JOBS);
		struct job job = job_number(n, states[rng_below(&rng, 5)]);
		struct job_entry *e = job_index_find(&l, job.id);

		if (e && rng_below(&rng, 3) == 0) {
			job_index_remove(&l, e);
			there[n] = false;
		} else if (e && rng_below(&rng, 3) == 0) {
			job_index_set_pending(&l, e, e->pending_token ? 0 : 7);
		} else {
			job_index_update(&l, &job);
			there[n] = true;
			now[n] = job.state;
		}
		if (round % 100 == 0)
			check(&l, there, now);
	}
	check(&l, there, now);
	job_index_fini(&l);
	worker_table_fini(&crew);
}

static void it_is_read_from_the_map_in_the_orders_it_keeps(void **state)
{
	struct kv *map = kv_open(1 << 20);
	struct job_index l;
	struct worker_table crew;
	struct buffer b;
	uint32_t bad = 0, count = 0;
	uint64_t before = 0;

	(void)state;
	buffer_init(&b, JOB_RECORD_MAX);
	worker_table_init(&crew);
	job_index_init(&l, &crew);
	for (uint32_t n = 0; n < JOBS; n++) {
		struct job job = job_number(n, n % 3 == 0 ? JOB_DONE : JOB_QUEUED);
		struct state_key key = state_key_job(job.id);

		buffer_clear(&b);
		assert_int_equal(job_encode(&job, &b), OK);
		assert_int_equal(kv_put(map, state_key_bytes(&key), buffer_bytes(&b)), OK);
	}
	assert_int_equal(kv_put(map, BYTES("job/0123456789abcdef"), BYTES("junk")), OK);
	assert_int_equal(kv_put(map, BYTES("key/x"), BYTES("junk")), OK);
	for (int twice = 0; twice < 2; twice++)
		job_index_load(&l, map, &bad);
	assert_int_equal(bad, 1);
	assert_int_equal(l.count, JOBS);
	for (const struct job_entry *e = job_list_first(&l.active); e;
	     e = job_list_next(e), count++) {
		assert_true(e->submitted_us > before);
		before = e->submitted_us;
	}
	assert_int_equal(count, JOBS - JOBS / 3);
	before = 0;
	for (const struct job_entry *e = job_list_first(&l.ended); e; e = job_list_next(e)) {
		assert_true(e->ended_us > before);
		before = e->ended_us;
	}
	assert_int_equal(l.fair_queue.count, JOBS - JOBS / 3);
	job_index_fini(&l);
	worker_table_fini(&crew);
	buffer_fini(&b);
	kv_close(map);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_busy_job_waits_in_no_queue),
		cmocka_unit_test(a_held_job_takes_a_slot_until_it_ends),
		cmocka_unit_test(it_stays_whole_whatever_comes_and_goes),
		cmocka_unit_test(it_is_read_from_the_map_in_the_orders_it_keeps),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
