/* Exact bytes of the fields that carry optional download paths and the verdict on a job's outputs.
 * The escapes are those of test_wire_format.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/api/files.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/step_results.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/worker/spool.h"

#define ZEROS_15 "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
/* An id of which only the first byte is set. */
#define ID(first)       "\304\020" first ZEROS_15
#define ENCODED_GAPS    "\304\002\005\200\303"
#define ENCODED_WRITES  "\303\304\002\006\200"
#define ATTEMPT         ID("j") "\0\001"
#define COMMAND_AND_ENV "\304\003\221\241x\304\001\220"
/* The fields before and after the end's cause. */

static const struct output_gaps gaps = {.missing = {(const uint8_t *)"\005\200", 2},
					.is_incomplete = true};
static const struct output_gaps writes = {.is_measured = true,
					  .unwritten = {(const uint8_t *)"\006\200", 2}};
static const struct attempt attempt = {.job.b = "j", .number = 1};

static void expect_bytes(const struct buffer *actual, struct bytes expected)
{
	assert_int_equal(actual->len, expected.len);
	assert_memory_equal(actual->data, expected.data, expected.len);
}

static void expect_gaps(struct output_gaps actual)
{
	assert_true(bytes_equal(actual.missing, gaps.missing));
	assert_true(actual.is_incomplete);
}

static void keeper_exit_ends_with_gaps(void **state)
{
	const struct keeper_message message = {
		.type = KEEPER_EXITED, .attempt = attempt, .exited = {.reason = "", .gaps = gaps}};
	struct keeper_message decoded;
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(keeper_message_encode(&message, &out), OK);
	expect_bytes(&out, BYTES("\334\0\026\016" ATTEMPT
				 "\0\0\0\0\0\0\240\302\0\0\0\0\240\240\302\240" ENCODED_GAPS));
	assert_int_equal(keeper_message_decode(buffer_bytes(&out), &decoded), OK);
	expect_gaps(decoded.exited.gaps);
}

static void spool_status_ends_with_gaps(void **state)
{
	const struct spool_entry entry = {.attempt = attempt, .gaps.value = gaps};
	struct spool_entry decoded = {.attempt = attempt,
				      .out_tail = BUFFER_INIT(OUTPUT_TAIL_MAX),
				      .err_tail = BUFFER_INIT(OUTPUT_TAIL_MAX)};
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(spool_status_encode(&entry, &out), OK);
	expect_bytes(&out, BYTES("\334\0\027\001\0\0\0\0\0\0\0\304\0\304\0\240\0\0\0\0\302\0\0\0\0"
				 "\240" ENCODED_GAPS));
	assert_int_equal(spool_status_decode(buffer_bytes(&out), &decoded), OK);
	expect_gaps(decoded.gaps.value);
	owned_gaps_fini(&decoded.gaps);
	buffer_fini(&decoded.out_tail);
	buffer_fini(&decoded.err_tail);
}

static void report_ends_with_gaps(void **state)
{
	const struct attempt_report report = {
		.node.b = "w", .attempt = attempt, .kind = REPORT_ENDED, .gaps = gaps};
	struct attempt_report decoded;
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(attempt_report_encode(&report, &out), OK);
	expect_bytes(&out, BYTES("\334\0\030" ID("w") ATTEMPT "\002\0\0\0\0\0\0\304\0\304\0\240"
							      "\0\0\0\0\302\0\0\240" ENCODED_GAPS));
	assert_int_equal(attempt_report_decode(buffer_bytes(&out), &decoded), OK);
	expect_gaps(decoded.gaps);
}

static void expect_writes(struct output_gaps actual)
{
	assert_true(actual.is_measured);
	assert_true(bytes_equal(actual.unwritten, writes.unwritten));
}

static void keeper_exit_has_writes_after_gaps(void **state)
{
	const struct keeper_message message = {.type = KEEPER_EXITED,
					       .attempt = attempt,
					       .exited = {.reason = "", .gaps = writes}};
	struct keeper_message decoded;
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(keeper_message_encode(&message, &out), OK);
	expect_bytes(
		&out,
		BYTES("\334\0\030\016" ATTEMPT
		      "\0\0\0\0\0\0\240\302\0\0\0\0\240\240\302\240\304\0\302" ENCODED_WRITES));
	assert_int_equal(keeper_message_decode(buffer_bytes(&out), &decoded), OK);
	expect_writes(decoded.exited.gaps);
}

