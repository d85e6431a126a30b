#include "test/unit/sched/crew_world.h"

#include "core/base/rng.h"
#include "sched/director/model/fair_queue.h"

enum { WAIT_MAX = 400 };

/* A job that waits, or not. */
struct one {
	struct queue_node place; /* first */
	struct job_flow *line;
	uint32_t uid, priority, asks;
	uint64_t age;
};

static const char *const asked[] = {"", "disk=ssd", "zone=eu", "zone=us disk=hdd"};

static void wait(struct fair_queue *t, struct one *o, uint64_t age)
{
	o->age = age;
	if (!o->line)
		o->line = fair_queue_ref_flow(t, "", on(asked[o->asks]), 0, &(struct job_size){0},
					      text_size(o->uid).s, o->priority);
	fair_queue_add(t, o->line, &o->place, age);
}

static struct one *take(struct fair_queue *t)
{
	struct one *o = (void *)fair_queue_first(t);

	if (!o)
		return NULL;
	fair_queue_mark_served(t, o->line);
	fair_queue_remove(t, o->line, &o->place);
	return o;
}

static void who_waits_for_what_nobody_has_holds_up_no_other(void **state)
{
	struct one one[] = {{.asks = 1, .priority = 9}, {.asks = 1}, {.asks = 2}};
	struct worker_table crew;
	struct fair_queue t;

	(void)state;
	worker_table_init(&crew, no_fingerprint);
	fair_queue_init(&t, &crew);
	for (uint32_t i = 0; i < 3; i++)
		wait(&t, &one[i], i + 1);
	assert_ptr_equal(fair_queue_first(&t), &one[0]);
	fair_queue_block(&t, one[0].line->job_class, &(struct class_block){0});
	assert_ptr_equal(take(&t), &one[2]);
	assert_null(fair_queue_first(&t));
	fair_queue_unblock_all(&t);
	assert_ptr_equal(take(&t), &one[0]);
	assert_ptr_equal(take(&t), &one[1]);
	assert_int_equal(t.count, 0);
	fair_queue_fini(&t);
	assert_int_equal(crew.groups[0]->ref_count, 0);
	worker_table_fini(&crew);
}

static void when_the_last_one_leaves_nothing_stays_blocked(void **state)
{
	struct one one = {.asks = 1};
	struct worker_table crew;
	struct fair_queue t;

	(void)state;
	worker_table_init(&crew, no_fingerprint);
	fair_queue_init(&t, &crew);
	wait(&t, &one, 1);
	fair_queue_block(&t, one.line->job_class, &(struct class_block){0});
	fair_queue_remove(&t, one.line, &one.place);
	assert_false(one.line->job_class->blocked);
	wait(&t, &one, 1);
	assert_ptr_equal(fair_queue_first(&t), &one);
	fair_queue_fini(&t);
	worker_table_fini(&crew);
}

static void who_hands_in_ten_thousand_does_not_shut_out_who_hands_in_one(void **state)
{
	enum { MANY = 10000 };
	struct one *many = calloc(MANY, sizeof(*many)), single[3] = {{.uid = 2}, {.uid = 3}};
	struct worker_table crew;
	struct fair_queue t;

	(void)state;
	assert_non_null(many);
	worker_table_init(&crew, no_fingerprint);
	fair_queue_init(&t, &crew);
	for (uint32_t i = 0; i < MANY; i++) {
		many[i].uid = 1;
		wait(&t, &many[i], i);
	}
	assert_ptr_equal(take(&t), &many[0]);
	wait(&t, &single[0], MANY);
	wait(&t, &single[1], MANY + 1);
	assert_ptr_equal(take(&t), &many[1]);
	assert_ptr_equal(take(&t), &single[0]);
	assert_ptr_equal(take(&t), &single[1]);
	/* And who comes again and again takes turns, no more. */
	for (uint32_t i = 0; i < 50; i++) {
		wait(&t, &single[0], MANY + 2 + i);
		assert_ptr_equal(take(&t), &many[2 + i]);
		assert_ptr_equal(take(&t), &single[0]);
	}
	fair_queue_fini(&t);
	worker_table_fini(&crew);
	free(many);
}

