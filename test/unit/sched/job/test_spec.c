#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/job/spec/spec.h"

#define LS BYTES("\x91\xa2ls")
#define EU                                                                                         \
	BYTES("\x91\xa7"                                                                           \
	      "zone=eu")

static enum err through(const struct job_spec *in, struct job_spec *out, struct buffer *b)
{
	struct unpack u;
	struct pack p;
	uint32_t fields;

	buffer_clear(b);
	pack_init(&p, b);
	pack_array(&p, job_spec_field_count(in));
	job_spec_encode(&p, in);
	assert_int_equal(pack_err(&p), OK);
	unpack_init(&u, buffer_bytes(b));
	fields = unpack_array(&u, 1);
	job_spec_decode(&u, fields, out);
	return unpack_err(&u) == OK && !unpack_done(&u) ? ERR_MALFORMED : unpack_err(&u);
}

static void what_is_not_known_is_refused_and_not_skipped(void **state)
{
	struct job_spec in = {.command = LS, .keep = true}, out;
	struct unpack u;
	struct buffer b;

	(void)state;
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(through(&in, &out, &b), OK);
	assert_int_equal(b.data[b.len - 2], 7); /* the tag before the last value */
	b.data[b.len - 2] = 99;
	unpack_init(&u, buffer_bytes(&b));
	job_spec_decode(&u, unpack_array(&u, 1), &out);
	assert_int_equal(unpack_err(&u), ERR_VERSION);
	b.data[b.len - 2] = 1; /* falls */
	unpack_init(&u, buffer_bytes(&b));
	job_spec_decode(&u, unpack_array(&u, 1), &out);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
	buffer_fini(&b);
}

/* The first version takes ten fields, wants a command of at least one word, and skips what stands behind. */
static void the_first_version_refuses_a_task_that_it_would_misread(void **state)
{
	struct job_spec plain = {.command = LS},
			bounded = {.command = LS, .exec_options.limits.memory = 1}, out;
	struct buffer b;

	(void)state;
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(through(&plain, &out, &b), OK);
	assert_int_equal(b.data[0], 0x9a);
	assert_int_equal(b.data[1], 0x91);
	assert_int_equal(through(&bounded, &out, &b), OK);
	assert_int_equal(b.data[0], 0x9b);
	assert_int_equal(b.data[1], 0x90);
	assert_true(bytes_equal(out.command, LS));
	buffer_fini(&b);
}

static void a_task_with_all_it_may_say_comes_back_as_it_was(void **state)
{
	struct job_step step[] = {
		{.name = "build", .command = LS, .retries = 3, .backoff_ms = 10},
		{.name = "test", .command = LS, .constraints = EU, .pause_before = true},
		{.name = "lint", .command = LS, .with_previous = true, .timeout_ms = 7}};
	struct buffer steps, b, again;
	struct job_spec in = {.group = "g",
			      .constraints = EU,
			      .affinity = "a",
			      .not_before_us = 5,
			      .keep = true,
			      .noop = true,
			      .exec_options = {.limits = {1u << 30, 250, 64},
					       .secrets = BYTES("\x92\xa1k\xc4\x01v")},
			      .service = "backup",
			      .dependencies = BYTES("\x92\xa1"
						    "7\xa5ok:7f"),
			      .priority = 3,
			      .on_lost = ON_LOST_HOLD};
	struct job_spec out, twice;

	(void)state;
	buffer_init(&steps, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	buffer_init(&again, JOB_TEXT_MAX);
	assert_int_equal(job_steps_encode(step, 3, &steps), OK);
	in.steps = buffer_bytes(&steps);
	assert_int_equal(through(&in, &out, &b), OK);
	assert_int_equal(out.exec_options.limits.cpu_percent, 250);
	assert_int_equal(out.on_lost, ON_LOST_HOLD);
	assert_int_equal(job_spec_step_count(&out), 3);
	assert_string_equal(job_spec_step(&out, 1).name, "test");
	assert_true(job_spec_step(&out, 1).pause_before);
	assert_true(bytes_equal(job_spec_step(&out, 1).constraints, EU));
	assert_int_equal(job_spec_step(&out, 0).retries, 3);
	assert_true(job_spec_step(&out, 2).with_previous);
	assert_null(job_spec_validate(&out));
	assert_int_equal(through(&out, &twice, &again), OK);
	assert_true(bytes_equal(buffer_bytes(&b), buffer_bytes(&again)));
	buffer_fini(&steps);
	buffer_fini(&b);
	buffer_fini(&again);
}

static void steps_that_make_no_sense_say_why(void **state)
{
	struct job_step step = {.command = LS, .with_previous = true};
	struct job_spec t = {0};
	struct buffer b;

	(void)state;
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(job_steps_encode(&step, 1, &b), OK);
	t.steps = buffer_bytes(&b);
	assert_string_equal(job_spec_validate(&t), "the first step cannot have `beside`");
	buffer_clear(&b);
	step = (struct job_step){.command = LS, .constraints = BYTES("\x91\xa2=x")};
	assert_int_equal(job_steps_encode(&step, 1, &b), OK);
	t.steps = buffer_bytes(&b);
	assert_string_equal(job_spec_validate(&t), "a step's `on` is not label=value");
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
