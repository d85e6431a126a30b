/* When a worker isolates jobs, and what it does if its keeper cannot. */
#include "test/unit/sched/worker_world.h"

#include "core/base/text.h"
#include "sched/worker/internal.h"

static void isolation_starts_with_the_conversion(void **state)
{
	struct trust trust = {0};
	const struct isolation isolation = {.config = {.in_secure_mode = true, .trust = &trust},
					    .isolation_test.result = SELF_TEST_PASSED};
	const struct assignment assignment = {.owner = "ops", .user = "witan"};
	char owner[NAME_MAX_LEN + 1];

	(void)state;
	assert_false(isolation_is_needed(&isolation, &assignment));
	assert_null(isolation_refusal(&isolation, &assignment));
	trust.mode = TRUST_CONVERTING;
	assert_true(isolation_is_needed(&isolation, &assignment));
	isolation_owner(&assignment, owner);
	assert_string_equal(owner, "ops");
	assert_string_equal(isolation_status(&isolation), ISOLATION_ON);
	assert_non_null(isolation_refusal(&isolation, &assignment));
}

static void jobs_without_an_owner_are_isolated_from_each_other(void **state)
{
	char first[NAME_MAX_LEN + 1], second[NAME_MAX_LEN + 1];

	(void)state;
	isolation_owner(&(struct assignment){.attempt = job(1)}, first);
	isolation_owner(&(struct assignment){.attempt = job(2)}, second);
	assert_string_not_equal(first, "");
	assert_string_not_equal(first, second);
}

