#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/proto/output_index.h"

#define MS UINT64_C(1000)

static uint64_t note(struct index_end *end, uint64_t wall_us, uint64_t out, uint64_t err)
{
	return index_note(end, wall_us, (const uint64_t[STREAMS]){out, err});
}

static void a_head_that_says_less_or_nonsense_is_refused(void **state)
{
	struct index_head head = {.cut = {{4096, 8192}, {0, 0}}}, got;
	uint8_t file[INDEX_HEAD];

	(void)state;
	index_head_put(&head, file);
	for (size_t len = 0; len < INDEX_HEAD; len++)
		assert_int_equal(index_head_get(bytes_of(file, len), &got), ERR_SHORT);
	assert_int_equal(index_head_get(bytes_of(file, INDEX_HEAD), &got), OK);
	assert_memory_equal(&got, &head, sizeof(got));
	head.cut[STREAM_OUT].to = 100;
	index_head_put(&head, file);
	assert_int_equal(index_head_get(bytes_of(file, INDEX_HEAD), &got), ERR_CORRUPT);
	file[0]++;
	assert_int_equal(index_head_get(bytes_of(file, INDEX_HEAD), &got), ERR_VERSION);
}

static void streams_in_turn_are_told_apart_to_a_look(void **state)
{
	struct index_end end = {0};

	(void)state;
	assert_int_equal(note(&end, 100 * MS, 5, 0), INDEX_HEAD);
	assert_int_equal(note(&end, 104 * MS, 5, 3), INDEX_HEAD + INDEX_ENTRY);
	assert_int_equal(note(&end, 108 * MS, 9, 3), INDEX_HEAD + 2 * INDEX_ENTRY);
}

static void one_stream_alone_grows_the_last_entry(void **state)
{
	struct index_end end = {0};

	(void)state;
	note(&end, 100 * MS, 5, 0);
	assert_int_equal(note(&end, 104 * MS, 9, 0), INDEX_HEAD);
	assert_int_equal(end.last.wall_us, 100 * MS);
	assert_int_equal(end.last.size[STREAM_OUT], 9);
	assert_int_equal(note(&end, 150 * MS, 12, 0), INDEX_HEAD + INDEX_ENTRY);
}

static void a_clock_that_went_back_begins_an_entry(void **state)
{
	struct index_end end = {0};

	(void)state;
	note(&end, 100 * MS, 5, 0);
	assert_int_equal(note(&end, 50 * MS, 9, 0), INDEX_HEAD + INDEX_ENTRY);
}

/* Two streams in turn without an end: a day of them makes a few megabytes, a week hardly more. */
static void an_index_grows_ever_more_slowly(void **state)
{
	struct index_end end = {0};
	uint64_t at = 0, now = 1, size[STREAMS] = {0};

	(void)state;
	for (uint32_t i = 0; i < 86400u * 250u; i++, now += INDEX_APART_US) {
		size[i % STREAMS]++;
		at = index_note(&end, now, size);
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
