/* Reading a result archive from nodes whose copies may be damaged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/base/minmax.h"
#include "sched/shared/api/results_reader.h"

#define TRAILER 1024u

static const struct id worker = {{1}}, director = {{2}};

struct copy {
	uint8_t *data;
	size_t len;
};

static struct copy make_file(size_t archive_end, bool has_footer)
{
	const size_t len = has_footer ? results_patterns_offset(archive_end) : archive_end;
	struct copy file = {calloc(1, len), len};

	assert_non_null(file.data);
	for (size_t at = RESULTS_HEADER_SIZE; at < archive_end - TRAILER; at += 97)
		file.data[at] = (uint8_t)(1 + at / 4096);
	put_u64(file.data, archive_end - RESULTS_HEADER_SIZE);
	put_u64(file.data + RESULTS_CHANGED_OFFSET, archive_end - RESULTS_HEADER_SIZE - TRAILER);
	for (size_t at = 0; has_footer && at < archive_end; at += RESULTS_BLOCK_SIZE) {
		const size_t block_len = min_u64(RESULTS_BLOCK_SIZE, archive_end - at);

		put_u32(file.data + archive_end + at / RESULTS_BLOCK_SIZE * CHECKSUM_SIZE,
			crc32c(0, bytes_of(file.data + at, block_len)));
	}
	return file;
}

/* The worker's copy has `mask` applied at `damaged`. Every byte that is handed out must be right. */
static enum err download(struct copy file, size_t damaged, uint8_t mask, struct id copy_node)
{
	struct results_reader reader;
	struct buffer request, response;
	enum err err = OK;

	buffer_init(&request, FILE_MESSAGE_MAX);
	buffer_init(&response, FRAME_MAX);
	results_reader_init(&reader,
			    &(struct result_source){
				    .worker = worker, .succeeded = true, .copy_node = copy_node},
			    false);
	while (err == OK && !results_reader_is_done(&reader)) {
		const uint8_t applied = id_equal(reader.source.worker, worker) ? mask : 0;
		struct output_chunk chunk = {.serves_footer = true};
		struct output_request asked;
		struct bytes entries;

		buffer_clear(&request);
		buffer_clear(&response);
		results_reader_encode(&reader, &request);
		assert_int_equal(output_request_decode(buffer_bytes(&request), &asked), OK);
		const size_t offset = min_u64(asked.offset[STREAM_OUT], file.len);

		chunk.offset[STREAM_OUT] = asked.offset[STREAM_OUT];
		chunk.body[STREAM_OUT] =
			bytes_of(file.data + offset, min_u64(OUTPUT_CHUNK_MAX, file.len - offset));
		file.data[damaged] ^= applied;
		assert_int_equal(output_chunk_encode(&chunk, &response), OK);
		file.data[damaged] ^= applied;
		err = results_reader_take(&reader, buffer_bytes(&response), &entries);
		assert_true(bytes_equal(
			entries, bytes_of(file.data + reader.offset - entries.len, entries.len)));
	}
	if (err == OK)
		assert_int_equal(reader.offset, get_u64(file.data) + RESULTS_HEADER_SIZE - TRAILER);
	results_reader_fini(&reader);
	buffer_fini(&request);
	buffer_fini(&response);
	return err;
}

static bool passes_checker(struct copy file, size_t damaged, uint8_t mask)
{
	struct results_checker checker;

	file.data[damaged] ^= mask;
	results_checker_init(&checker, results_archive_end(bytes_of(file.data, file.len)));
	for (size_t at = 0; at < file.len; at += RESULTS_BLOCK_SIZE)
		results_checker_add(&checker, bytes_of(file.data + at,
						       min_u64(RESULTS_BLOCK_SIZE, file.len - at)));
	file.data[damaged] ^= mask;
	return results_checker_finish(&checker);
}

static void every_changed_byte_of_a_small_file_is_found(void **state)
{
	const struct copy file = make_file(RESULTS_HEADER_SIZE + 2048, true);

	(void)state;
	assert_true(passes_checker(file, 0, 0));
	for (size_t at = 0; at < file.len; at++) {
		/* Some values of the size put the archive's end at the end of the file. */
		for (unsigned mask = 1; mask < (at < RESULTS_HEADER_SIZE ? 256 : 2); mask++) {
			assert_int_equal(download(file, at, (uint8_t)mask, id_none), ERR_CORRUPT);
			assert_int_equal(download(file, at, (uint8_t)mask, director), OK);
			assert_false(passes_checker(file, at, (uint8_t)mask));
		}
	}
	free(file.data);
}

/* Without exactly its footer, a file is one of version 0.3.0, and its archive is whole. */
static void every_other_truncation_is_found(void **state)
{
	const size_t end = RESULTS_HEADER_SIZE + 2048;
	const struct copy file = make_file(end, true);

	(void)state;
	for (size_t len = 1; len < file.len; len++) {
		const struct copy cut = {file.data, len};

		assert_int_equal(download(cut, 0, 0, id_none), len == end ? OK : ERR_CORRUPT);
		assert_int_equal(passes_checker(cut, 0, 0), len == end);
	}
	free(file.data);
}

static void footer_may_be_anywhere_in_a_block(void **state)
{
	(void)state;
	for (size_t end = 2 * RESULTS_BLOCK_SIZE - 20; end <= 2 * RESULTS_BLOCK_SIZE; end += 4) {
		const struct copy file = make_file(end, true), old = make_file(end, false);
		const size_t places[] = {0,       1,   2,           8, RESULTS_BLOCK_SIZE,
					 end - 1, end, file.len - 1};

		assert_int_equal(download(file, 0, 0, id_none), OK);
		assert_int_equal(download(old, 0, 0, id_none), OK);
		assert_true(passes_checker(file, 0, 0) && passes_checker(old, 0, 0));
		for (size_t i = 0; i < sizeof(places) / sizeof(*places); i++) {
			assert_int_equal(download(file, places[i], 32, id_none), ERR_CORRUPT);
			assert_int_equal(download(file, places[i], 32, director), OK);
			assert_false(passes_checker(file, places[i], 32));
		}
		free(file.data);
		free(old.data);
	}
}

static void checksums_are_read_in_pages(void **state)
{
	const size_t last_block = (size_t)(READER_CHECKSUMS_MAX + 1) * RESULTS_BLOCK_SIZE;
	const struct copy file = make_file(last_block + 4096, true);

	(void)state;
	assert_int_equal(download(file, last_block + 1, 1, director), OK);
	free(file.data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_changed_byte_of_a_small_file_is_found),
		cmocka_unit_test(every_other_truncation_is_found),
		cmocka_unit_test(footer_may_be_anywhere_in_a_block),
		cmocka_unit_test(checksums_are_read_in_pages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
