/* Only a director that still leads may refuse a request for good. */
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/api/role.h"
#include "sched/shared/api/services.h"
#include "sched/shared/proto/messages/session_protocol.h"
#include "test/unit/sched/director_trace.h"

static const struct question {
	uint8_t method;
	uint8_t code;
	const char *reason;
} questions[] = {
	{RPC_SERVICE, EXIT_ERROR, "no service new"},
	{RPC_SERVICE_SUBMIT, EXIT_USAGE, "no service new"},
	{RPC_CALENDAR_REMOVE, EXIT_ERROR, "no calendar entry new"},
	{RPC_CALENDAR_RUN, EXIT_ERROR, "no calendar entry new"},
	{RPC_CALENDAR_PUT, EXIT_USAGE, "no service new"},
	{RPC_SWITCH_OVER, EXIT_USAGE, "no node is called new"},
	{RPC_SESSION_OPEN, EXIT_ERROR, "no longer exists"},
	{RPC_GROUP_REMOVE, EXIT_USAGE, "no such group"},
	{RPC_WORKER_ADMIN, EXIT_USAGE, "no worker is called new"},
	{RPC_SUBMIT, EXIT_USAGE, "no group new"},
	{RPC_PLAN, EXIT_USAGE, "no group new"},
};

#define QUESTION_COUNT (sizeof(questions) / sizeof(*questions))

static enum err encode_question(uint8_t method, struct buffer *body)
{
	const struct submit_request job = {
		.spec = {.command = BYTES("\x91\xa4true"), .group = "new"}};
	const struct service_submit_request run = {.name = "new"};
	const struct worker_admin_request drain = {.action = WORKER_ACTION_DRAIN, .node = "new"};
	const struct calendar_record entry = {.cron = "* * * * *",
					      .zone_name = "UTC",
					      .service = "new",
					      .settings = BYTES("\x90")};
	const struct session_open_request session = {
		.attempt = {.job = world_id(0x77), .number = 1},
		.spec = {.kind = SESSION_EXEC, .id = world_id(0x78)},
		.command = job.spec.command};

	switch (method) {
	case RPC_CALENDAR_PUT:
		return calendar_put_request_encode(&(struct calendar_put_request){"nightly", entry},
						   body);
	case RPC_SWITCH_OVER:
		return switchover_request_encode(&(struct switchover_request){.to = "new"}, body);
	case RPC_SESSION_OPEN:
		return session_open_request_encode(&session, body);
	case RPC_SERVICE:
		return service_request_encode(&(struct service_request){.name = "new"}, body);
	case RPC_SERVICE_SUBMIT:
	case RPC_CALENDAR_RUN:
		return service_submit_request_encode(&run, body);
	case RPC_CALENDAR_REMOVE:
		return calendar_request_encode(&(struct calendar_request){"new", false}, body);
	case RPC_GROUP_REMOVE:
		return group_request_encode(&(struct group_request){.name = "new"}, body);
	case RPC_WORKER_ADMIN:
		return worker_admin_request_encode(&drain, body);
	default:
		return submit_request_encode(&job, body);
	}
}

static uint64_t ask_question(struct world *w, uint8_t method)
{
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	return ask(w, method, 0, encode_question(method, &body), &body);
}

static void leader_names_what_is_missing(void **state)
{
	struct world *w = empty_world(state);

	for (size_t i = 0; i < QUESTION_COUNT; i++) {
		const struct heard_answer *answer =
			answer_of(w, ask_question(w, questions[i].method));

		if (answer->code != questions[i].code || !strstr(answer->why, questions[i].reason))
			fail_msg("question %zu: code %d, %s", i, answer->code, answer->why);
	}
}

static void deposed_director_has_the_clients_ask_again(void **state)
{
	struct world *w = empty_world(state);
	uint64_t requests[QUESTION_COUNT];

	w->fences_rest = true;
	for (size_t i = 0; i < QUESTION_COUNT; i++)
		requests[i] = ask_question(w, questions[i].method);
	world_lead(w, 1 - w->leader);
	for (size_t i = 0; i < QUESTION_COUNT; i++)
		assert_int_equal(answer_of(w, requests[i])->code, EXIT_NO_DIRECTOR);
}

/* Its successor may have accepted the same submission. */
static void deposed_director_does_not_apply_a_limit(void **state)
{
	struct world *w = empty_world(state);
	struct limit_set_request set = {.owner = LIMITS_DEFAULT_OWNER,
					.change = owner_limits_empty()};
	const struct submit_request job = {.spec.command = BYTES("\x91\xa4true"), .key = "k"};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	uint64_t requests[2];

	set.change.values[LIMIT_QUEUED] = 0;
	(void)ask(w, RPC_LIMIT_SET, 0, limit_set_request_encode(&set, &body), &body);
	for (size_t i = 0; i < 2; i++) {
		buffer_init(&body, FRAME_MAX);
		requests[i] = ask(w, RPC_SUBMIT, 1000, submit_request_encode(&job, &body), &body);
		w->fences_rest = true;
	}
	world_lead(w, 1 - w->leader);
	assert_int_equal(answer_of(w, requests[0])->code, EXIT_DENIED);
	assert_int_equal(answer_of(w, requests[1])->code, EXIT_NO_DIRECTOR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(leader_names_what_is_missing),
		trace_test(deposed_director_has_the_clients_ask_again),
		trace_test(deposed_director_does_not_apply_a_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
