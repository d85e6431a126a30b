#include "test/unit/sched/crew_world.h"

#include "core/base/rng.h"
#include "sched/director/model/fair_queue.h"

enum { WAIT_MAX = 400 };

/* A job that waits, or not. */
struct one {
	struct place_in_queue place; /* first */
	struct line *line;
	uint32_t uid, priority, asks;
	uint64_t age;
};

static const char *const asked[] = {"", "disk=ssd", "zone=eu", "zone=us disk=hdd"};

static void wait(struct turns *t, struct one *o, uint64_t age)
{
	o->age = age;
	if (!o->line)
		o->line = turns_know(t, "", on(asked[o->asks]), 0, o->uid, o->priority);
	turns_add(t, o->line, &o->place, age);
}

static struct one *take(struct turns *t)
{
	struct one *o = (void *)turns_first(t);

	if (!o)
		return NULL;
	turns_serve(t, o->line);
	turns_leave(t, o->line, &o->place);
	return o;
}

static void who_waits_for_what_nobody_has_holds_up_no_other(void **state)
{
	struct one one[] = {{.asks = 1, .priority = 9}, {.asks = 1}, {.asks = 2}};
	struct crew crew;
	struct turns t;

	(void)state;
	crew_init(&crew, no_fingerprint);
	turns_init(&t, &crew);
	for (uint32_t i = 0; i < 3; i++)
		wait(&t, &one[i], i + 1);
	assert_ptr_equal(turns_first(&t), &one[0]);
	turns_block(&t, one[0].line->class, false);
	assert_ptr_equal(take(&t), &one[2]);
	assert_null(turns_first(&t));
	turns_wake_all(&t);
	assert_ptr_equal(take(&t), &one[0]);
	assert_ptr_equal(take(&t), &one[1]);
	assert_int_equal(t.count, 0);
	turns_fini(&t);
	assert_int_equal(crew.group[0]->wants, 0);
	crew_fini(&crew);
}

static void when_the_last_one_leaves_nothing_stays_blocked(void **state)
{
	struct one one = {.asks = 1};
	struct crew crew;
	struct turns t;

	(void)state;
	crew_init(&crew, no_fingerprint);
	turns_init(&t, &crew);
	wait(&t, &one, 1);
	turns_block(&t, one.line->class, false);
	turns_leave(&t, one.line, &one.place);
	assert_null(t.blocked);
	wait(&t, &one, 1);
	assert_ptr_equal(turns_first(&t), &one);
	turns_fini(&t);
	crew_fini(&crew);
}

static void who_hands_in_ten_thousand_does_not_shut_out_who_hands_in_one(void **state)
{
	enum { MANY = 10000 };
	struct one *many = calloc(MANY, sizeof(*many)), single[3] = {{.uid = 2}, {.uid = 3}};
	struct crew crew;
	struct turns t;

	(void)state;
	assert_non_null(many);
	crew_init(&crew, no_fingerprint);
	turns_init(&t, &crew);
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
	turns_fini(&t);
	crew_fini(&crew);
	free(many);
}

/* Blocked and woken again and again for a single place, each gets it in turn. */
static void who_was_blocked_keeps_his_turn(void **state)
{
	struct one one[9] = {0};
	struct crew crew;
	struct turns t;
	char order[10] = "";

	(void)state;
	crew_init(&crew, no_fingerprint);
	turns_init(&t, &crew);
	for (uint32_t i = 0; i < 9; i++) {
		one[i].uid = i % 3;
		wait(&t, &one[i], i);
	}
	for (uint32_t i = 0; i < 9; i++) {
		const struct one *o;

		turns_block(&t, one[8].line->class, true);
		assert_null(turns_first(&t));
		turns_wake_all(&t);
		o = take(&t);
		order[i] = (char)('0' + o->uid);
	}
	assert_string_equal(order, "012012012");
	turns_fini(&t);
	crew_fini(&crew);
}

/* Against the plainest queue there is: look at all of them. */
static void it_gives_what_a_plain_search_gives(void **state)
{
	static struct one one[WAIT_MAX];
	uint64_t turn[4][3] = {{0}}, served = 0; /* of a submitter at a priority */
	bool blocked[4] = {false};
	struct crew crew;
	struct turns t;
	struct rng rng;

	(void)state;
	rng_init(&rng, 11);
	crew_init(&crew, no_fingerprint);
	turns_init(&t, &crew);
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
				turns_block(&t, o->line->class, false);
			else
				turns_wake(&t, o->line->class);
		} else if (what < 4 && o->place.waits) {
			turns_leave(&t, o->line, &o->place);
		} else if (what < 6 && !o->place.waits) {
			wait(&t, o, rng_below(&rng, 1000) * WAIT_MAX + (uint64_t)(o - one));
		}
		if (t.count == 0)
			memset(blocked, 0, sizeof(blocked));
		for (uint32_t i = 0; i < WAIT_MAX; i++) {
			struct one *x = &one[i];
			uint64_t a = turn[x->uid][x->priority];
			uint64_t b = best ? turn[best->uid][best->priority] : 0;

			if (!x->place.waits || blocked[x->asks])
				continue;
			if (!best || x->priority > best->priority ||
			    (x->priority == best->priority &&
			     (a < b || (a == b && x->age < best->age))))
				best = x;
		}
		assert_ptr_equal(turns_first(&t), best);
		if (best && what >= 6) {
			assert_ptr_equal(take(&t), best);
			turn[best->uid][best->priority] = ++served;
		}
	}
	turns_fini(&t);
	crew_fini(&crew);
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
