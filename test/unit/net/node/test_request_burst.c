/* One read can hold thousands of requests, whose responses together would overfill the outbox. */
#include "test/unit/net/node/scheduler_fixture.h"

#define TOKEN_COUNT 500u

/* Returns the number of requests in `input`, which is then as full as a read can be. */
static uint32_t fill_with_requests(struct buffer *input, uint8_t method)
{
	const struct rpc_request request = {.method = method,
					    .arguments = buffer_bytes(&f.arguments)};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	uint32_t count = 0;

	assert_int_equal(rpc_request_encode(&request, &body), OK);
	buffer_clear(&f.arguments);
	while (frame_encode(&(struct frame){FRAME_REQUEST, 1, buffer_bytes(&body)}, input) == OK)
		count++;
	return count;
}

static void count_responses(uint32_t *answered, uint32_t *refused)
{
	struct rpc_response response;
	struct frame frame;

	for (size_t i = 0; i < outbox_count(f.outbox); i++) {
		struct effect effect = *outbox_at(f.outbox, i);

		while (effect.kind == EFFECT_OUTPUT &&
		       frame_reader_next(&f.reader, &effect.stream.body, &frame) == OK) {
			assert_int_equal(rpc_response_decode(frame.body, &response), OK);
			*answered += response.code == EXIT_OK;
			*refused += response.code == EXIT_NO_DIRECTOR;
		}
	}
	outbox_clear(f.outbox);
}

static void requests_beyond_the_outbox_are_told_to_retry(void **state)
{
	AUTO_BUFFER input = BUFFER_INIT(INPUT_MAX);
	uint32_t answered = 0, refused = 0;
	char name[NAME_MAX_LEN + 1];

	(void)state;
	for (uint32_t i = 0; i < TOKEN_COUNT; i++) {
		snprintf(name, sizeof(name), "a-token-that-makes-the-listing-long-%u", i);
		create_token(name, ACCESS_VIEWER);
	}
	const size_t response_len =
		await(send_access(&root, RPC_TOKENS, (struct access_request){0})).body.len;

	assert_int_equal(access_request_encode(&(struct access_request){0}, &f.arguments), OK);
	const uint32_t count = fill_with_requests(&input, RPC_TOKENS);

	assert_true(count * response_len > OUTBOX_BYTES_MAX);
	step((struct event){.kind = EVENT_INPUT,
			    .stream = {.conn = root.uid + 1, .body = buffer_bytes(&input)}});
	count_responses(&answered, &refused);
	assert_true(answered * response_len > CHANNEL_QUEUE_MAX);
	assert_int_equal(answered + refused, count);
	assert_ok(call(&root, RPC_STATUS));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCHEDULER_TEST(requests_beyond_the_outbox_are_told_to_retry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
