/* Ownership and auditing of jobs, services and calendar entries, through a whole node. */
#include "test/unit/net/node/scheduler_fixture.h"

#include "core/proto/node_rpc.h"
#include "sched/shared/api/audit.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/proto/messages/output_protocol.h"

#define JOB          "[job]\nrun = true\n"
#define JOB_WITH_ENV JOB "env = KEY=private\n[parameter level]\ndefault = 1\n"

static struct rpc_response try_submit(const struct caller *caller, const char *text)
{
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	assert_int_equal(job_file_parse(bytes_str(text), &(struct job_file_options){.path = ""},
					&file, error),
			 OK);
	assert_int_equal(submit_request_encode(&file.submit, &f.arguments), OK);
	job_file_fini(&file);
	return call(caller, RPC_SUBMIT);
}

static struct id submit(const struct caller *caller, const char *text)
{
	struct submit_response response;

	assert_int_equal(submit_response_decode(try_submit(caller, text).body, &response), OK);
	return response.job;
}

static struct rpc_response act(const struct caller *caller, struct id job, enum job_action action)
{
	struct job_action_request request = {.action = action};

	id_format(job, request.prefix);
	assert_int_equal(job_action_request_encode(&request, &f.arguments), OK);
	return call(caller, action == JOB_ACTION_CANCEL ? RPC_JOB_CANCEL : RPC_JOB_ACTION);
}

static struct rpc_response read_output(const struct caller *caller, struct id job)
{
	const struct output_request request = {.attempt = {.job = job, .number = 1}};

	assert_int_equal(output_request_encode(&request, &f.arguments), OK);
	return call(caller, RPC_OUTPUT);
}

static uint32_t audited(const char *text)
{
	run_for(SECOND_US);
	assert_int_equal(audit_request_encode(&(struct audit_request){0}, &f.arguments), OK);
	return occurrences(call(&root, RPC_AUDIT), text);
}

static void operators_manage_only_their_own_jobs(void **state)
{
	const struct caller ci = create_token("ci", ACCESS_OPERATOR),
			    ops = create_token("ops", ACCESS_OPERATOR);
	const struct id job = submit(&ci, JOB), local_job = submit(&helper, JOB);

	(void)state;
	for (enum job_action action = 0; action < JOB_ACTION_COUNT; action++) {
		assert_refused(act(&ops, job, action), FORBIDDEN);
		assert_refused(act(&ops, local_job, action), FORBIDDEN);
	}
	assert_refused(read_output(&ops, job), FORBIDDEN);
	assert_refused(read_output(&ops, (struct id){{1}}), NOT_FOUND);
	assert_int_equal(read_output(&ci, job).code, EXIT_UNAVAILABLE); /* there is no worker */
	assert_ok(act(&ci, job, JOB_ACTION_CANCEL));
	assert_refused(act(&ci, job, JOB_ACTION_RESUME), CONFLICT);
	assert_refused(act(&ci, (struct id){{1}}, JOB_ACTION_CANCEL), NOT_FOUND);
	assert_int_equal(audited("job cancel"), 0);
}

static void actions_on_other_users_jobs_and_events_are_audited(void **state)
{
	const struct caller ci = create_token("ci", ACCESS_OPERATOR),
			    admin = create_token("admin1", ACCESS_ADMIN);
	const struct user_event_request event = {.name = BYTES("deploy")};
	const struct id job = submit(&ci, JOB);
	const uint32_t before = audited("admin1");

	(void)state;
	assert_ok(act(&admin, job, JOB_ACTION_STOP));
	assert_ok(act(&local_user, job, JOB_ACTION_CANCEL));
	assert_ok(act(&admin, submit(&ci, JOB "array = 1-3\n"), JOB_ACTION_CANCEL));
	assert_int_equal(user_event_request_encode(&event, &f.arguments), OK);
	assert_ok(call(&admin, RPC_USER_EVENT));
	assert_int_equal(audited(" of ci"), 3);
	assert_int_equal(audited("deploy"), 1);
	assert_int_equal(audited("admin1"), before + 3);
}

static void no_token_chooses_the_job_user(void **state)
{
	const struct caller admin = create_token("root", ACCESS_ADMIN);

	(void)state;
	assert_refused(try_submit(&admin, JOB "user = root\n"), FORBIDDEN);
}

