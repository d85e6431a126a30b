/* Password hashes, the token envelope and redaction. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "core/proto/rpc.h"
#include "sched/shared/auth/password.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/auth/redact.h"

static void only_the_right_password_verifies(void **state)
{
	char hash[PASSWORD_HASH_SIZE];

	(void)state;
	assert_int_equal(password_hash(BYTES("12345678"), hash), OK);
	assert_true(password_verify(hash, BYTES("12345678")));
	assert_false(password_verify(hash, BYTES("12345679")));
	assert_false(password_verify("", (struct bytes){0}));
	strstr(hash, "m=")[2] = '9';
	assert_false(password_hash_is_valid(hash));
}

/* Stored records contain it. */
static void uid_of_a_name_never_changes(void **state)
{
	(void)state;
	assert_int_equal(principal_uid("ci"), 2588349650u);
}

static void envelope_drops_what_the_caller_claims(void **state)
{
	struct rpc_request request = {.method = RPC_STATUS,
				      .uid = 7,
				      .hops = 2,
				      .has_token = true,
				      .token = BYTES("other")};
	struct buffer encoded;

	(void)state;
	buffer_init(&encoded, 256);
	assert_int_equal(rpc_request_encode_with_token(&request, (struct bytes){0}, &encoded), OK);
	assert_int_equal(encoded.data[1], 127); /* no release has such a method */
	assert_int_equal(rpc_request_decode(buffer_bytes(&encoded), &request), OK);
	assert_int_equal(request.method, RPC_STATUS);
	assert_true(request.has_token);
	assert_int_equal(request.token.len + request.uid + request.hops, 0);
	buffer_fini(&encoded);
}

static void redaction_covers_every_spelling_of_env(void **state)
{
	struct buffer out;

	(void)state;
	buffer_init(&out, 256);
	redact_job_file(BYTES("[job]\n  env: A=b=c\r\nenv=B=\nrun = env X=1\nenv = C=de"), &out);
	assert_true(bytes_equal(buffer_bytes(&out),
				BYTES("[job]\n  env: A=*\r\nenv=B=\nrun = env X=1\nenv = C=*")));
	buffer_clear(&out);
	redact_job_file(BYTES("[job]\n\n # env = A=b\n; a note\n"), &out);
	assert_true(bytes_equal(buffer_bytes(&out), BYTES("[job]\n\n # env = A=*\n; a note\n")));
	buffer_fini(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_right_password_verifies),
		cmocka_unit_test(uid_of_a_name_never_changes),
		cmocka_unit_test(envelope_drops_what_the_caller_claims),
		cmocka_unit_test(redaction_covers_every_spelling_of_env),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
