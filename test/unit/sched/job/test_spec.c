#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/job/spec.h"

#define LS BYTES("\x91\xa2ls")
#define EU                                                                                         \
	BYTES("\x91\xa7"                                                                           \
	      "zone=eu")

static enum err through(const struct task *in, struct task *out, struct buffer *b)
{
	struct unpack u;
	struct pack p;
	uint32_t fields;

	buffer_clear(b);
	pack_init(&p, b);
	pack_array(&p, task_fields(in));
	task_put(&p, in);
	assert_int_equal(pack_err(&p), OK);
	unpack_init(&u, buffer_bytes(b));
	fields = unpack_array(&u, 1);
	task_get(&u, fields, out);
	return unpack_err(&u) == OK && !unpack_done(&u) ? ERR_MALFORMED : unpack_err(&u);
}

static void what_is_not_known_is_refused_and_not_skipped(void **state)
{
	struct task in = {.command = LS, .keep = true}, out;
	struct unpack u;
	struct buffer b;

	(void)state;
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(through(&in, &out, &b), OK);
	assert_int_equal(b.at[b.len - 2], 7); /* the tag before the last value */
	b.at[b.len - 2] = 99;
	unpack_init(&u, buffer_bytes(&b));
	task_get(&u, unpack_array(&u, 1), &out);
	assert_int_equal(unpack_err(&u), ERR_VERSION);
	b.at[b.len - 2] = 1; /* falls */
	unpack_init(&u, buffer_bytes(&b));
	task_get(&u, unpack_array(&u, 1), &out);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
	buffer_fini(&b);
}

/* The first version takes ten fields, wants a command of at least one word, and skips what stands behind. */
static void the_first_version_refuses_a_task_that_it_would_misread(void **state)
{
	struct task plain = {.command = LS}, bounded = {.command = LS, .terms.bounds.memory = 1},
		    out;
	struct buffer b;

	(void)state;
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(through(&plain, &out, &b), OK);
	assert_int_equal(b.at[0], 0x9a);
	assert_int_equal(b.at[1], 0x91);
	assert_int_equal(through(&bounded, &out, &b), OK);
	assert_int_equal(b.at[0], 0x9b);
	assert_int_equal(b.at[1], 0x90);
	assert_true(bytes_same(out.command, LS));
	buffer_fini(&b);
}

static void a_task_with_all_it_may_say_comes_back_as_it_was(void **state)
{
	struct step step[] = {{.name = "build", .command = LS, .retries = 3, .backoff_ms = 10},
			      {.name = "test", .command = LS, .on = EU, .pause = true},
			      {.name = "lint", .command = LS, .beside = true, .timeout_ms = 7}};
	struct buffer steps, b, again;
	struct task in = {
		.group = "g",
		.on = EU,
		.affinity = "a",
		.not_before_us = 5,
		.keep = true,
		.noop = true,
		.terms = {.bounds = {1u << 30, 250, 64}, .secrets = BYTES("\x92\xa1k\xc4\x01v")},
		.service = "backup",
		.after = BYTES("\x92\xa1"
			       "7\xa5ok:7f"),
		.priority = 3,
		.on_lost = ON_LOST_HOLD};
	struct task out, twice;

	(void)state;
	buffer_init(&steps, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	buffer_init(&again, JOB_TEXT_MAX);
	assert_int_equal(steps_put(step, 3, &steps), OK);
	in.steps = buffer_bytes(&steps);
	assert_int_equal(through(&in, &out, &b), OK);
	assert_int_equal(out.terms.bounds.cpu_percent, 250);
	assert_int_equal(out.on_lost, ON_LOST_HOLD);
	assert_int_equal(task_steps(&out), 3);
	assert_string_equal(task_step(&out, 1).name, "test");
	assert_true(task_step(&out, 1).pause);
	assert_true(bytes_same(task_step(&out, 1).on, EU));
	assert_int_equal(task_step(&out, 0).retries, 3);
	assert_true(task_step(&out, 2).beside);
	assert_null(task_check(&out));
	assert_int_equal(through(&out, &twice, &again), OK);
	assert_true(bytes_same(buffer_bytes(&b), buffer_bytes(&again)));
	buffer_fini(&steps);
	buffer_fini(&b);
	buffer_fini(&again);
}

static void steps_that_make_no_sense_say_why(void **state)
{
	struct step step = {.command = LS, .beside = true};
	struct task t = {0};
	struct buffer b;

	(void)state;
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(steps_put(&step, 1, &b), OK);
	t.steps = buffer_bytes(&b);
	assert_string_equal(task_check(&t), "there is no step before the first to begin beside it");
	buffer_clear(&b);
	step = (struct step){.command = LS, .on = BYTES("\x91\xa2=x")};
	assert_int_equal(steps_put(&step, 1, &b), OK);
	t.steps = buffer_bytes(&b);
	assert_string_equal(task_check(&t), "a step's `on` is not label=value");
	buffer_fini(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_not_known_is_refused_and_not_skipped),
		cmocka_unit_test(the_first_version_refuses_a_task_that_it_would_misread),
		cmocka_unit_test(a_task_with_all_it_may_say_comes_back_as_it_was),
		cmocka_unit_test(steps_that_make_no_sense_say_why),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
