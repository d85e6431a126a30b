/* Validation, retries and output streams of the HTTP API. test/lab/api/api covers every route. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/http/api/operations.h"
#include "net/http/api/value.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/job_output.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "test/unit/net/http/api/fake_exchange.h"

#define JOB(fields) "POST /v1/jobs\n{'command':['true']" fields "}"

static const struct rpc_response no_director = {.code = EXIT_NO_DIRECTOR};
static const struct rpc_response outcome_unknown = {.code = EXIT_NO_DIRECTOR,
						    .kind = RPC_ERROR_OUTCOME_UNKNOWN};
static struct fake f;
static struct buffer body = {.limit = FRAME_MAX};

/* Tests write ' for ". */
static struct bytes requote(const char *text, char out[512])
{
	assert_true(strlen(text) < 512);
	for (size_t i = 0; text[i]; i++)
		out[i] = (char)(text[i] == '\'' ? '"' : text[i]);
	return bytes_of(out, strlen(text));
}

static void request(const char *text)
{
	static char storage[512];

	fake_fini(&f);
	fake_init(&f, requote(text, storage));
}

static void expect_output(const char *text)
{
	char storage[512];
	const struct bytes expected = requote(text, storage);

	if (!memmem(f.output.data, f.output.len, expected.data, expected.len))
		fail_msg("no %s in %.*s", text, (int)f.output.len, (const char *)f.output.data);
}

static void answer(enum rpc_method method, enum err encoded)
{
	assert_int_equal(f.rpc.method, method);
	assert_int_equal(encoded, OK);
	fake_answer(&f, (struct rpc_response){.body = buffer_bytes(&body)});
	buffer_clear(&body);
}

static void invalid_input_names_the_field(void **state)
{
	static const char *const cases[][2] = {
		{JOB(",'priorty':1"), "did you mean `priority`?','field':'priorty'"},
		{JOB(",'priority':101"), "'priority'"},
		{JOB(",'priority':-1"), "'priority'"},
		{JOB(",'priority':1.5"), "'priority'"},
		{JOB(",'keep':'yes'"), "'keep'"},
		{JOB(",'env':{'A':1}"), "'env.A'"},
		{JOB(",'env':{'A':'\\u0000'}"), "'env.A'"},
		{JOB(",'env':{'A=B':''}"), "'env'"},
		{JOB(",'secrets':{'1':''}"), "'secrets'"},
		{JOB(",'constraints':['a=b','c']"), "'constraints[1]'"},
		{JOB(",'on_lost':'retry'"), "restart, fail, hold"},
		{JOB(",'array':{'first':2,'last':1}"), "'array.last'"},
		{JOB(",'array':{'last':1}"), "'array.first'"},
		{JOB(",'start_at':'tomorrow'"), "'start_at'"},
		{JOB(",'after':['ok:1']"), "'after'"},
		{JOB(",'file':'x'"), "'command'"},
		{JOB(",'steps':[{'name':'a','command':[null]}]"), "'steps[0].command[0]'"},
		{"POST /v1/jobs\n{'file':'[job]\\nrun = a\\nsecret = A=file'}", "'secrets'"},
		{"POST /v1/jobs Idempotency-Key=", "'Idempotency-Key'"},
		{"POST /v1/events Idempotency-Key=a\n{'name':'a'}", "'Idempotency-Key'"},
		{"POST /v1/jobs/1/retry Idempotency-Key=", "'Idempotency-Key'"},
		{"POST /v1/jobs/1/cancel\n{'force':true}", "'force'"},
		{"GET /v1/jobs?limit=0", "'limit'"},
		{"GET /v1/jobs?limit=1&limit=2", "'limit'"},
		{"GET /v1/jobs?limit=1.5", "'limit'"},
		{"GET /v1/jobs?limit[]=1", "'limit[]'"},
		{"GET /v1/jobs?state[x]=done", "'state[x]'"},
		{"GET /v1/jobs?state=done&state=busy", "'state[1]'"},
		{"POST /v1/jobs/cancel?name=a&since=", "'since'"},
		{JOB(",'timeout_ms':1e300"), "'timeout_ms'"},
		{"GET /v1/jobs?state=done,busy", "'state[1]'"},
		{"GET /v1/jobs?name=\xff", "'name'"},
		{"GET /v1/status?x", "'x'"},
		{"GET /v1/jobs/1/output/stream Last-Event-ID=1.1.0", "'Last-Event-ID'"},
		{"PUT /v1/calendar/a\n{'cron':'never','command':['a']}", "'cron'"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		request(cases[i][0]);
		assert_int_equal(f.status, 400);
		assert_null(f.rpc_done);
		expect_output(cases[i][1]);
	}
}

static void times_follow_rfc_3339(void **state)
{
	static const char *const invalid[] = {
		"2030-01-01T24:00:00Z", "2030-13-01T00:00:00Z",  "2030-01-01T00:60:00Z",
		"2030-01-01T00:00:61Z", "2030-02-30T00:00:00Z",  "2030-01-01T00:00:00",
		"2030-1-1T0:0:0Z",      "2030-01-01T00:00:00.Z", "2030-01-01T00:00:00+24:00"};
	uint64_t us;

	(void)state;
	assert_true(value_parse_time("1970-01-01t01:30:02.2500001+01:30", &us));
	assert_int_equal(us, 2250000);
	assert_true(value_parse_time("1970-01-01T00:00:00-00:01", &us));
	assert_int_equal(us, 60000000);
	assert_true(value_parse_time("1970-01-01 23:59:60Z", &us));
	assert_int_equal(us, 86400000000);
	assert_true(value_parse_time("1969-12-31T23:00:01-01:00", &us));
	assert_int_equal(us, 1000000);
	assert_true(value_parse_time("0001-01-01T00:00:00Z", &us));
	assert_int_equal(us, 0);
	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++)
		assert_false(value_parse_time(invalid[i], &us));
}

