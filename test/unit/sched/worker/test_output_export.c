/* A copy of output answers every request as the attempt's files do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/rng.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/proto/results/results_footer.h"
#include "sched/worker/output_export.h"

#define SEEDS             60u
#define REQUESTS_PER_SEED 40u
#define FILE_SIZE_MAX     (3u * OUTPUT_CHUNK_MAX)
#define ENTRIES_MAX       1500u

static const struct attempt attempt = {.job = {{1}}, .number = 1};

struct files {
	struct buffer parts[OUTPUT_PART_COUNT]; /* one that is empty is missing */
	struct output_index_header header;
	struct output_index_entry final_entry;
};

static void append_random(struct rng *rng, struct buffer *file, uint64_t size)
{
	static uint8_t data[FILE_SIZE_MAX];

	rng_fill(rng, data, size);
	buffer_must_append(file, bytes_of(data, size));
}

static void write_stream(struct rng *rng, struct files *files, uint32_t stream, bool has_index)
{
	const uint64_t size = rng_below(rng, FILE_SIZE_MAX) >> rng_below(rng, 3) * 10;
	struct output_gap *gap = &files->header.gaps[stream];

	append_random(rng, &files->parts[PART_OUT + stream], size);
	files->final_entry.size[stream] = size;
	if (rng_below(rng, 4) == 0) /* the file has lost its end */
		files->final_entry.size[stream] += rng_below(rng, 5000);
	if (has_index && size > 0 && rng_below(rng, 2) == 0) {
		gap->from = rng_below(rng, size);
		gap->to = rng_between(rng, gap->from + 1, size);
	}
}

static void write_index(struct rng *rng, struct files *files)
{
	const uint64_t count = rng_below(rng, ENTRIES_MAX);
	uint8_t header[OUTPUT_INDEX_HEADER_SIZE], encoded[OUTPUT_INDEX_ENTRY_SIZE];

	output_index_header_encode(&files->header, header);
	buffer_must_append(&files->parts[PART_INDEX], bytes_of(header, sizeof(header)));
	for (uint64_t i = 1; i <= count; i++) {
		const struct output_index_entry entry = {
			.wall_us = i,
			.size = {files->final_entry.size[STREAM_OUT] * i / count,
				 files->final_entry.size[STREAM_ERR] * i / count}};

		output_index_entry_encode(&entry, encoded);
		buffer_must_append(&files->parts[PART_INDEX], bytes_of(encoded, sizeof(encoded)));
	}
}

static struct files random_files(struct rng *rng)
{
	struct files files = {.final_entry.wall_us = ENTRIES_MAX};
	const bool has_index = rng_below(rng, 4) > 0;

	for (uint32_t i = 0; i < OUTPUT_PART_COUNT; i++)
		buffer_init(&files.parts[i], FILE_SIZE_MAX);
	write_stream(rng, &files, STREAM_OUT, has_index);
	write_stream(rng, &files, STREAM_ERR, has_index);
	if (has_index)
		write_index(rng, &files);
	return files;
}

static void files_fini(struct files *files)
{
	for (uint32_t i = 0; i < OUTPUT_PART_COUNT; i++)
		buffer_fini(&files->parts[i]);
}

static struct bytes read_at(const struct buffer *file, uint64_t offset, size_t len)
{
	if (offset >= file->len)
		return (struct bytes){0};
	return bytes_of(file->data + offset, (size_t)min_u64(len, file->len - offset));
}

static struct event answer_read(const struct files *files, const struct output_export *export)
{
	struct outbox *outbox = outbox_open();
	struct event event = {.kind = EVENT_READ, .read.err = ERR_NOT_FOUND};

	output_export_read(export, 1, outbox);
	const struct effect *read = outbox_at(outbox, 0);

	for (enum output_part part = 0; part < OUTPUT_PART_COUNT; part++) {
		const struct buffer *file = &files->parts[part];

		if (file->len == 0 ||
		    strcmp(read->disk.file, spool_path(attempt, output_part_file(part)).s) != 0)
			continue;
		event.read.err = OK;
		event.read.body = read_at(file, read->disk.offset, read->disk.len);
		event.read.file_size = read->disk.len == 0 ? file->len : 0;
	}
	outbox_close(outbox);
	return event;
}

/* Reads it as the director does, and checks it likewise. */
static struct buffer copy_files(const struct files *files)
{
	struct buffer copy = BUFFER_INIT(OUTPUT_PART_COUNT * FILE_SIZE_MAX);
	struct results_checker checker;
	size_t len = OUTPUT_CHUNK_MAX;