static void keeper_that_cannot_isolate_gets_no_job_after_the_conversion(void **state)
{
	struct world *w = world_make();
	struct attempt_report report;
	struct trust trust = {0};

	(void)state;
	w->worker->isolation.config =
		(struct isolation_config){.in_secure_mode = true, .trust = &trust};
	join(w, 4);
	const struct id director = w->worker->session.director.id;
	say_order(w, director, 4, 1);
	trust.mode = TRUST_SECURE;
	say_order(w, director, 4, 2);
	pass(w, SECOND);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(last_attach(w).slots, 0);
	assert_int_equal(last_attach(w).self_test.result, SELF_TEST_FAILED);
	say_attached(w, director, 4);
	say_lease(w, director, 4);
	assert_int_equal(reported_kind(w, 2, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

/* --- Other users' jobs --- */

static const struct job_author alice = {.is_known = true, .uid = 1000, .account = "alice"};
static const struct job_author ci = {.is_known = true, .uid = 0x80000001, .login = "ci"};
static const struct job_author linked_ci = {
	.is_known = true, .uid = 0x80000001, .login = "ci", .account = "alice"};

static struct {
	bool is_isolated, has_tmpdir, has_socket, has_tmpdir_variable;
} spawned;

static void record_spawn(const struct spawn_request *spawn)
{
	memset(&spawned, 0, sizeof(spawned));
	spawned.is_isolated = spawn->isolated_owner[0] != '\0';
	spawned.has_tmpdir = spawn->tmpdir_key != 0;
	for (const char *const *entry = spawn->env; *entry; entry++) {
		spawned.has_socket |= text_has_prefix(*entry, "WITAN_SOCKET=");
		spawned.has_tmpdir_variable |= strstr(*entry, "TMPDIR=") != NULL;
	}
}

static struct world *agent_of_alice(enum self_test_result isolation_result)
{
	struct world *w = world_make();

	w->isolation_test.result = isolation_result;
	w->on_spawn = record_spawn;
	w->worker->isolation.config = (struct isolation_config){
		.other_users = true, .user = {.uid = 1000, .account = "alice"}};
	snprintf(w->worker->socket, sizeof(w->worker->socket), "/run/socket");
	join(w, 4);
	return w;
}

static struct assignment assignment_of(struct world *w, uint8_t number, struct job_author author)
{
	return (struct assignment){.fence = fence_of(4),
				   .serial = w->serial[w->worker->session.director.id.b[0]],
				   .attempt = job(number),
				   .command = BYTES("\x91\xa4true"),
				   .env = BYTES("\x90"),
				   .owner = "owner",
				   .authors = {author, author}};
}

static void deliver(struct world *w, uint8_t type, struct assignment assignment)
{
	SAY(w, w->worker->session.director.id, type, assignment_encode, &assignment);
}

static void isolated_job_has_a_tmpdir_and_no_socket(void **state)
{
	struct world *w = agent_of_alice(SELF_TEST_PASSED);

	(void)state;
	assert_string_equal(last_attach(w).own_jobs_only.cause, "");
	deliver(w, FRAME_ASSIGNMENT, assignment_of(w, 1, alice));
	assert_true(spawned.has_socket);
	assert_false(spawned.is_isolated || spawned.has_tmpdir);
	deliver(w, FRAME_ASSIGNMENT, assignment_of(w, 2, ci));
	assert_true(spawned.is_isolated && spawned.has_tmpdir);
	assert_false(spawned.has_socket || spawned.has_tmpdir_variable);
	world_end(w);
}

static void session_stays_isolated_after_a_link(void **state)
{
	struct world *w = agent_of_alice(SELF_TEST_PASSED);
	struct assignment session = assignment_of(w, 1, linked_ci);

	(void)state;
	deliver(w, FRAME_ASSIGNMENT, assignment_of(w, 1, ci));
	w->worker->capabilities |= EXEC_CAP_SUPERVISION;
	session.options.session = (struct session_spec){.kind = SESSION_EXEC, .id = {{5}}};
	deliver(w, FRAME_SESSION, session);
	assert_int_equal(w->spawns, 2);
	assert_true(spawned.is_isolated && spawned.has_tmpdir);
	world_end(w);
}

static void step_stays_isolated_after_a_link(void **state)
{
	struct world *w = agent_of_alice(SELF_TEST_PASSED);
	struct assignment first = assignment_of(w, 1, ci), second = assignment_of(w, 1, linked_ci);

	(void)state;
	first.run = second.run = 1;
	first.creates_workdir = true;
	second.attempt.step = 1;
	deliver(w, FRAME_ASSIGNMENT, first);
	deliver(w, FRAME_ASSIGNMENT, second);
	assert_int_equal(w->spawns, 2);
	assert_true(spawned.is_isolated);
	world_end(w);
}

static void run_step(struct world *w, uint32_t step, struct job_author author)
{
	struct assignment assignment = assignment_of(w, 1, author);

	assignment.run = 1;
	assignment.creates_workdir = step == 0;
	assignment.attempt.step = step;
	deliver(w, FRAME_ASSIGNMENT, assignment);
	assert_int_equal(w->spawns, step + 1);
	child_exits(w, w->pid, 0);
}

static void restart_agent_of_alice(struct world *w)
{
	const struct isolation_config config = w->worker->isolation.config;

	restart(w);
	w->worker->isolation.config = config;
	join(w, 4);
}

static void step_stays_isolated_after_a_link_and_a_restart(void **state)
{
	struct world *w = agent_of_alice(SELF_TEST_PASSED);

	(void)state;
	run_step(w, 0, ci);
	restart_agent_of_alice(w);
	run_step(w, 1, linked_ci);
	assert_true(spawned.is_isolated);
	world_end(w);
}

static void own_step_stays_plain_after_a_restart(void **state)
{
	struct world *w = agent_of_alice(SELF_TEST_PASSED);

	(void)state;
	run_step(w, 0, linked_ci);
	restart_agent_of_alice(w);
	run_step(w, 1, linked_ci);
	assert_false(spawned.is_isolated);
	world_end(w);
}

static void linked_step_does_not_wait_for_isolation_that_has_broken(void **state)
{
	struct world *w = agent_of_alice(SELF_TEST_PASSED);

	(void)state;
	run_step(w, 0, ci);
	w->isolation_test.result = SELF_TEST_FAILED;
	keeper_dies(w);
	join(w, 4);
	run_step(w, 1, linked_ci);
	assert_false(spawned.is_isolated);
	world_end(w);
}

static void worker_that_cannot_isolate_runs_only_its_own_jobs(void **state)
{
	struct world *w = agent_of_alice(SELF_TEST_NONE);
	const struct attach_request attach = last_attach(w);
	struct attempt_report report;

	(void)state;
	assert_true(attach.slots > 0);
	assert_string_not_equal(attach.own_jobs_only.cause, "");
	assert_string_equal(attach.own_jobs_only.user.account, "alice");
	assert_null(strstr(w->log, "isolat"));
	deliver(w, FRAME_ASSIGNMENT, assignment_of(w, 1, ci));
	assert_int_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	assert_int_equal(w->spawns, 0);
	deliver(w, FRAME_ASSIGNMENT, assignment_of(w, 2, alice));
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

static void login_cannot_escape_through_the_user_of_a_service(void **state)
{
	const struct isolation isolation = {.config.other_users = true};
	const struct job_author root = {.is_known = true};
	struct assignment assignment = {.user = "postgres", .authors = {root, root}};

	(void)state;
	assert_null(isolation_refusal(&isolation, &assignment));
	assignment.authors.submitter = ci;
	assert_non_null(isolation_refusal(&isolation, &assignment));
}

static bool isolates_owner(const struct isolation *isolation, const char *owner)
{
	struct assignment assignment = {0};

	snprintf(assignment.owner, sizeof(assignment.owner), "%s", owner);
	return isolation_is_needed(isolation, &assignment);
}

static void owner_decides_if_the_director_sends_no_authors(void **state)
{
	struct trust trust = {0};
	const struct isolation isolation = {.config = {.other_users = true,
						       .user = {.uid = 1000, .account = "alice"},
						       .trust = &trust}};

	(void)state;
	assert_false(isolates_owner(&isolation, "uid 1001"));
	assert_true(isolates_owner(&isolation, "alice"));
	assert_true(isolates_owner(&isolation, ""));
	trust.mode = TRUST_SECURE;
	assert_true(isolates_owner(&isolation, "uid 1001"));
	assert_false(isolates_owner(&isolation, "uid 1000"));
	assert_false(isolates_owner(&isolation, "uid 0"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(isolation_starts_with_the_conversion),
		cmocka_unit_test(jobs_without_an_owner_are_isolated_from_each_other),
		cmocka_unit_test(keeper_that_cannot_isolate_gets_no_job_after_the_conversion),
		cmocka_unit_test(isolated_job_has_a_tmpdir_and_no_socket),
		cmocka_unit_test(session_stays_isolated_after_a_link),
		cmocka_unit_test(step_stays_isolated_after_a_link),
		cmocka_unit_test(step_stays_isolated_after_a_link_and_a_restart),
		cmocka_unit_test(own_step_stays_plain_after_a_restart),
		cmocka_unit_test(linked_step_does_not_wait_for_isolation_that_has_broken),
		cmocka_unit_test(worker_that_cannot_isolate_runs_only_its_own_jobs),
		cmocka_unit_test(login_cannot_escape_through_the_user_of_a_service),
		cmocka_unit_test(owner_decides_if_the_director_sends_no_authors),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