/* Blocked and woken again and again for a single place, each gets it in turn. */
static void who_was_blocked_keeps_his_turn(void **state)
{
	struct one one[9] = {0};
	struct worker_table crew;
	struct fair_queue t;
	char order[10] = "";

	(void)state;
	worker_table_init(&crew, no_fingerprint);
	fair_queue_init(&t, &crew);
	for (uint32_t i = 0; i < 9; i++) {
		one[i].uid = i % 3;
		wait(&t, &one[i], i);
	}
	for (uint32_t i = 0; i < 9; i++) {
		const struct one *o;

		fair_queue_block(&t, one[8].line->job_class,
				 &(struct class_block){.wait_mask = WAIT_BIT_GROUP});
		assert_null(fair_queue_first(&t));
		fair_queue_unblock_all(&t);
		o = take(&t);
		order[i] = (char)('0' + o->uid);
	}
	assert_string_equal(order, "012012012");
	fair_queue_fini(&t);
	worker_table_fini(&crew);
}

/* Against the plainest queue there is: look at all of them. */
static void it_gives_what_a_plain_search_gives(void **state)
{
	static struct one one[WAIT_MAX];
	uint64_t turn[4][3] = {{0}}, served = 0; /* of a submitter at a priority */
	bool blocked[4] = {false};
	struct worker_table crew;
	struct fair_queue t;
	struct rng rng;

	(void)state;
	rng_init(&rng, 11);
	worker_table_init(&crew, no_fingerprint);
	fair_queue_init(&t, &crew);
	for (uint32_t i = 0; i < WAIT_MAX; i++) {
		one[i] = (struct one){.uid = i % 4, .priority = i / 4 % 3, .asks = i / 12 % 4};
		wait(&t, &one[i], i); /* all are known from now on */
		if (turn[i % 4][i / 4 % 3] == 0)
			turn[i % 4][i / 4 % 3] = ++served;
	}
	for (uint32_t round = 0; round < 40000; round++) {
		struct one *o = &one[rng_below(&rng, WAIT_MAX)], *best = NULL;
		uint32_t what = (uint32_t)rng_below(&rng, 8);

		if (what == 0) {
			blocked[o->asks] ^= true;
			if (blocked[o->asks])
				fair_queue_block(&t, o->line->job_class, &(struct class_block){0});
			else
				fair_queue_unblock(&t, o->line->job_class);
		} else if (what < 4 && o->place.linked) {
			fair_queue_remove(&t, o->line, &o->place);
		} else if (what < 6 && !o->place.linked) {
			wait(&t, o, rng_below(&rng, 1000) * WAIT_MAX + (uint64_t)(o - one));
		}
		if (t.count == 0)
			memset(blocked, 0, sizeof(blocked));
		for (uint32_t i = 0; i < WAIT_MAX; i++) {
			struct one *x = &one[i];
			uint64_t a = turn[x->uid][x->priority];
			uint64_t b = best ? turn[best->uid][best->priority] : 0;

			if (!x->place.linked || blocked[x->asks])
				continue;
			if (!best || x->priority > best->priority ||
			    (x->priority == best->priority &&
			     (a < b || (a == b && x->age < best->age))))
				best = x;
		}
		assert_ptr_equal(fair_queue_first(&t), best);
		if (best && what >= 6) {
			assert_ptr_equal(take(&t), best);
			turn[best->uid][best->priority] = ++served;
		}
	}
	fair_queue_fini(&t);
	worker_table_fini(&crew);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_waits_for_what_nobody_has_holds_up_no_other),
		cmocka_unit_test(when_the_last_one_leaves_nothing_stays_blocked),
		cmocka_unit_test(who_hands_in_ten_thousand_does_not_shut_out_who_hands_in_one),
		cmocka_unit_test(who_was_blocked_keeps_his_turn),
		cmocka_unit_test(it_gives_what_a_plain_search_gives),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
