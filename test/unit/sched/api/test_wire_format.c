/* Exact bytes of director RPC bodies. Escapes are octal: \22N starts an array of N elements,
 * \24N a string of N bytes, \302 is false and \303 is true. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/api/audit.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/role.h"
#include "sched/shared/api/services.h"
#include "sched/shared/api/workers.h"

static void expect_and_clear(struct buffer *actual, struct bytes expected)
{
	assert_int_equal(actual->len, expected.len);
	assert_memory_equal(actual->data, expected.data, expected.len);
	buffer_clear(actual);
}

/* `value` encodes to `literal`, which survives a round trip and is rejected when truncated. */
#define EXPECT_WIRE(codec, value, literal)                                                         \
	do {                                                                                       \
		struct bytes wire = BYTES(literal);                                                \
		typeof(value) decoded;                                                             \
		struct buffer out;                                                                 \
                                                                                                   \
		buffer_init(&out, 256);                                                            \
		assert_int_equal(codec##_encode(&(value), &out), OK);                              \
		expect_and_clear(&out, wire);                                                      \
		assert_int_equal(codec##_decode(wire, &decoded), OK);                              \
		for (size_t len = 0; len < wire.len; len++)                                        \
			assert_int_not_equal(codec##_decode(bytes_of(wire.data, len), &decoded),   \
					     OK);                                                  \
		assert_int_equal(codec##_encode(&decoded, &out), OK);                              \
		expect_and_clear(&out, wire);                                                      \
		buffer_fini(&out);                                                                 \
	} while (0)

static void worker_admin_bytes(void **state)
{
	struct worker_admin_request request = {
		.action = WORKER_ACTION_DRAIN, .node = "w", .has_deadline = true, .deadline_ms = 5};
	struct worker_admin_response response = {"w", 2, true, false, false, false};

	(void)state;
	EXPECT_WIRE(worker_admin_request, request, "\224\245drain\241w\303\005");
	EXPECT_WIRE(worker_admin_response, response, "\223\241w\002\303");
	response.removal_is_pending = true;
	EXPECT_WIRE(worker_admin_response, response, "\224\241w\002\303\303");
	request.reason[0] = 'r';
	response.has_reason = true;
	EXPECT_WIRE(worker_admin_request, request, "\226\245drain\241w\303\005\302\241r");
	EXPECT_WIRE(worker_admin_response, response, "\225\241w\002\303\303\303");
}

static void worker_action_names_are_stable(void **state)
{
	static const char *const names[WORKER_ACTION_COUNT] = {
		"look", "drain", "disable", "enable", "remove", "restore", "discard", "leave"};
	enum worker_action parsed;

	(void)state;
	for (enum worker_action action = 0; action < WORKER_ACTION_COUNT; action++) {
		assert_true(worker_action_parse(names[action], &parsed));
		assert_int_equal(parsed, action);
	}
}

static void invalid_worker_admin_requests_are_rejected(void **state)
{
	const struct bytes invalid[] = {
		BYTES("\224\244kick\241w\302\000"),                  /* unknown action */
		BYTES("\224\245drain\240\302\000"),                  /* no node */
		BYTES("\224\245drain\241w\303\316\377\377\377\377"), /* deadline too late */
		BYTES("\224\245drain\241w\302\000\000"),             /* trailing byte */
	};
	struct worker_admin_request request;

	(void)state;
	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++)
		assert_int_equal(worker_admin_request_decode(invalid[i], &request), ERR_MALFORMED);
}

static void switchover_bytes(void **state)
{
	struct switchover_request waiting = {.to = "b", .wait = true}, forced = {.force = true};
	struct role_change change = {.from = "a", .to = "b", .took_ms = 7};

	(void)state;
	EXPECT_WIRE(switchover_request, waiting, "\224\241b\303\302\302");
	EXPECT_WIRE(switchover_request, forced, "\224\240\302\303\302");
	EXPECT_WIRE(switchover_response, change, "\223\241b\241a\007");
}

static void drill_bytes(void **state)
{
	struct epoch epoch = {.generation = 1, .term = 2};
	struct drill_request start = {.start = true}, result = {.epoch = epoch};
	struct role_change change = {.from = "a", .to = "b", .took_ms = 7};

	(void)state;
	EXPECT_WIRE(drill_request, start, "\220");
	EXPECT_WIRE(drill_request, result, "\222\001\002");
	EXPECT_WIRE(drill_start_response, epoch, "\222\001\002");
	EXPECT_WIRE(drill_result_response, change, "\223\241a\241b\007");
}

static void audit_bytes(void **state)
{
	struct audit_request request = {.limit = 3};

	(void)state;
	EXPECT_WIRE(audit_request, request, "\221\003");
}

static void group_bytes(void **state)
{
	struct group_request request = {"g"};
	struct group_record record = {.policy = POLICY_LEAST_LOADED, .max_active = 5};
	struct group_set_request set = {"g", BYTES("xy"), GROUP_FIELD_MAX_ACTIVE};

	(void)state;
	EXPECT_WIRE(group_request, request, "\221\241g");
	EXPECT_WIRE(group_record, record, "\224\002\005\220\220");
	EXPECT_WIRE(group_set_request, set, "\223\241g\304\002xy\004");
}

static void group_set_without_mask_replaces_all_fields(void **state)
{
	struct group_set_request set;

	(void)state;
	assert_int_equal(group_set_request_decode(BYTES("\222\241g\304\002xy"), &set), OK);
	assert_int_equal(set.fields, GROUP_FIELDS_ALL);
}

static void job_bytes(void **state)
{
	struct job_action_request action = {.prefix = "ab", .action = JOB_ACTION_SKIP, .step = "s"};
	struct job_list_request list = {.all = true, .limit = 4};
	struct job_wait_request wait = {.prefix = "ab", .cursor = 3, .wait_ms = 6};
	struct submit_request submit = {.key = "k",
					.spec = {.command = BYTES("\221\242ls"), .priority = 7}};
	struct submit_response response = {.position = 1};

	(void)state;
	memset(response.job.b, 'j', sizeof(response.job.b));
	EXPECT_WIRE(job_action_request, action, "\223\242ab\005\241s");
	EXPECT_WIRE(job_list_request, list, "\223\303\004\302");
	EXPECT_WIRE(job_wait_request, wait, "\223\242ab\003\006");
	EXPECT_WIRE(submit_request, submit,
		    "\233\241k\221\242ls\220\240\240\240\000\000\007\000\000");
	EXPECT_WIRE(submit_response, response, "\222\304\020jjjjjjjjjjjjjjjj\001");
}

static void job_status_bytes(void **state)
{
	struct job_status status = {.state = JOB_EXECUTING,
				    .step = 1,
				    .attempt = 2,
				    .exit_code = 3,
				    .reason = "r",
				    .out_size = 5,
				    .out_tail = BYTES("o"),
				    .unknown = true,
				    .cursor = 6,
				    .step_count = 7,
				    .worker_name = "n"};

	(void)state;
	memset(status.job.b, 'j', sizeof(status.job.b));
	memset(status.worker.b, 'w', sizeof(status.worker.b));
	EXPECT_WIRE(job_status, status,
		    "\334\000\025\304\020jjjjjjjjjjjjjjjj\004\304\020wwwwwwwwwwwwwwww"
		    "\001\002\003\000\241r\005\000\304\001o\304\000\303\006\302"
		    "\007\220\220\241n\220\302");
}

static void service_and_calendar_bytes(void **state)
{
	struct service_request request = {"s", BYTES("t")};
	struct service_submit_request submit = {
		.key = "k", .name = "s", .settings = BYTES("\221\243a=b"), .not_before_us = 2};
	struct buffer calendar;

	(void)state;
	EXPECT_WIRE(service_request, request, "\222\241s\241t");
	EXPECT_WIRE(service_submit_request, submit, "\224\241k\241s\221\243a=b\002");
	buffer_init(&calendar, 64);
	assert_int_equal(calendar_request_encode(&(struct calendar_request){"c", true}, &calendar),
			 OK);
	expect_and_clear(&calendar, BYTES("\222\241c\303"));
	buffer_fini(&calendar);
}

static void fields_from_newer_versions_are_skipped(void **state)
{
	struct worker_admin_request admin;
	struct switchover_request switchover;
	struct group_set_request set;
	struct role_change change;

	(void)state;
	assert_int_equal(worker_admin_request_decode(
				 BYTES("\231\244look\241w\302\000\302\240\302\000\220"), &admin),
			 OK);
	assert_int_equal(switchover_request_decode(BYTES("\225\240\302\302\302\220"), &switchover),
			 OK);
	assert_int_equal(group_set_request_decode(BYTES("\224\241g\304\000\001\220"), &set), OK);
	assert_int_equal(switchover_response_decode(BYTES("\224\240\240\001\220"), &change), OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(worker_admin_bytes),
		cmocka_unit_test(worker_action_names_are_stable),
		cmocka_unit_test(invalid_worker_admin_requests_are_rejected),
		cmocka_unit_test(switchover_bytes),
		cmocka_unit_test(drill_bytes),
		cmocka_unit_test(audit_bytes),
		cmocka_unit_test(group_bytes),
		cmocka_unit_test(group_set_without_mask_replaces_all_fields),
		cmocka_unit_test(job_bytes),
		cmocka_unit_test(job_status_bytes),
		cmocka_unit_test(service_and_calendar_bytes),
		cmocka_unit_test(fields_from_newer_versions_are_skipped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
