/* What the signature of a job token covers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <sodium.h>

#include "sched/shared/proto/exec/job_token.h"

static struct job_token_text example(void)
{
	return job_token_sign((const uint8_t[JOB_KEY_SIZE]){7}, (struct id){{1}}, 2,
			      BYTES("secret"));
}

static void signature_covers_job_attempt_and_secrets(void **state)
{
	struct job_token token;

	(void)state;
	assert_true(job_token_parse(bytes_str(example().s), &token));
	assert_true(job_token_is_signed_for(&token, 2, BYTES("secret")));
	assert_false(job_token_is_signed_for(&token, 3, BYTES("secret")));
	assert_false(job_token_is_signed_for(&token, 2, BYTES("")));
	token.job.b[15]++;
	assert_false(job_token_is_signed_for(&token, 2, BYTES("secret")));
}

static void cut_or_damaged_text_is_refused(void **state)
{
	const struct job_token_text text = example();
	struct job_token token;

	(void)state;
	for (size_t i = 0; text.s[i]; i++) {
		struct job_token_text damaged = text;

		damaged.s[i] = 'x';
		assert_false(job_token_parse(bytes_of(text.s, i), &token));
		assert_false(job_token_parse(bytes_str(damaged.s), &token));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(signature_covers_job_attempt_and_secrets),
		cmocka_unit_test(cut_or_damaged_text_is_refused),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
