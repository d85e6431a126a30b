/* An owner's limit on stored files applies to new jobs, not to a repeated submission. */
#include "sched/shared/api/limits.h"
#include "test/unit/sched/director_trace.h"

enum { UID = 1000, UPLOAD_SIZE = 4096 };

static uint8_t admit_files(void *context, uint32_t uid, uint64_t limit,
			   const struct job_files *files, char error[RPC_ERROR_MAX])
{
	(void)context;
	assert_int_equal(uid, UID);
	snprintf(error, RPC_ERROR_MAX, "over the limit");
	return files->input.size <= limit ? EXIT_OK : EXIT_DENIED;
}

static void limit_stored_files(struct world *w, uint64_t bytes)
{
	struct limit_set_request request = {.owner = "default", .change = owner_limits_empty()};
	struct buffer body;

	request.change.values[LIMIT_STORED_FILES] = bytes;
	buffer_init(&body, FRAME_MAX);
	ask(w, RPC_LIMIT_SET, 0, limit_set_request_encode(&request, &body), &body);
}

static uint64_t submit_upload(struct world *w, const char *key)
{
	struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .exec_options.files.input = {.size = UPLOAD_SIZE, .uid = UID}}};
	struct buffer body;

	snprintf(request.key, sizeof(request.key), "%s", key);
	buffer_init(&body, FRAME_MAX);
	return ask(w, RPC_SUBMIT, UID, submit_request_encode(&request, &body), &body);
}

static void repeated_submission_gets_its_job_despite_the_limit(void **state)
{
	struct world *w = empty_world(state);

	w->director[w->leader]->config.admit_files = admit_files;
	limit_stored_files(w, UPLOAD_SIZE);
	const struct id job = submitted_id(w, submit_upload(w, "first"));

	limit_stored_files(w, UPLOAD_SIZE - 1);
	assert_true(id_equal(submitted_id(w, submit_upload(w, "first")), job));
	assert_int_equal(answer_of(w, submit_upload(w, "second"))->code, EXIT_DENIED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(repeated_submission_gets_its_job_despite_the_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
