/* Tests for which of a job's checkpoints the schedulers must keep. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/api/file_references.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"

static const struct blob_id first = {.hash = {1}, .size = 10}, second = {.hash = {2}, .size = 20};
static const struct id worker = {{7}};

static void start_attempt(struct job *job)
{
	job_assign(job, worker, 1, 1);
}

static void save(struct job *job, const struct blob_id *blob, enum checkpoint_copy copy)
{
	job->checkpoint.checked_attempt = job->attempt;
	checkpoint_replace(&job->checkpoint, blob, job->attempt, worker, copy);
}

static struct job job_with_stored_checkpoint(void)
{
	struct job job = {.id = {{1}},
			  .state = JOB_QUEUED,
			  .spec = {.command = BYTES("\x91\xa4true"), .checkpoint = "state"}};

	start_attempt(&job);
	save(&job, &first, CHECKPOINT_COPY_PINNED);
	return job;
}

/* Through the job's record. `pinned` is NULL if none is to be. */
static void expect_kept(const struct job *job, const struct blob_id *pinned, bool is_held)
{
	AUTO_BUFFER record = BUFFER_INIT(JOB_RECORD_MAX);
	const struct state_key key = state_key_job(job->id);
	struct job decoded;

	assert_int_equal(job_encode(job, &record), OK);
	assert_int_equal(job_decode(buffer_bytes(&record), &decoded), OK);
	const struct file_reference reference =
		references_in_record(state_key_bytes(&key), buffer_bytes(&record))
			.items[REFERENCE_CHECKPOINT];

	assert_int_equal(reference_is_pinned(&reference), pinned != NULL);
	assert_true(!pinned || blob_id_equal(&reference.id, pinned));
	assert_int_equal(id_equal(checkpoint_holder(&decoded), worker), is_held);
}

static void job_that_fails_with_its_checkpoint_leaves_it_on_the_worker(void **state)
{
	struct job job = job_with_stored_checkpoint();

	(void)state;
	expect_kept(&job, &first, false);
	job_fail(&job, "timeout", 2);
	expect_kept(&job, NULL, true);
	job_archive(&job);
	expect_kept(&job, NULL, false);
}

static void job_that_fails_in_a_later_attempt_keeps_its_copy_pinned(void **state)
{
	struct job job = job_with_stored_checkpoint();

	(void)state;
	job_requeue(&job, "drained");
	start_attempt(&job);
	job_fail(&job, "crashed", 2);
	expect_kept(&job, &first, false);
	job_archive(&job);
	expect_kept(&job, NULL, false);
}

static void relayed_checkpoint_leaves_the_earlier_one_pinned(void **state)
{
	struct job job = job_with_stored_checkpoint();

	(void)state;
	for (int i = 0; i < 2; i++) {
		job_requeue(&job, "drained");
		start_attempt(&job);
		save(&job, &second, CHECKPOINT_COPY_NONE);
		expect_kept(&job, &first, true);
	}
	checkpoint_give_up(&job);
	expect_kept(&job, &first, false);
	assert_int_equal(job.checkpoint.attempt, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(job_that_fails_with_its_checkpoint_leaves_it_on_the_worker),
		cmocka_unit_test(job_that_fails_in_a_later_attempt_keeps_its_copy_pinned),
		cmocka_unit_test(relayed_checkpoint_leaves_the_earlier_one_pinned),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
