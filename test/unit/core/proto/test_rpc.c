#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/proto/rpc.h"

static const struct id someone = {{7}};

static enum err get_call(struct bytes body)
{
	struct rpc_request got = {.uid = 4242};
	enum err err = rpc_request_decode(body, &got);

	if (err != OK)
		assert_int_equal(got.uid, 4242);
	return err;
}

#define ID16 "\xc4\x10\x07\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
#define NONE "\xc4\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"

static void a_malformed_call_is_refused(void **state)
{
	(void)state;
	assert_int_equal(get_call(BYTES("")), ERR_TRUNCATED);
	assert_int_equal(get_call(BYTES("\x95\x01" ID16 "\0\0\xc4\x01\x90")), OK);
	/* too few fields; another kind; arguments that are no array, two of them, or cut */
	assert_int_equal(get_call(BYTES("\x94\x01" ID16 "\0\xc4\x01\x90")), ERR_MALFORMED);
	assert_int_equal(get_call(BYTES("\x95\xa1x" ID16 "\0\0\xc4\x01\x90")), ERR_MALFORMED);
	assert_int_equal(get_call(BYTES("\x95\x01" ID16 "\0\0\xc4\x01\x05")), ERR_MALFORMED);
	assert_int_equal(get_call(BYTES("\x95\x01" ID16 "\0\0\xc4\x02\x90\x90")), ERR_MALFORMED);
	assert_int_equal(get_call(BYTES("\x95\x01" ID16 "\0\0\xc4\x02\x92\x01")), ERR_MALFORMED);
	assert_int_equal(get_call(BYTES("\x95\x01" ID16 "\0\0\xc4\x00")), ERR_MALFORMED);
	/* something behind */
	assert_int_equal(get_call(BYTES("\x95\x01" ID16 "\0\0\xc4\x01\x90\x01")), ERR_MALFORMED);
}

static void an_unknown_verb_is_of_another_version(void **state)
{
	(void)state;
	assert_int_equal(get_call(BYTES("\x95\x00" ID16 "\0\0\xc4\x01\x90")), ERR_VERSION);
	assert_int_equal(get_call(BYTES("\x95\x7f" ID16 "\0\0\xc4\x01\x90")), ERR_VERSION);
}

static void a_call_to_a_node_names_it(void **state)
{
	(void)state;
	assert_int_equal(get_call(BYTES("\x95\x28" NONE "\0\0\xc4\x01\x90")), ERR_MALFORMED);
	assert_int_equal(get_call(BYTES("\x95\x28" ID16 "\0\0\xc4\x01\x90")), OK);
	assert_int_equal(get_call(BYTES("\x95\x01" NONE "\0\0\xc4\x01\x90")), OK);
}

static void fields_of_a_later_version_are_skipped(void **state)
{
	struct rpc_response answer;

	(void)state;
	assert_int_equal(get_call(BYTES("\x97\x01" ID16 "\0\0\xc4\x01\x90\x00\x81\x01\x02")), OK);
	assert_int_equal(rpc_response_decode(BYTES("\x94\x00\xc4\x00\xa0\x92\x01\x02"), &answer),
			 OK);
}

static void every_verb_travels(void **state)
{
	static const uint8_t verbs[] = {
#define X(name, ...) name,
		RPC_METHODS(X)
#undef X
	};

	(void)state;
	for (size_t i = 0; i < sizeof(verbs); i++) {
		struct rpc_request call = {.method = verbs[i],
					   .node = someone,
					   .uid = 1000,
					   .hops = 2,
					   .arguments = BYTES("\x92\x01\xa1x")};
		struct rpc_request got;
		struct buffer b;

		buffer_init(&b, 100);
		assert_int_equal(rpc_request_encode(&call, &b), OK);
		assert_int_equal(rpc_request_decode(buffer_bytes(&b), &got), OK);
		assert_int_equal(got.method, call.method);
		assert_true(id_equal(got.node, someone));
		assert_int_equal(got.uid, 1000);
		assert_int_equal(got.hops, 2);
		assert_true(bytes_equal(got.arguments, call.arguments));
		buffer_fini(&b);
	}
	assert_int_equal(rpc_method_route(RPC_STATUS), ROUTE_LOCAL);
	assert_int_equal(rpc_method_route(RPC_DIRECTOR_STATUS), ROUTE_SCHEDULER);
	assert_int_equal(rpc_method_route(RPC_SUBMIT), ROUTE_DIRECTOR);
	assert_int_equal(rpc_method_route(RPC_OUTPUT), ROUTE_NODE);
}

