/* Directories that the steps of a job share: found, missed, and removed whatever gets lost. */
#include "sched/worker/workdir_table.h"
#include "test/unit/sched/worker_world.h"

/* Step `step` of job 1, whose first attempt was `run`. */
static void say_step(struct world *w, uint32_t step, uint32_t run, bool begins)
{
	struct attempt attempt = job(1);

	attempt.step = step;
	SAY(w, anna, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(4),
				 .serial = w->serial[anna.b[0]],
				 .attempt = attempt,
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x90"),
				 .run = run,
				 .creates_workdir = begins});
}

static void say_over(struct world *w, uint32_t step, uint32_t number, bool over)
{
	struct attempt attempt = job(1);

	attempt.step = step;
	attempt.number = number;
	SAY(w, anna, FRAME_REPORT_ACK, report_ack_encode,
	    &(struct report_ack){
		    .fence = fence_of(4), .attempt = attempt, .release_workdir = over});
}

static bool is_there(struct world *w, uint32_t run)
{
	char name[FILE_NAME_MAX + 1];

	snprintf(name, sizeof(name), "%.140s/made", workdir_path(job(1).job, run).s);
	return file_find(w, name) != NULL;
}

/* Whether it was asked to what end that directory is still there, since the posts were forgotten. */
static bool asked(struct world *w, uint32_t run)
{
	struct attempt_report r;

	for (uint32_t i = 0; i < w->posts; i++)
		if (w->post[i].type == FRAME_REPORT &&
		    attempt_report_decode(buffer_bytes(&w->post[i].body), &r) == OK &&
		    r.kind == REPORT_IDLE_WORKDIR && r.attempt.number == run)
			return true;
	return false;
}

static void a_step_whose_directory_is_not_here_is_refused(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	say_step(w, 0, 7, false);
	assert_int_equal(w->spawns, 0);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_REFUSED);
	assert_int_equal(r.code, REFUSAL_NO_WORKDIR);
	world_end(w);
}

static void a_step_whose_directory_somebody_removed_is_refused(void **state)
{
	struct world *w = world_make();
	struct attempt second = job(1);
	struct attempt_report r = {0};

	(void)state;
	second.step = 1;
	join(w, 4);
	say_step(w, 0, 1, true);
	child_exits(w, w->pid, 0);
	say_over(w, 0, 1, false);
	file_drop(w, "spool");
	forget_posts(w);
	say_step(w, 1, 1, false);
	assert_int_equal(w->spawns, 1);
	const struct said *s = last_post(w, FRAME_REPORT);
	assert_non_null(s);
	assert_int_equal(attempt_report_decode(buffer_bytes(&s->body), &r), OK);
	assert_true(attempt_equal(r.attempt, second));
	assert_int_equal(r.kind, REPORT_REFUSED);
	assert_int_equal(r.code, REFUSAL_NO_WORKDIR);
	world_end(w);
}

static void steps_share_a_directory_that_outlives_them(void **state)
{
	struct world *w = world_make();
	char first[sizeof(w->directory)];

	(void)state;
	join(w, 4);
	say_step(w, 0, 1, true);
	memcpy(first, w->directory, sizeof(first));
	assert_non_null(strstr(first, workdir_path(job(1).job, 1).s));
	child_exits(w, w->pid, 0);
	say_over(w, 0, 1, false);
	assert_true(is_there(w, 1));
	say_step(w, 1, 1, false);
	assert_int_equal(w->spawns, 2);
	assert_string_equal(w->directory, first);
	say_over(w, 0, 1, true); /* it came late: a step is in it */
	assert_true(is_there(w, 1));
	child_exits(w, w->pid, 0);
	say_over(w, 1, 1, true);
	assert_false(is_there(w, 1));
	world_end(w);
}

static void a_directory_that_nobody_spoke_of_is_asked_about(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_step(w, 0, 1, true);
	child_exits(w, w->pid, 0);
	say_over(w, 0, 1, false);
	pass(w, 59 * SECOND);
	assert_false(asked(w, 1));
	say_attached(w, anna, 4); /* it may have let go for want of leases */
	pass(w, 2 * SECOND);
	forget_posts(w);
	restart(w);
	join(w, 4);
	assert_true(asked(w, 1));
	say_over(w, STEPS_MAX, 1, false);
	assert_true(is_there(w, 1));
	say_over(w, STEPS_MAX, 1, true);
	assert_false(is_there(w, 1));
	world_end(w);
}

static void of_those_that_are_idle_the_oldest_goes_above_a_bound(void **state)
{
	struct workdir_table h = {0};
	struct id id = {{1}};

	(void)state;
	for (uint32_t i = 1; i <= IDLE_WORKDIRS_MAX; i++)
		workdir_table_add(&h, id, i)->idle_since_us = 1000 - i;
	assert_null(workdir_table_find_excess(&h));
	workdir_table_add(&h, id, 1000); /* in use */
	assert_null(workdir_table_find_excess(&h));
	workdir_table_add(&h, id, 1001)->idle_since_us = 2000;
	assert_int_equal(workdir_table_find_excess(&h)->run, IDLE_WORKDIRS_MAX);
	workdir_table_remove(&h, workdir_table_find_excess(&h));
	assert_null(workdir_table_find_excess(&h));
	assert_null(workdir_table_find(&h, id, IDLE_WORKDIRS_MAX));
	workdir_table_fini(&h);
}

static void only_names_that_we_print_are_homes(void **state)
{
	struct id id;
	uint32_t run = 0;
	char text[FILE_NAME_MAX];

	(void)state;
	snprintf(text, sizeof(text), "%s", workdir_path(job(1).job, 12).s + strlen("spool/"));
	assert_int_equal(workdir_parse_name(text, &id, &run), OK);
	assert_true(id_equal(id, job(1).job));
	assert_int_equal(run, 12);
	snprintf(text, sizeof(text), "%s", spool_path(job(1), "").s + strlen("spool/"));
	assert_int_equal(workdir_parse_name(text, &id, &run), ERR_MALFORMED);
	assert_int_equal(workdir_parse_name("epoch", &id, &run), ERR_MALFORMED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_step_whose_directory_is_not_here_is_refused),
		cmocka_unit_test(a_step_whose_directory_somebody_removed_is_refused),
		cmocka_unit_test(steps_share_a_directory_that_outlives_them),
		cmocka_unit_test(a_directory_that_nobody_spoke_of_is_asked_about),
		cmocka_unit_test(of_those_that_are_idle_the_oldest_goes_above_a_bound),
		cmocka_unit_test(only_names_that_we_print_are_homes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