static void choices_match_the_enums(void **state)
{
	const char *const *states = api_schema_find(api_job_list.query, "state")->choices;
	const char *const *policies = api_schema_find(api_group_put.body, "policy")->choices;

	(void)state;
	for (enum job_state i = JOB_PENDING; i < JOB_STATE_COUNT; i++)
		assert_string_equal(states[i - JOB_PENDING], job_state_name(i));
	for (enum group_policy i = 0; i < POLICY_COUNT; i++)
		assert_string_equal(policies[i], group_policy_names[i]);
}

static struct submit_request submitted(void)
{
	struct submit_request submit;

	assert_int_equal(submit_request_decode(f.rpc.arguments, &submit), OK);
	return submit;
}

static void submit_is_retried_with_one_key_until_the_window_ends(void **state)
{
	(void)state;
	request(JOB(",'name':null,'run_as':'ci'"));
	const struct submit_request first = submitted();

	assert_true(first.key[0]);
	assert_string_equal(first.spec.user, "ci");
	while (!f.finished) {
		assert_string_equal(submitted().key, first.key);
		fake_answer(&f, outcome_unknown);
	}
	assert_int_equal(f.status, 503);
	assert_in_range(f.x.now_us / 1000, API_RETRY_WINDOW_MS,
			API_RETRY_WINDOW_MS + API_RETRY_MAX_MS);
}

static void clock_skew_replaces_the_key_only_on_the_first_try(void **state)
{
	(void)state;
	request(JOB(""));
	fake_answer(&f, (struct rpc_response){.code = EXIT_CONFIG});
	assert_int_equal(submitted().key[0], 'k');
	request(JOB(""));
	fake_answer(&f, outcome_unknown);
	fake_answer(&f, (struct rpc_response){.code = EXIT_CONFIG});
	assert_true(f.finished);
}

static void action_is_repeated_only_with_its_key(void **state)
{
	(void)state;
	request("POST /v1/jobs/1/skip");
	const struct rpc_request first = f.rpc;

	fake_answer(&f, outcome_unknown);
	assert_true(!f.finished && first.key[0]);
	assert_string_equal(f.rpc.key, first.key);
	fake_answer(&f, (struct rpc_response){.code = EXIT_USAGE});
	assert_int_equal(f.status, 400);
	request("POST /v1/director/switch-over");
	fake_answer(&f, no_director);
	assert_int_equal(f.status, 503);
}

/* --- output --- */

static void answer_status(enum job_state state, uint32_t attempt, uint8_t worker)
{
	const struct job_status status = {.job = {{1}},
					  .state = state,
					  .worker = {{worker}},
					  .attempt = attempt,
					  .step_count = 1};

	answer(RPC_JOB_WAIT, job_status_encode(&status, &body));
}

static void open_stream(const char *text, enum job_state state, uint8_t worker)
{
	request(text);
	answer_status(state, 1, worker);
	fake_answer(&f, (struct rpc_response){.code = EXIT_UNAVAILABLE}); /* the permission probe */
}

static void answer_output(uint64_t offset, const char *data, bool eof)
{
	const struct output_chunk chunk = {.eof = eof,
					   .total = {offset + strlen(data)},
					   .offset = {offset},
					   .body = {bytes_str(data)}};

	answer(RPC_OUTPUT, output_chunk_encode(&chunk, &body));
}

static void split_character_stays_text(void **state)
{
	(void)state;
	open_stream("GET /v1/jobs/01/output/stream", JOB_EXECUTING, 1);
	answer_output(0, "a\xe2", false);
	expect_output("id: 1.1.1.0\n");
	answer_output(2, "\x82", false);
	answer_output(3, "\xac\xf0", true);
	expect_output("'text':'€','base64':null");
	expect_output("'base64':'8A=='");
	expect_output("id: 1.1.5.0\n");
}

static void stream_reports_a_lost_attempt_and_follows_the_next(void **state)
{
	(void)state;
	open_stream("GET /v1/jobs/01/output/stream", JOB_EXECUTING, 1);
	while (f.rpc.method != RPC_OUTPUT || f.rpc.node.b[0] != 2) {
		assert_true(f.x.now_us / 2000 < OUTPUT_PATIENCE_MS);
		if (f.rpc.method == RPC_OUTPUT)
			fake_answer(&f, (struct rpc_response){.code = EXIT_UNAVAILABLE});
		else
			answer_status(JOB_EXECUTING, 2, 2);
	}
	expect_output("event: gap");
	answer_output(0, "again", true);
	expect_output("id: 1.2.5.0\n");
	fake_answer(&f, no_director);
	answer_status(JOB_DONE, 2, 2);
	expect_output("event: end");
	assert_true(f.finished);
}

static void resuming_a_requeued_job_searches_the_workers(void **state)
{
	(void)state;
	open_stream("GET /v1/jobs/01/output/stream Last-Event-ID=1.1.5.0", JOB_QUEUED, 0);
	assert_int_equal(f.rpc.method, RPC_WORKERS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(invalid_input_names_the_field),
		cmocka_unit_test(times_follow_rfc_3339),
		cmocka_unit_test(choices_match_the_enums),
		cmocka_unit_test(submit_is_retried_with_one_key_until_the_window_ends),
		cmocka_unit_test(clock_skew_replaces_the_key_only_on_the_first_try),
		cmocka_unit_test(action_is_repeated_only_with_its_key),
		cmocka_unit_test(split_character_stays_text),
		cmocka_unit_test(stream_reports_a_lost_attempt_and_follows_the_next),
		cmocka_unit_test(resuming_a_requeued_job_searches_the_workers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
