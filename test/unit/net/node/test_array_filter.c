/* The array that a listing is filtered by. The CLI and the API bound it, but other clients need not. */
#include "test/unit/net/node/scheduler_fixture.h"

#include "core/proto/listing_query.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/usage.h"

/* Sends the encoded arguments with a filter of `len` characters, which names an element. */
static struct rpc_response call_with_filter(uint8_t method, size_t len)
{
	struct listing_query query = {0};
	struct buffer arguments;

	memset(query.array, '-', len); /* dashes are ignored in an id */
	query.array[0] = 'a';
	query.array[len - 2] = '.';
	query.array[len - 1] = '1';
	buffer_init(&arguments, FRAME_MAX);
	assert_int_equal(
		listing_query_encode(method, buffer_bytes(&f.arguments), &query, &arguments), OK);
	buffer_fini(&f.arguments);
	f.arguments = arguments;
	return call(&root, method);
}

static struct rpc_response list_jobs(size_t len)
{
	assert_int_equal(job_list_request_encode(&(struct job_list_request){0}, &f.arguments), OK);
	return call_with_filter(RPC_JOBS, len);
}

static struct rpc_response list_usage(size_t len)
{
	assert_int_equal(usage_request_encode(&(struct usage_request){0}, &f.arguments), OK);
	return call_with_filter(RPC_USAGE, len);
}

static void filter_longer_than_a_job_reference_is_refused(void **state)
{
	(void)state;
	assert_refused(list_jobs(JOB_REF_LEN), NOT_FOUND);
	assert_refused(list_usage(JOB_REF_LEN), NOT_FOUND);
	assert_int_equal(list_jobs(NAME_MAX_LEN).code, EXIT_USAGE);
	assert_int_equal(list_usage(NAME_MAX_LEN).code, EXIT_USAGE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCHEDULER_TEST(filter_longer_than_a_job_reference_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