static void spool_status_has_writes_after_gaps(void **state)
{
	const struct spool_entry entry = {.attempt = attempt, .gaps.value = writes};
	struct spool_entry decoded = {.attempt = attempt,
				      .out_tail = BUFFER_INIT(OUTPUT_TAIL_MAX),
				      .err_tail = BUFFER_INIT(OUTPUT_TAIL_MAX)};
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(spool_status_encode(&entry, &out), OK);
	expect_bytes(&out, BYTES("\334\0\031\001\0\0\0\0\0\0\0\304\0\304\0\240\0\0\0\0\302\0\0\0\0"
				 "\240\304\0\302" ENCODED_WRITES));
	assert_int_equal(spool_status_decode(buffer_bytes(&out), &decoded), OK);
	expect_writes(decoded.gaps.value);
	owned_gaps_fini(&decoded.gaps);
	buffer_fini(&decoded.out_tail);
	buffer_fini(&decoded.err_tail);
}

static void report_has_writes_after_gaps(void **state)
{
	const struct attempt_report report = {
		.node.b = "w", .attempt = attempt, .kind = REPORT_ENDED, .gaps = writes};
	const struct bytes expected = BYTES(
		"\334\0\032" ID("w") ATTEMPT
		"\002\0\0\0\0\0\0\304\0\304\0\240\0\0\0\0\302\0\0\240\304\0\302" ENCODED_WRITES);
	struct attempt_report decoded;
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(attempt_report_encode(&report, &out), OK);
	expect_bytes(&out, expected);
	assert_int_equal(attempt_report_decode(expected, &decoded), OK);
	expect_writes(decoded.gaps);
}

static void job_record_ends_with_shortages_and_writes(void **state)
{
	const struct job job = {.id.b = "j",
				.state = JOB_PENDING,
				.spec.command = BYTES("\221\241x"),
				.shortages = {.count = 2, .lone_count = 1},
				.writes = {.is_measured = true, .unwritten = {2, {006, 0200}}}};
	const struct bytes expected = BYTES(
		"\334\0\122\001\304\020\152\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\001\0\0\304\020\0\0\0\0"
		"\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\232\221\241\170\220\240\240\240\0\0\0\0\0\0"
		"\0\0\0\0\304\0\304\0\240\0\304\020\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\220\220"
		"\302\0\0\0\0\302\304\020\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\240\0\0\220\0\0\302"
		"\240\0\220\302\0\300\0\0\0\302\302\0\0\0\0\0\302\0\302\302\302\0\0\302\302\0\302"
		"\0\302\0\0\302\304\040\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
		"\0\0\0\240\0\304\040\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
		"\0\0"
		"\002\001" ENCODED_WRITES);
	struct job decoded;
	AUTO_BUFFER out = BUFFER_INIT(512);

	(void)state;
	assert_int_equal(job_encode(&job, &out), OK);
	expect_bytes(&out, expected);
	assert_int_equal(job_decode(expected, &decoded), OK);
	assert_true(decoded.writes.is_measured);
	assert_true(bytes_equal(pattern_set_bitmap(&decoded.writes.unwritten), writes.unwritten));
	assert_int_equal(decoded.shortages.count, 2);
	assert_int_equal(decoded.shortages.lone_count, 1);
}

static void step_result_has_gaps_only_if_set(void **state)
{
	struct step_result result = {.state = STEP_SUCCEEDED, .worker.b = "w", .attempt = 2};
	AUTO_BUFFER out = BUFFER_INIT(STEP_RESULTS_SIZE_MAX);

	(void)state;
	(void)step_results_encode(&result, 1, &out);
	expect_bytes(&out, BYTES("\221\230\001" ID("w") "\002\0\0\0\0\0"));
	result.gaps = gaps;
	(void)step_results_encode(&result, 1, &out);
	expect_bytes(&out, BYTES("\221\234\001" ID("w") "\002\0\0\0\0\0\0\302" ENCODED_GAPS));
	expect_gaps(step_results_at(buffer_bytes(&out), 0).gaps);
}