static void idempotency_keys_are_private(void **state)
{
	const struct caller ci = create_token("ci", ACCESS_OPERATOR),
			    ops = create_token("ops", ACCESS_OPERATOR);
	const struct id job = submit(&ci, JOB "key = k\n");

	(void)state;
	assert_false(id_equal(job, submit(&ops, JOB "key = k\n")));
	assert_false(id_equal(job, submit(&root, JOB "key = k\n")));
	assert_true(id_equal(job, submit(&ci, JOB "key = k\n")));
	assert_refused(try_submit(&ci, JOB "key = k\nname = other\n"), CONFLICT);
	assert_int_equal(try_submit(&ci, JOB "key = t1-00000000000000000000000000000000\n").code,
			 EXIT_CONFIG);
}

static uint64_t send_service(const struct caller *caller, uint8_t method)
{
	const struct service_request request = {.name = "build", .text = BYTES(JOB_WITH_ENV)};

	assert_int_equal(service_request_encode(&request, &f.arguments), OK);
	return send_request(caller, method);
}

static void service_belongs_to_its_author(void **state)
{
	const struct caller ci = create_token("ci", ACCESS_OPERATOR),
			    ops = create_token("ops", ACCESS_OPERATOR),
			    admin = create_token("admin1", ACCESS_ADMIN);

	(void)state;
	assert_ok(await(send_service(&ci, RPC_SERVICE_PUT)));
	assert_ok(await(send_service(&ci, RPC_SERVICE_PUT)));
	assert_refused(await(send_service(&ops, RPC_SERVICE_PUT)), FORBIDDEN);
	assert_refused(await(send_service(&local_user, RPC_SERVICE_REMOVE)), FORBIDDEN);
	assert_int_equal(occurrences(await(send_service(&ci, RPC_SERVICE)), "private"), 1);
	assert_int_equal(occurrences(await(send_service(&ops, RPC_SERVICE)), "KEY=*\n["), 1);
	assert_ok(await(send_service(&admin, RPC_SERVICE_REMOVE)));
	assert_refused(await(send_service(&ci, RPC_SERVICE)), NOT_FOUND);
}

static struct rpc_response call_calendar(const struct caller *caller, uint8_t method)
{
	assert_int_equal(
		calendar_request_encode(&(struct calendar_request){"tick", true}, &f.arguments),
		OK);
	return call(caller, method);
}

static void calendar_entry_and_its_runs_belong_to_its_author(void **state)
{
	const struct caller author = create_token("author1", ACCESS_OPERATOR),
			    ops = create_token("ops", ACCESS_OPERATOR);
	const struct calendar_record record = {.cron = "* * * * *",
					       .zone_name = "UTC",
					       .settings = BYTES("\x91\xadlevel=private"),
					       .text = BYTES(JOB_WITH_ENV),
					       .uid = principal_uid("ops"),
					       .owner = "ops"};

	(void)state;
	assert_int_equal(calendar_put_request_encode(&(struct calendar_put_request){"tick", record},
						     &f.arguments),
			 OK);
	assert_ok(call(&author, RPC_CALENDAR_PUT));
	assert_refused(call_calendar(&ops, RPC_CALENDAR_PAUSE), FORBIDDEN);
	assert_refused(call_calendar(&ops, RPC_CALENDAR_REMOVE), FORBIDDEN);
	assert_true(occurrences(call_calendar(&author, RPC_CALENDAR), "private") >= 2);
	assert_int_equal(occurrences(call_calendar(&ops, RPC_CALENDAR), "private"), 0);
	assert_int_equal(occurrences(call(&ops, RPC_CALENDARS), "private"), 0);
	run_for(60 * SECOND_US);
	assert_int_equal(
		job_list_request_encode(&(struct job_list_request){.limit = 10}, &f.arguments), OK);
	assert_int_equal(occurrences(call(&root, RPC_JOBS), "author1"), 1);
}

static void concurrent_actions_each_evict_an_audit_record(void **state)
{
	(void)state;
	for (uint32_t i = 1; i <= AUDIT_MAX + 100; i++) {
		const uint64_t id = send_service(&root, RPC_SERVICE_PUT);

		if (i % 50 == 0)
			assert_ok(await(id));
	}
	assert_int_equal(audited("service put"), AUDIT_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCHEDULER_TEST(operators_manage_only_their_own_jobs),
		SCHEDULER_TEST(actions_on_other_users_jobs_and_events_are_audited),
		SCHEDULER_TEST(no_token_chooses_the_job_user),
		SCHEDULER_TEST(idempotency_keys_are_private),
		SCHEDULER_TEST(service_belongs_to_its_author),
		SCHEDULER_TEST(calendar_entry_and_its_runs_belong_to_its_author),
		SCHEDULER_TEST(concurrent_actions_each_evict_an_audit_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
