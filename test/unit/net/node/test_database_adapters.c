/* The etcd and DynamoDB adapters, with responses that the labs' servers rarely or never send. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "net/fetch/reader.h"
#include "net/node/database_open.h"

#define SECOND_US UINT64_C(1000000)
#define ETCD_OK   "{'header':{'revision':'7'}}"
#define KVS(list) "{'header':{'revision':'7'},'kvs':[" list "]}"
#define KV_A      "{'key':'L3dpdGFuL2MvYQ==','value':'MQ=='}" /* /witan/c/a */
#define KV_B      "{'value':'Mg==','key':'L3dpdGFuL2MvYg=='}"
#define CANCELLED(first, second)                                                                   \
	"{'__type':'x#TransactionCanceledException','CancellationReasons':[{'Code':'" first        \
	"'},{'Code':'" second "'}]}"

static struct config config;
static struct database *database;
static struct outbox *outbox;
static struct buffer strings;
static uint64_t now_us;
static bool uses_role;
static uint32_t result_count;
static struct database_result result;
static char message[DATABASE_MESSAGE_MAX];

static const char *get_env(const char *name)
{
	if (uses_role)
		return strcmp(name, "AWS_CONTAINER_CREDENTIALS_FULL_URI") ? NULL
									  : "https://role.test";
	return strstr(name, "ACCESS_KEY") ? "key" : NULL;
}

static void on_result(void *context, const struct database_result *latest, struct outbox *effects)
{
	(void)context;
	(void)effects;
	result = *latest;
	result_count++;
	snprintf(message, sizeof(message), "%s", latest->message);
}

static void open_database(const char *settings)
{
	char text[256], error[CONFIG_ERROR_MAX];

	snprintf(text, sizeof(text), "[store]\ndynamodb_region = eu-west-1\n%s\n", settings);
	config_init(&config);
	assert_int_equal(config_parse_file(&config, "test.conf", bytes_str(text), error), OK);
	database = database_open(&config, "c", get_env, 1);
	database->on_result = on_result;
	outbox = outbox_open();
	buffer_init(&strings, FETCH_MESSAGE_MAX);
	now_us = SECOND_US;
}

static int close_database(void **state)
{
	(void)state;
	database->ops->close(database);
	outbox_close(outbox);
	buffer_fini(&strings);
	uses_role = false;
	return 0;
}

static void submit(enum database_operation operation)
{
	const struct database_request request = {.operation = operation,
						 .timeout_ms = 2000,
						 .key = BYTES("a"),
						 .last_key = BYTES("b"),
						 .value = BYTES("1"),
						 .limit = 2};

	result_count = 0;
	database->ops->submit(database, &request, now_us, now_us, outbox);
	assert_int_equal(result_count, 0);
}

static void run_timer(void)
{
	now_us = database->ops->deadline_us(database);
	assert_true(now_us != UINT64_MAX);
	database->ops->turn(database, now_us, now_us, outbox);
}

/* The request that was sent `age` requests before the latest. */
static struct fetch_request sent(size_t age)
{
	const struct bytes body = outbox_at(outbox, outbox_count(outbox) - 1 - age)->fetch.body;
	struct fetch_request request;

	assert_true(fetch_request_is_database(body));
	assert_int_equal(fetch_request_decode(body, &strings, &request), OK);
	return request;
}

/* `json` has single quotes in place of double ones. */
static void respond(size_t age, uint32_t status, const char *json)
{
	struct event event = {.kind = EVENT_FETCHED, .now_us = now_us, .wall_us = now_us};
	const struct fetch_request request = sent(age);
	struct buffer body;
	char text[512];

	snprintf(text, sizeof(text), "%s", json);
	for (char *quote; (quote = strchr(text, '\'')) != NULL;)
		*quote = '"';
	buffer_init(&body, FETCH_MESSAGE_MAX);
	reader_build_response(&request, status, BYTES(""), bytes_str(text), &body);
	event.fetched.token = outbox_at(outbox, outbox_count(outbox) - 1 - age)->fetch.token;
	event.fetched.body = buffer_bytes(&body);
	database->ops->step(database, &event, outbox);
	buffer_fini(&body);
}

/* Give every attempt the same response. */
static void expect(enum database_status expected, enum database_operation operation,
		   uint32_t status, const char *json)
{
	submit(operation);
	for (respond(0, status, json); result_count == 0; respond(0, status, json))
		run_timer();
	assert_int_equal(result_count, 1);
	assert_int_equal(result.status, expected);
}

static void etcd_errors_are_classified(void **state)
{
	(void)state;
	open_database("store = etcd\netcd_hosts = one");
	expect(DATABASE_CONFLICT, DATABASE_SWAP, 200, ETCD_OK);
	expect(DATABASE_TOO_BIG, DATABASE_SWAP, 400,
	       "{'message':'etcdserver: request is too large'}");
	expect(DATABASE_THROTTLED, DATABASE_SWAP, 429,
	       "{'message':'etcdserver: too many requests'}");
	expect(DATABASE_UNAVAILABLE, DATABASE_GET, 503, "{'message':'no leader\\n\\u001b'}");
	assert_string_equal(message, "etcd at http://one:2379: no leader?"
				     "?");
}

