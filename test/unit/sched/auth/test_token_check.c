/* Which jobs have a valid token. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <sodium.h>

#include "sched/shared/auth/token_check.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/proto/exec/job_token.h"

#define KEY_EXPIRY_US 1000u

static struct job running_slurm_job(void)
{
	return (struct job){.id = {{1}},
			    .uid = 1000,
			    .state = JOB_EXECUTING,
			    .attempt = 1,
			    .worker = {{2}},
			    .spec = {.command = BYTES("\x91\xabwitan-slurm"),
				     .exec_options.secrets = BYTES("\x92\xa5SLURM\xc4\x01x")}};
}

static void put(struct kv *map, struct state_key key, struct buffer *record)
{
	assert_int_equal(kv_put(map, state_key_bytes(&key), buffer_bytes(record)), OK);
	buffer_clear(record);
}

static enum token_status verify(const struct job *job, uint64_t wall_us)
{
	const struct job_token_text text =
		job_token_sign((const uint8_t[JOB_KEY_SIZE]){7}, job->id, job->attempt,
			       job->spec.exec_options.secrets);
	struct token_record key = {
		.name = "jobs", .role = ACCESS_OPERATOR, .expires_us = KEY_EXPIRY_US};
	struct buffer record = BUFFER_INIT(JOB_RECORD_MAX);
	struct kv *map = kv_open(JOB_RECORD_MAX);
	struct principal principal;
	struct job_token token;

	assert_true(job_token_parse(bytes_str(text.s), &token));
	assert_int_equal(token_record_encode(&key, &record), OK);
	put(map, state_key_token(token.public_key), &record);
	assert_int_equal(job_encode(job, &record), OK);
	put(map, state_key_job(job->id), &record);
	const enum token_status status =
		token_verify(map, bytes_str(text.s), wall_us, &principal, &key);

	buffer_fini(&record);
	kv_close(map);
	return status;
}

static void token_expires_with_its_key(void **state)
{
	const struct job job = running_slurm_job();

	(void)state;
	assert_int_equal(verify(&job, KEY_EXPIRY_US - 1), TOKEN_VALID);
	assert_int_equal(verify(&job, KEY_EXPIRY_US + 1), TOKEN_JOB_KEY_UNKNOWN);
}

static void only_a_users_own_slurm_job_gets_rights(void **state)
{
	struct job jobs[5];

	(void)state;
	for (size_t i = 0; i < 5; i++)
		jobs[i] = running_slurm_job();
	jobs[0].uid = 0;
	strcpy(jobs[1].spec.user, "bob");
	strcpy(jobs[2].spec.service, "build");
	jobs[3].spec.exec_options.secrets = BYTES("");
	jobs[4].spec.command = BYTES("\x91\xa4true");
	for (size_t i = 0; i < 5; i++)
		assert_int_equal(verify(&jobs[i], 0), TOKEN_JOB_EXCLUDED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(token_expires_with_its_key),
		cmocka_unit_test(only_a_users_own_slurm_job_gets_rights),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
