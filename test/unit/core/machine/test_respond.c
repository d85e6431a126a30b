#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/machine/respond.h"

static void expect_code(struct bytes body, uint8_t code)
{
	struct outbox *outbox = outbox_open();
	struct rpc_response received;

	outbox_respond(outbox, &(struct peer){0}, PURPOSE_LOCAL, 7,
		       (struct rpc_response){.code = EXIT_OK, .body = body});
	assert_int_equal(outbox_count(outbox), 1);
	const struct effect *effect = outbox_at(outbox, 0);

	assert_int_equal(effect->frame.type, FRAME_RESPONSE);
	assert_int_equal(effect->frame.request_id, 7);
	assert_int_equal(rpc_response_decode(effect->frame.body, &received), OK);
	assert_int_equal(received.code, code);
	assert_true(bytes_equal(received.body, code == EXIT_OK ? body : BYTES("")));
	outbox_close(outbox);
}

static void sends_one_response_frame(void **state)
{
	(void)state;
	expect_code(BYTES("body"), EXIT_OK);
}

static void oversized_response_becomes_an_error(void **state)
{
	static uint8_t body[FRAME_MAX];

	(void)state;
	expect_code(bytes_of(body, sizeof(body)), EXIT_ERROR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sends_one_response_frame),
		cmocka_unit_test(oversized_response_becomes_an_error),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