static void no_arguments_are_an_array_without_elements(void **state)
{
	struct rpc_request call = {.method = RPC_STATUS}, got;
	struct buffer b;

	(void)state;
	buffer_init(&b, 100);
	assert_int_equal(rpc_request_encode(&call, &b), OK);
	assert_int_equal(rpc_request_decode(buffer_bytes(&b), &got), OK);
	assert_true(bytes_equal(got.arguments, BYTES("\x90")));
	buffer_fini(&b);
}

static void a_malformed_answer_is_refused(void **state)
{
	static const struct {
		const char *at;
		size_t len;
	} bad[] = {
		{"\x92\x00\xc4\x00", 4},         {"\x93\x00\xc4\x01\xa0", 5},
		{"\x93\x00\xa0\xa0", 4},         {"\x93\xcd\x01\x00\xc4\x00\xa0", 7},
		{"\x93\x00\xc4\x00\xa0\x01", 6}, {"\x93\x00\xc4\x00\xa1\0", 6},
	};
	struct rpc_response answer = {.code = 99};

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		assert_int_not_equal(rpc_response_decode(bytes_of(bad[i].at, bad[i].len), &answer),
				     OK);
		assert_int_equal(answer.code, 99);
	}
}

static void a_sentence_too_long_is_cut_and_its_answer_arrives(void **state)
{
	char why[2 * RPC_ERROR_MAX] = "";
	struct rpc_response answer = {EXIT_TIMEOUT, BYTES("body"), bytes_of(why, sizeof(why)),
				      RPC_ERROR_OTHER},
			    got;
	struct buffer b;

	(void)state;
	memset(why, 'w', sizeof(why));
	buffer_init(&b, 4096);
	assert_int_equal(rpc_response_encode(&answer, &b), OK);
	assert_int_equal(rpc_response_decode(buffer_bytes(&b), &got), OK);
	assert_int_equal(got.code, EXIT_TIMEOUT);
	assert_true(bytes_equal(got.body, BYTES("body")));
	assert_int_equal(got.error.len, RPC_ERROR_MAX);
	buffer_fini(&b);
}

static void a_full_buffer_is_left_as_it_was(void **state)
{
	struct rpc_response answer = {0, BYTES("0123456789"), BYTES(""), RPC_ERROR_OTHER};
	struct rpc_request call = {.method = RPC_STATUS};
	struct buffer b;

	(void)state;
	buffer_init(&b, 10);
	assert_int_equal(rpc_response_encode(&answer, &b), ERR_FULL);
	assert_int_equal(rpc_request_encode(&call, &b), ERR_FULL);
	assert_int_equal(b.len, 0);
	buffer_fini(&b);
}

static void a_body_packed_in_place_is_read_as_any(void **state)
{
	struct rpc_response got;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(rpc_response_begin(&b), OK);
	assert_int_equal(buffer_append(&b, BYTES("\x91\x07")), OK);
	assert_int_equal(rpc_response_end(&b), OK);
	assert_int_equal(rpc_response_decode(buffer_bytes(&b), &got), OK);
	assert_int_equal(got.code, EXIT_OK);
	assert_true(bytes_equal(got.body, BYTES("\x91\x07")));
	buffer_fini(&b);
}

static void key_follows_the_marker_and_the_method(void **state)
{
	const struct bytes wire = BYTES("\x97\x7e" NONE "\0\0\xc4\x01\x90\x32\xa1k");
	struct rpc_request request;
	AUTO_BUFFER plain = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER with_token = BUFFER_INIT(FRAME_MAX);

	(void)state;
	assert_int_equal(rpc_request_decode(wire, &request), OK);
	assert_int_equal(rpc_request_encode(&request, &plain), OK);
	assert_true(bytes_equal(buffer_bytes(&plain), wire));
	assert_int_equal(rpc_request_encode_with_token(&request, BYTES("t"), &with_token), OK);
	assert_int_equal(rpc_request_decode(buffer_bytes(&with_token), &request), OK);
	assert_true(request.has_token && request.method == RPC_JOB_ACTION);
	assert_string_equal(request.key, "k");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_body_packed_in_place_is_read_as_any),
		cmocka_unit_test(a_malformed_call_is_refused),
		cmocka_unit_test(an_unknown_verb_is_of_another_version),
		cmocka_unit_test(a_call_to_a_node_names_it),
		cmocka_unit_test(fields_of_a_later_version_are_skipped),
		cmocka_unit_test(key_follows_the_marker_and_the_method),
		cmocka_unit_test(every_verb_travels),
		cmocka_unit_test(no_arguments_are_an_array_without_elements),
		cmocka_unit_test(a_malformed_answer_is_refused),
		cmocka_unit_test(a_sentence_too_long_is_cut_and_its_answer_arrives),
		cmocka_unit_test(a_full_buffer_is_left_as_it_was),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
