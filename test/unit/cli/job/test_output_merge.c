/* Two streams put together again: against a worker played by hand, which has the whole output and its index. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "sched/shared/api/output_merge.h"

#define ENTRIES 64

struct world {
	struct buffer file[STREAM_COUNT]; /* all that is written */
	struct output_index_entry entry[ENTRIES];
	uint32_t entries;
	struct output_gap cut[STREAM_COUNT];
	bool ended;
	struct buffer printed;
	struct output_merge weave;
};

static const struct merge_start beginning = {.tail_bytes = UINT64_MAX};
static const struct attempt attempt = {.job = {{1}}, .number = 1};

static void print(void *with, uint32_t stream, uint64_t wall_us, struct bytes b)
{
	struct world *w = with;

	(void)stream;
	(void)wall_us;
	assert_int_equal(buffer_append(&w->printed, b), OK);
}

static void print_cut(void *with, uint32_t stream, uint64_t bytes)
{
	struct world *w = with;
	char text[32];

	snprintf(text, sizeof(text), "<%u %u>", stream, (unsigned)bytes);
	assert_int_equal(buffer_append(&w->printed, bytes_str(text)), OK);
}

static const struct merge_sink printing = {NULL, print, print_cut};

static void begin(struct world *w, const struct merge_start *from)
{
	*w = (struct world){0};
	for (uint32_t s = 0; s < STREAM_COUNT; s++)
		buffer_init(&w->file[s], 16u << 20);
	buffer_init(&w->printed, 16u << 20);
	merge_init(&w->weave, attempt, from, true, true);
}

static void end(struct world *w)
{
	for (uint32_t s = 0; s < STREAM_COUNT; s++)
		buffer_fini(&w->file[s]);
	buffer_fini(&w->printed);
	merge_fini(&w->weave);
}

static void writes(struct world *w, uint32_t stream, const char *text)
{
	assert_int_equal(buffer_append(&w->file[stream], bytes_str(text)), OK);
	must(w->entries < ENTRIES);
	w->entry[w->entries] = (struct output_index_entry){
		.wall_us = 100 * (w->entries + 1), .size = {w->file[0].len, w->file[1].len}};
	w->entries++;
}

static void answer(struct world *w, const struct output_request *ask)
{
	struct merge_sink with = printing;
	struct output_chunk piece = {.eof = w->ended};
	uint8_t index[ENTRIES * OUTPUT_INDEX_ENTRY_SIZE];
	uint32_t first = (uint32_t)(ask->index_offset - OUTPUT_INDEX_HEADER_SIZE) /
			 OUTPUT_INDEX_ENTRY_SIZE,
		 count = 0;

	for (uint32_t i = first; ask->index_offset > 0 && i < w->entries; i++)
		output_index_entry_encode(&w->entry[i], index + OUTPUT_INDEX_ENTRY_SIZE * count++);
	piece.index = bytes_of(index, count * OUTPUT_INDEX_ENTRY_SIZE);
	for (uint32_t s = 0; s < STREAM_COUNT; s++) {
		uint64_t at = ask->offset[s];
		const struct output_gap *cut = &w->cut[s];

		at = ask->len[s] > 0 && at >= cut->from && at < cut->to ? cut->to : at;
		uint64_t limit = at < cut->from ? cut->from : w->file[s].len;
		uint64_t len = limit > at ? limit - at : 0;
		len = len < ask->len[s] ? len : ask->len[s];
		piece.offset[s] = at;
		piece.body[s] = len > 0 ? bytes_of(w->file[s].data + at, (size_t)len) : BYTES("");
		piece.eof = piece.eof && (ask->len[s] == 0 || at + len == w->file[s].len);
	}
	with.context = w;
	merge_handle_response(&w->weave, ask, &piece, &with);
}

/* Asks and answers until nothing more comes. */
static void read_all(struct world *w)
{
	struct output_request ask;

	for (uint32_t i = 0; i < 1000 && !w->weave.eof; i++) {
		size_t before = w->printed.len;
		bool sought = w->weave.seeking;

		if (!merge_next_request(&w->weave, 0, &ask))
			return;
		answer(w, &ask);
		if (ask.index_offset > 0 && !sought && w->printed.len == before)
			return;
	}
}

static void assert_printed(const struct world *w, const char *text)
{
	assert_int_equal(w->printed.len, strlen(text));
	assert_memory_equal(w->printed.data, text, strlen(text));
}

static void streams_come_in_the_order_in_which_they_were_written(void **state)
{
	struct world w;

	(void)state;
	begin(&w, &beginning);
	writes(&w, STREAM_OUT, "a");
	writes(&w, STREAM_ERR, "b");
	writes(&w, STREAM_OUT, "c");
	read_all(&w);
	assert_printed(&w, "abc");
	writes(&w, STREAM_ERR, "d");
	w.ended = true;
	read_all(&w);
	assert_printed(&w, "abcd");
	assert_true(w.weave.eof);
	end(&w);
}

static void a_last_entry_that_grew_is_taken_once(void **state)
{
	struct world w;

	(void)state;
	begin(&w, &beginning);
	writes(&w, STREAM_OUT, "a");
	read_all(&w);
	assert_int_equal(buffer_append(&w.file[STREAM_OUT], BYTES("bc")), OK);
	w.entry[0].size[STREAM_OUT] = 3;
	read_all(&w);
	assert_printed(&w, "abc");
	end(&w);
}

static void a_cut_is_said_in_its_place(void **state)
{
	struct world w;

	(void)state;
	begin(&w, &beginning);
	w.cut[STREAM_OUT] = (struct output_gap){2, 6};
	writes(&w, STREAM_OUT, "ab");
	writes(&w, STREAM_ERR, "1");
	writes(&w, STREAM_OUT, "....gh");
	w.ended = true;
	read_all(&w);
	assert_printed(&w, "ab1<0 4>gh");
	assert_true(w.weave.eof);
	end(&w);
}