	while (len == OUTPUT_CHUNK_MAX) {
		struct output_export export =
			output_export_begin(attempt, copy.len, &files->final_entry);
		enum export_progress progress = EXPORT_READS;

		while (progress == EXPORT_READS) {
			const struct event event = answer_read(files, &export);

			progress = output_export_handle_read(&export, &event);
		}
		assert_int_equal(progress, EXPORT_DONE);
		const struct bytes chunk = buffer_bytes(&export.chunk);

		if (copy.len == 0)
			results_checker_init(&checker, results_archive_end(chunk));
		results_checker_add(&checker, chunk);
		buffer_must_append(&copy, chunk);
		len = chunk.len;
		buffer_fini(&export.chunk);
	}
	assert_true(results_checker_finish(&checker));
	return copy;
}

static struct output_request random_request(struct rng *rng, const struct files *files)
{
	struct output_request request = {.attempt = attempt};

	if (rng_below(rng, 2) == 0)
		request.index_offset = OUTPUT_INDEX_HEADER_SIZE +
				       (rng_below(rng, ENTRIES_MAX) >> rng_below(rng, 2) * 11) *
					       OUTPUT_INDEX_ENTRY_SIZE;
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		request.offset[i] = rng_below(rng, files->final_entry.size[i] + 2);
		request.len[i] = rng_below(rng, 4) == 0 ? 0 : OUTPUT_CHUNK_MAX / 2;
	}
	return request;
}

static void answer_from_files(const struct files *files, const struct output_request *request,
			      struct buffer *out)
{
	struct output_reply reply = output_reply_begin(request);

	reply.ended = true;
	reply.final_entry = files->final_entry;
	do {
		for (enum output_part part = 0; part < OUTPUT_PART_COUNT; part++) {
			const uint64_t offset = output_reply_prepare(&reply, part);

			buffer_must_append(&reply.parts[part], read_at(&files->parts[part], offset,
								       reply.parts[part].limit));
		}
	} while (output_reply_skip_gaps(&reply, &files->header));
	const struct output_chunk chunk = output_reply_finish(&reply);

	assert_int_equal(output_chunk_encode(&chunk, out), OK);
	output_reply_fini(&reply);
}

static void answer_from_copy(const struct buffer *copy, const struct output_request *request,
			     struct buffer *out)
{
	struct output_archive_read read = output_archive_read_begin(request, copy->len);
	uint64_t offset = 0;

	do {
		const struct bytes chunk = read_at(copy, offset, OUTPUT_CHUNK_MAX);

		assert_int_equal(output_archive_read_add(&read, offset, chunk), OK);
	} while (output_archive_read_next(&read, &offset));
	const struct output_chunk chunk = output_reply_finish(&read.reply);

	assert_int_equal(output_chunk_encode(&chunk, out), OK);
	output_reply_fini(&read.reply);
}

static void copy_answers_like_the_files(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct rng rng;

		rng_init(&rng, seed);
		struct files files = random_files(&rng);
		AUTO_BUFFER copy = copy_files(&files);

		for (uint32_t i = 0; i < REQUESTS_PER_SEED; i++) {
			const struct output_request request = random_request(&rng, &files);
			AUTO_BUFFER wanted = BUFFER_INIT(FRAME_MAX);
			AUTO_BUFFER actual = BUFFER_INIT(FRAME_MAX);

			answer_from_files(&files, &request, &wanted);
			answer_from_copy(&copy, &request, &actual);
			assert_true(bytes_equal(buffer_bytes(&actual), buffer_bytes(&wanted)));
		}
		files_fini(&files);
	}
}

static void file_that_cannot_be_measured_is_not_copied_as_empty(void **state)
{
	struct output_export export =
		output_export_begin(attempt, 0, &(struct output_index_entry){.size = {5000}});
	const struct event no_index = {.kind = EVENT_READ, .read.err = ERR_NOT_FOUND};
	const struct event failure = {.kind = EVENT_READ, .read.file_size = FILE_SIZE_UNKNOWN};

	(void)state;
	assert_int_equal(output_export_handle_read(&export, &no_index), EXPORT_READS);
	assert_int_equal(output_export_handle_read(&export, &no_index), EXPORT_READS);
	assert_int_equal(output_export_handle_read(&export, &failure), EXPORT_UNREADABLE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(copy_answers_like_the_files),
		cmocka_unit_test(file_that_cannot_be_measured_is_not_copied_as_empty),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
