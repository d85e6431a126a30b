/* Orders with limits and secrets, at a worker whose keeper can hold them, or not. */
#include "test/unit/sched/worker_world.h"

#define SWORDFISH                                                                                  \
	BYTES("\x92\xa2"                                                                           \
	      "DB\xc4\x09swordfish")

static void say_order_on(struct world *w, uint8_t number, const struct exec_options *terms)
{
	SAY(w, anna, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(4),
				 .serial = w->serial[anna.b[0]],
				 .attempt = job(number),
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x90"),
				 .options = *terms});
}

static bool is_on_disk(const struct world *w, const char *text)
{
	for (uint32_t i = 0; i < w->files; i++)
		if (w->file[i].bytes.len > 0 &&
		    memmem(w->file[i].bytes.data, w->file[i].bytes.len, text, strlen(text)))
			return true;
	return false;
}

static void what_it_can_not_hold_it_refuses(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	join(w, 4);
	assert_int_equal(last_attach(w).capabilities, EXEC_CAP_MEMORY | EXEC_CAP_SECRETS);
	say_order_on(w, 1, &(struct exec_options){.limits.cpu_percent = 50});
	assert_int_equal(reported_kind(w, 1, &r), REPORT_REFUSED);
	assert_string_equal(
		r.reason,
		"cannot enforce --cpu: the worker has no delegated cgroup (see job_cgroup)");
	assert_int_equal(w->spawns, 0);
	say_order_on(w, 2, &(struct exec_options){.limits.memory = 1u << 30});
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void the_director_is_told_what_the_next_keeper_can_hold(void **state)
{
	struct world *w = world_make();

	(void)state;
	w->can_hold = EXEC_CAP_SECRETS;
	join(w, 4);
	w->can_hold = EXEC_CAP_SECRETS | EXEC_CAP_CPU;
	keeper_dies(w);
	pass(w, SECOND);
	assert_int_equal(last_attach(w).capabilities, EXEC_CAP_SECRETS | EXEC_CAP_CPU);
	world_end(w);
}

static void a_secret_reaches_the_child_and_never_the_disk(void **state)
{
	struct world *w = world_make();

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	say_attached(w, anna, 4);
	say_order_on(
		w, 1,
		&(struct exec_options){.secrets = SWORDFISH}); /* no lease: its order is written */
	assert_true(is_on_disk(w, "true"));
	assert_false(is_on_disk(w, "swordfish"));
	say_lease(w, anna, 4);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(w->secrets, SWORDFISH.len);
	world_end(w);
}

static void a_secret_that_went_with_its_agent_is_no_reason_to_begin_without(void **state)
{
	struct world *w = world_make();
	struct attempt_report r;

	(void)state;
	meet(w, anna, "anna");
	pass(w, SECOND);
	say_attached(w, anna, 4);
	say_order_on(w, 1, &(struct exec_options){.secrets = SWORDFISH}); /* no lease: only taken */
	restart(w);
	join(w, 4);
	assert_int_equal(w->spawns, 0);
	assert_int_equal(reported_kind(w, 1, &r), REPORT_REFUSED);
	assert_string_equal(r.reason, "the worker restarted and no longer has the job's secrets");
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_it_can_not_hold_it_refuses),
		cmocka_unit_test(the_director_is_told_what_the_next_keeper_can_hold),
		cmocka_unit_test(a_secret_reaches_the_child_and_never_the_disk),
		cmocka_unit_test(a_secret_that_went_with_its_agent_is_no_reason_to_begin_without),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