static void a_file_that_was_emptied_is_waited_for_where_it_ends(void **state)
{
	struct output_request ask;
	struct world w;

	(void)state;
	begin(&w, &beginning);
	writes(&w, STREAM_OUT, "abcdef");
	w.file[STREAM_OUT].len = 2;
	read_all(&w);
	assert_printed(&w, "ab");
	for (uint32_t i = 0; i < 3; i++) {
		assert_true(merge_next_request(&w.weave, 7, &ask));
		if (ask.wait_ms == 7)
			break;
		answer(&w, &ask);
	}
	assert_int_equal(ask.wait_ms, 7);
	assert_int_equal(ask.offset[STREAM_OUT], 2);
	end(&w);
}

static void what_went_astray_is_asked_for_again(void **state)
{
	static char large[3 * OUTPUT_CHUNK_MAX];
	struct output_request ask[MERGE_WINDOW + 1];
	uint32_t count = 0;
	struct world w;

	(void)state;
	memset(large, 'x', sizeof(large) - 1);
	begin(&w, &beginning);
	writes(&w, STREAM_OUT, large);
	w.ended = true;
	assert_true(merge_next_request(&w.weave, 0, &ask[0]));
	answer(&w, &ask[0]);
	while (merge_next_request(&w.weave, 0, &ask[count]))
		count++;
	assert_in_range(count, 3, MERGE_WINDOW + 1);
	merge_handle_failure(&w.weave, &ask[0]); /* those behind it come, and have no place */
	for (uint32_t i = 1; i < count; i++)
		answer(&w, &ask[i]);
	read_all(&w);
	assert_int_equal(w.printed.len, sizeof(large) - 1);
	assert_true(w.weave.eof);
	end(&w);
}

/* A worker reads once more for a question that lies in a cut, and answers those behind it first: always. */
static void read_with_a_cut(size_t size, size_t from, size_t to)
{
	char *text = malloc(size + 1);
	struct world w;

	begin(&w, &beginning);
	must(text);
	memset(text, 'x', size);
	text[size] = '\0';
	writes(&w, STREAM_OUT, text);
	free(text);
	w.cut[STREAM_OUT] = (struct output_gap){from, to};
	w.ended = true;
	for (uint32_t i = 0; i < 50 && !w.weave.eof; i++) {
		struct output_request ask[MERGE_WINDOW + 1];
		uint32_t count = 0;

		while (count <= MERGE_WINDOW && merge_next_request(&w.weave, 0, &ask[count]))
			count++;
		for (int behind = 1; behind >= 0; behind--)
			for (uint32_t k = 0; k < count; k++) {
				uint64_t at = ask[k].offset[STREAM_OUT];

				if ((at < from || at >= to) == behind)
					answer(&w, &ask[k]);
			}
	}
	assert_true(w.weave.eof);
	assert_true(w.printed.len > from + size - to);
	assert_true(w.printed.len < from + size - to + 32);
	end(&w);
}

static void a_question_in_a_cut_may_be_answered_last(void **state)
{
	(void)state;
	read_with_a_cut(3 * OUTPUT_CHUNK_MAX, 4096, 2 * OUTPUT_CHUNK_MAX);
}

/* Then one question asks for all that is known, and the next one is for news. */
static void and_after_the_one_for_news(void **state)
{
	(void)state;
	read_with_a_cut(OUTPUT_CHUNK_MAX, 4096, OUTPUT_CHUNK_MAX - 4096);
}

static void all_that_was_under_way_may_be_lost(void **state)
{
	struct output_request ask;
	struct world w;

	(void)state;
	begin(&w, &beginning);
	writes(&w, STREAM_OUT, "ab");
	assert_true(merge_next_request(&w.weave, 0, &ask));
	merge_reset_requests(&w.weave);
	read_all(&w);
	assert_printed(&w, "ab");
	end(&w);
}

static void it_begins_with_what_was_written_since(void **state)
{
	const struct merge_start since = {.since_us = 150, .tail_bytes = UINT64_MAX};
	struct world w;

	(void)state;
	begin(&w, &since);
	writes(&w, STREAM_OUT, "a");
	writes(&w, STREAM_ERR, "b");
	writes(&w, STREAM_OUT, "c");
	read_all(&w);
	assert_printed(&w, "bc");
	end(&w);
}

static void it_begins_so_many_bytes_before_the_end(void **state)
{
	const struct merge_start last = {.tail_bytes = 4};
	struct world w;

	(void)state;
	begin(&w, &last);
	writes(&w, STREAM_OUT, "abc");
	writes(&w, STREAM_ERR, "def");
	writes(&w, STREAM_OUT, "gh");
	assert_false(merge_is_caught_up(&w.weave));
	read_all(&w);
	assert_printed(&w, "efgh");
	assert_true(merge_is_caught_up(&w.weave));
	end(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(streams_come_in_the_order_in_which_they_were_written),
		cmocka_unit_test(a_last_entry_that_grew_is_taken_once),
		cmocka_unit_test(a_cut_is_said_in_its_place),
		cmocka_unit_test(a_file_that_was_emptied_is_waited_for_where_it_ends),
		cmocka_unit_test(what_went_astray_is_asked_for_again),
		cmocka_unit_test(a_question_in_a_cut_may_be_answered_last),
		cmocka_unit_test(and_after_the_one_for_news),
		cmocka_unit_test(all_that_was_under_way_may_be_lost),
		cmocka_unit_test(it_begins_with_what_was_written_since),
		cmocka_unit_test(it_begins_so_many_bytes_before_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
