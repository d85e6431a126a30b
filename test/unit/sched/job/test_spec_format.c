/* Job specs are stored and sent to other nodes, so their released encodings must never change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sodium.h>
#include <string.h>

#include "sched/shared/job/spec/submit_request.h"

#define ARGV_TRUE BYTES("\x91\xa4true")

static void expect_bytes(const struct submit_request *request, const char *expected_hex)
{
	struct buffer encoded, again;
	struct submit_request decoded;
	char hex[1024];

	buffer_init(&encoded, sizeof(hex) / 2 - 1);
	buffer_init(&again, encoded.limit);
	assert_int_equal(submit_request_encode(request, &encoded), OK);
	assert_string_equal(sodium_bin2hex(hex, sizeof(hex), encoded.data, encoded.len),
			    expected_hex);
	assert_int_equal(submit_request_decode(buffer_bytes(&encoded), &decoded), OK);
	assert_int_equal(submit_request_encode(&decoded, &again), OK);
	assert_true(bytes_equal(buffer_bytes(&again), buffer_bytes(&encoded)));
	buffer_fini(&encoded);
	buffer_fini(&again);
}

static void base_fields_keep_their_encoding(void **state)
{
	const struct submit_request request = {.key = "key",
					       .spec = {.command = ARGV_TRUE,
							.env = BYTES("\x91\xa3X=1"),
							.name = "name",
							.user = "user",
							.directory = "/tmp",
							.timeout_ms = 30000,
							.on_lost = ON_LOST_HOLD,
							.priority = 100,
							.kill_after_ms = 500,
							.max_output = 1u << 20,
							.constraints = BYTES("\x90")}};

	(void)state;
	expect_bytes(&request,
		     "9ba36b657991a47472756591a3583d31a46e616d65a475736572a42f746d70cd75300264"
		     "cd01f4ce00100000");
}

static void extensions_keep_their_encoding(void **state)
{
	const struct submit_request request = {
		.spec = {.command = ARGV_TRUE,
			 .group = "group",
			 .constraints = BYTES("\x91\xa3x=y"),
			 .affinity = "affinity",
			 .not_before_us = UINT64_C(1800000000000000),
			 .keep = true,
			 .noop = true,
			 .exec_options = {.limits = {UINT64_C(8) << 30, 150, 64},
					  .secrets = BYTES("\x92\xa1S\xc4\x01s"),
					  .files = {.upload = {.hash = {1}, .size = 2, .uid = 3},
						    .download = BYTES("out\n")}},
			 .service = "service",
			 .dependencies = BYTES("\x91\xa7ok:7f3a"),
			 .array = {.first = 1, .last = 9, .step = 2, .max_parallel = 3},
			 .resources = "fpga=1,gpu=2",
			 .lines = {.count = 9},
			 .kind = "kind"}};

	(void)state;
	expect_bytes(&request,
		     "9ca09090a0a0a00000000000dc00240191a47472756503a567726f75700491a3783d7905"
		     "a8616666696e69747906cf000665172898800007c308c309cf00000002000000000acc96"
		     "0b400c92a153c401730da7736572766963650e91a76f6b3a376633610f940109020310a4"
		     "6b696e641192c410000000000000000000000000000000000912ac667067613d312c6770"
		     "753d32139393c42001000000000000000000000000000000000000000000000000000000"
		     "000000000203c0a46f75740a");
}

static void steps_keep_their_encoding(void **state)
{
	const struct job_step steps[] = {
		{.name = "a", .command = ARGV_TRUE, .timeout_ms = 7, .pause_before = true},
		{.name = "b",
		 .command = ARGV_TRUE,
		 .retries = 2,
		 .backoff_ms = 1000,
		 .with_previous = true,
		 .constraints = BYTES("\x91\xa3x=y")},
	};
	struct buffer encoded;

	(void)state;
	buffer_init(&encoded, 256);
	assert_int_equal(job_steps_encode(steps, 2, &encoded), OK);
	expect_bytes(&(struct submit_request){.spec.steps = buffer_bytes(&encoded)},
		     "9ca09090a0a0a0000000000092029297a16191a474727565070000019097a16291a47472"
		     "75650002cd03e80291a3783d79");
	buffer_fini(&encoded);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(base_fields_keep_their_encoding),
		cmocka_unit_test(extensions_keep_their_encoding),
		cmocka_unit_test(steps_keep_their_encoding),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