static void invalid_pages_are_not_taken_for_data(void **state)
{
	static const char *const invalid[] = {
		"{}",
		"<html>",
		KVS(KV_B "," KV_A),
		KVS(KV_A "," KV_B "," KV_B),
		KVS("{'key':'L3dpdGFuL2QvYQ==','value':'MQ=='}"), /* of cluster d */
		KVS("{'key':'L3dpdGFuL2MvYQ==','value':'!'}"),
		KVS("{'key':'L3dpdGFuL2MvYQ=='}"),
		"{'header':{'revision':'7'},'more':true}",
	};

	(void)state;
	open_database("store = etcd\netcd_hosts = one");
	expect(DATABASE_OK, DATABASE_LIST, 200, KVS(KV_A "," KV_B));
	assert_int_equal(result.record_count, 2);
	expect(DATABASE_UNAVAILABLE, DATABASE_GET, 200, KVS(KV_B));
	for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++)
		expect(DATABASE_UNAVAILABLE, DATABASE_LIST, 200, invalid[i]);
}

static void hanging_member_is_left_within_the_timeout(void **state)
{
	(void)state;
	open_database("store = etcd\netcd_hosts = one  https://[fd00::2]:1/ , three");
	submit(DATABASE_GET);
	run_timer();
	assert_string_equal(sent(0).url, "https://[fd00::2]:1/v3/kv/range");
	respond(1, 200, ETCD_OK); /* too late */
	assert_int_equal(result_count, 0);
	run_timer();
	assert_int_equal(result.status, DATABASE_TIMEOUT);
	assert_int_equal(now_us, 3 * SECOND_US);
	submit(DATABASE_GET);
	assert_string_equal(sent(0).url, "http://three:2379/v3/kv/range");
}

static void login_outlives_its_call(void **state)
{
	(void)state;
	open_database("store = etcd\netcd_hosts = one\netcd_user = ci");
	submit(DATABASE_GET);
	run_timer();
	assert_int_equal(result_count, 1);
	assert_int_equal(outbox_count(outbox), 1);
	respond(0, 200, "{'token':'first'}");
	submit(DATABASE_GET);
	assert_non_null(strstr(sent(0).headers, "Authorization: first"));
	respond(0, 401, "{'message':'etcdserver: invalid auth token'}");
	assert_null(strstr(sent(0).headers, "Authorization"));
	respond(0, 200, "{'token':'two\\nlines'}");
	assert_int_equal(result.status, DATABASE_UNAVAILABLE);
}

static void dynamodb_errors_are_classified(void **state)
{
	(void)state;
	open_database("store = dynamodb");
	expect(DATABASE_CONFLICT, DATABASE_SWAP, 400,
	       CANCELLED("ConditionalCheckFailed", "ThrottlingError"));
	assert_string_equal(sent(0).url, "https://dynamodb.eu-west-1.amazonaws.com/");
	expect(DATABASE_THROTTLED, DATABASE_SWAP, 400, CANCELLED("None", "ThrottlingError"));
	expect(DATABASE_THROTTLED, DATABASE_SWAP, 400, CANCELLED("TransactionConflict", "None"));
	expect(DATABASE_UNAVAILABLE, DATABASE_SWAP, 400, CANCELLED("None", "ValidationError"));
	expect(DATABASE_THROTTLED, DATABASE_GET, 400, "{'__type':'x#RequestLimitExceeded'}");
	expect(DATABASE_UNAVAILABLE, DATABASE_GET, 503, "");
	expect(DATABASE_CREDENTIALS, DATABASE_GET, 400,
	       "{'__type':'x#InvalidSignatureException','message':'bad\\nx-amz-security-token:t'}");
	assert_null(strstr(message, "security-token"));
}

static void credential_refresh_does_not_delay_calls(void **state)
{
	(void)state;
	uses_role = true;
	open_database("store = dynamodb");
	submit(DATABASE_GET);
	respond(0, 200,
		"{'AccessKeyId':'old','SecretAccessKey':'s','Expiration':'1970-01-01T01:00:00Z'}");
	respond(0, 200, "{}");
	now_us = 3400 * SECOND_US;
	expect(DATABASE_OK, DATABASE_GET, 200, "{}");
	assert_string_equal(sent(1).url, "https://role.test");
	respond(1, 500, "");
	expect(DATABASE_OK, DATABASE_GET, 200, "{}");
	assert_string_equal(sent(1).access_key, "old"); /* no second refresh yet */
	now_us = 3700 * SECOND_US;
	expect(DATABASE_CREDENTIALS, DATABASE_GET, 500, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(etcd_errors_are_classified, close_database),
		cmocka_unit_test_teardown(invalid_pages_are_not_taken_for_data, close_database),
		cmocka_unit_test_teardown(hanging_member_is_left_within_the_timeout,
					  close_database),
		cmocka_unit_test_teardown(login_outlives_its_call, close_database),
		cmocka_unit_test_teardown(dynamodb_errors_are_classified, close_database),
		cmocka_unit_test_teardown(credential_refresh_does_not_delay_calls, close_database),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