static void step_results_may_borrow_from_their_destination(void **state)
{
	struct step_result results[STEPS_MAX] = {{0}, {.state = STEP_SUCCEEDED, .gaps = gaps}};
	AUTO_BUFFER out = BUFFER_INIT(STEP_RESULTS_SIZE_MAX);

	(void)state;
	(void)step_results_list(step_results_encode(results, 2, &out), results);
	results[0] = (struct step_result){.state = STEP_SUCCEEDED, .out_size = UINT64_MAX};
	expect_gaps(step_results_at(step_results_encode(results, 2, &out), 1).gaps);
}

static void largest_step_results_fit(void **state)
{
	static const uint8_t bitmap[PATTERN_SET_SIZE_MAX];
	const struct step_result largest = {.state = STEP_FAILED,
					    .attempt = UINT32_MAX,
					    .exit_code = INT32_MIN,
					    .started_us = UINT64_MAX,
					    .ended_us = UINT64_MAX,
					    .out_size = UINT64_MAX,
					    .err_size = UINT64_MAX,
					    .last_attempt = UINT32_MAX,
					    .gaps.missing = bytes_of(bitmap, sizeof(bitmap))};
	struct step_result results[STEPS_MAX];
	AUTO_BUFFER out = BUFFER_INIT(SIZE_MAX);

	(void)state;
	for (uint32_t i = 0; i < STEPS_MAX; i++)
		results[i] = largest;
	assert_true(step_results_encode(results, STEPS_MAX, &out).len <= STEP_RESULTS_SIZE_MAX);
}

static void orders_end_with_the_optional_count(void **state)
{
	const struct assignment assignment = {.attempt = attempt,
					      .command = BYTES("\221\241x"),
					      .env = BYTES("\220"),
					      .optional_downloads = 3};
	struct assignment decoded;
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(assignment_encode(&assignment, &out), OK);
	expect_bytes(
		&out,
		BYTES("\334\0\033" ID(
			"\0") "\0\0" ATTEMPT "\0\0\0\0" COMMAND_AND_ENV
			      "\240\240\0\0\302\220\302\240\220\304\0\304\0\304\0\302\240\003"));
	assert_int_equal(assignment_decode(buffer_bytes(&out), &decoded), OK);
	assert_int_equal(decoded.optional_downloads, 3);
	buffer_clear(&out);
	assert_int_equal(launch_description_encode(&assignment, &out), OK);
	expect_bytes(&out, BYTES("\233" ATTEMPT COMMAND_AND_ENV "\240\0\302\220\220\003"));
	assert_int_equal(launch_description_decode(buffer_bytes(&out), &decoded), OK);
	assert_int_equal(decoded.optional_downloads, 3);
}

static void results_page_ends_with_the_optional_count(void **state)
{
	const struct results_page page = {
		.job.b = "j", .download = BYTES("a\nb\n"), .optional_count = 1};
	struct results_page decoded;
	AUTO_BUFFER out = BUFFER_INIT(256);

	(void)state;
	assert_int_equal(results_page_encode(&page, &out), OK);
	expect_bytes(&out, BYTES("\232" ID("j") "\244a\nb\n\0\0\220\0\0\0\0\001"));
	assert_int_equal(results_page_decode(buffer_bytes(&out), &decoded), OK);
	assert_int_equal(decoded.optional_count, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keeper_exit_ends_with_gaps),
		cmocka_unit_test(spool_status_ends_with_gaps),
		cmocka_unit_test(report_ends_with_gaps),
		cmocka_unit_test(keeper_exit_has_writes_after_gaps),
		cmocka_unit_test(spool_status_has_writes_after_gaps),
		cmocka_unit_test(report_has_writes_after_gaps),
		cmocka_unit_test(job_record_ends_with_shortages_and_writes),
		cmocka_unit_test(step_result_has_gaps_only_if_set),
		cmocka_unit_test(step_results_may_borrow_from_their_destination),
		cmocka_unit_test(largest_step_results_fit),
		cmocka_unit_test(orders_end_with_the_optional_count),
		cmocka_unit_test(results_page_ends_with_the_optional_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
