#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/proto/exec/output_index.h"

#define MS UINT64_C(1000)

static uint64_t note(struct output_index_writer *end, uint64_t wall_us, uint64_t out, uint64_t err)
{
	return output_index_record(end, wall_us, (const uint64_t[STREAM_COUNT]){out, err});
}

static void a_head_that_says_less_or_nonsense_is_refused(void **state)
{
	struct output_index_header head = {.gaps = {{4096, 8192}, {0, 0}}}, got;
	uint8_t file[OUTPUT_INDEX_HEADER_SIZE];

	(void)state;
	output_index_header_encode(&head, file);
	for (size_t len = 0; len < OUTPUT_INDEX_HEADER_SIZE; len++)
		assert_int_equal(output_index_header_decode(bytes_of(file, len), &got),
				 ERR_TRUNCATED);
	assert_int_equal(output_index_header_decode(bytes_of(file, OUTPUT_INDEX_HEADER_SIZE), &got),
			 OK);
	assert_memory_equal(&got, &head, sizeof(got));
	head.gaps[STREAM_OUT].to = 100;
	output_index_header_encode(&head, file);
	assert_int_equal(output_index_header_decode(bytes_of(file, OUTPUT_INDEX_HEADER_SIZE), &got),
			 ERR_CORRUPT);
	file[0]++;
	assert_int_equal(output_index_header_decode(bytes_of(file, OUTPUT_INDEX_HEADER_SIZE), &got),
			 ERR_VERSION);
}

static void streams_in_turn_are_told_apart_to_a_look(void **state)
{
	struct output_index_writer end = {0};

	(void)state;
	assert_int_equal(note(&end, 100 * MS, 5, 0), OUTPUT_INDEX_HEADER_SIZE);
	assert_int_equal(note(&end, 104 * MS, 5, 3),
			 OUTPUT_INDEX_HEADER_SIZE + OUTPUT_INDEX_ENTRY_SIZE);
	assert_int_equal(note(&end, 108 * MS, 9, 3),
			 OUTPUT_INDEX_HEADER_SIZE + 2 * OUTPUT_INDEX_ENTRY_SIZE);
}

static void one_stream_alone_grows_the_last_entry(void **state)
{
	struct output_index_writer end = {0};

	(void)state;
	note(&end, 100 * MS, 5, 0);
	assert_int_equal(note(&end, 104 * MS, 9, 0), OUTPUT_INDEX_HEADER_SIZE);
	assert_int_equal(end.last.wall_us, 100 * MS);
	assert_int_equal(end.last.size[STREAM_OUT], 9);
	assert_int_equal(note(&end, 150 * MS, 12, 0),
			 OUTPUT_INDEX_HEADER_SIZE + OUTPUT_INDEX_ENTRY_SIZE);
}

static void a_clock_that_went_back_begins_an_entry(void **state)
{
	struct output_index_writer end = {0};

	(void)state;
	note(&end, 100 * MS, 5, 0);
	assert_int_equal(note(&end, 50 * MS, 9, 0),
			 OUTPUT_INDEX_HEADER_SIZE + OUTPUT_INDEX_ENTRY_SIZE);
}

/* Two streams in turn without an end: a day of them makes a few megabytes, a week hardly more. */
static void an_index_grows_ever_more_slowly(void **state)
{
	struct output_index_writer end = {0};
	uint64_t at = 0, now = 1, size[STREAM_COUNT] = {0};

	(void)state;
	for (uint32_t i = 0; i < 86400u * 250u; i++, now += OUTPUT_INDEX_INTERVAL_US) {
		size[i % STREAM_COUNT]++;
		at = output_index_record(&end, now, size);
	}
	assert_in_range(at, 1 << 20, 8 << 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_head_that_says_less_or_nonsense_is_refused),
		cmocka_unit_test(streams_in_turn_are_told_apart_to_a_look),
		cmocka_unit_test(one_stream_alone_grows_the_last_entry),
		cmocka_unit_test(a_clock_that_went_back_begins_an_entry),
		cmocka_unit_test(an_index_grows_ever_more_slowly),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
