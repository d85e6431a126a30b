/* What a job remembers about the download paths that its attempts have written. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/job/output_verdict.h"
#include "sched/shared/proto/results/gaps_note.h"

#define ADVICE "; to accept an old file, use --download-optional"

static struct job job_in_directory(const char *patterns)
{
	return (struct job){.spec = {.directory = "/shared",
				     .exec_options.files.download = bytes_str(patterns)}};
}

static void end_attempt(struct job *job, uint8_t unwritten, bool has_succeeded)
{
	output_verdict_add_attempt(
		job,
		(struct output_gaps){.is_measured = true, .unwritten = bytes_of(&unwritten, 1)},
		has_succeeded);
}

static void attempts_in_one_directory_add_up(void **state)
{
	struct job job = job_in_directory("a\nb\nc\n");
	char reason[JOB_REASON_MAX];

	(void)state;
	end_attempt(&job, 6, false);
	output_verdict_add_attempt(&job, (struct output_gaps){0}, false);
	end_attempt(&job, 5, true);
	assert_false(output_verdict_is_whole(&job, reason));
	assert_string_equal(reason, "it did not write c" ADVICE);
	output_verdict_start_over(&job);
	end_attempt(&job, 3, true);
	assert_true(output_verdict_is_whole(&job, reason));
}

static void unmeasured_attempt_stores_nothing(void **state)
{
	struct job job = job_in_directory("a\n");
	char reason[JOB_REASON_MAX];

	(void)state;
	output_verdict_add_attempt(&job, (struct output_gaps){0}, true);
	assert_false(job.writes.is_measured);
	assert_true(output_verdict_is_whole(&job, reason));
}

static void long_reason_keeps_its_advice(void **state)
{
	struct job job =
		job_in_directory("a-name-that-is-much-too-long-for-the-reason-of-a-job\nb\n");
	char reason[JOB_REASON_MAX];

	(void)state;
	end_attempt(&job, 3, true);
	assert_false(output_verdict_is_whole(&job, reason));
	assert_string_equal(reason,
			    "it did not write a-name-that-is-much-too-long-for-the-reason-o... and "
			    "1 more" ADVICE);
}

static void note_has_the_gaps_and_zeros_have_none(void **state)
{
	const struct output_gaps gaps = {
		.missing = BYTES("\0\001"), .is_incomplete = true, .unwritten = BYTES("\003")};
	uint8_t note[GAPS_NOTE_SIZE] = {0};

	(void)state;
	assert_false(gaps_note_decode(bytes_of(note, sizeof(note))).is_measured);
	const struct output_gaps decoded = gaps_note_decode(gaps_note_encode(gaps, note));

	assert_true(decoded.is_measured && decoded.is_incomplete);
	assert_true(bytes_equal(decoded.missing, gaps.missing));
	assert_true(bytes_equal(decoded.unwritten, gaps.unwritten));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(attempts_in_one_directory_add_up),
		cmocka_unit_test(unmeasured_attempt_stores_nothing),
		cmocka_unit_test(long_reason_keeps_its_advice),
		cmocka_unit_test(note_has_the_gaps_and_zeros_have_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
