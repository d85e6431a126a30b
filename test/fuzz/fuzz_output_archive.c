/* A scheduler's copy of output, whose head comes from a worker. */
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/exec/output_archive.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Small, so that a response takes several. */
#define CHUNK_SIZE OUTPUT_ARCHIVE_HEAD_SIZE

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct output_request request = {.len = {OUTPUT_TAIL_MAX, OUTPUT_TAIL_MAX},
					       .index_offset = OUTPUT_INDEX_HEADER_SIZE};
	struct output_archive_read read = output_archive_read_begin(&request, size);
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);
	uint64_t offset = 0;
	enum err err;

	do {
		must(offset == 0 || offset < size);
		const size_t len = (size_t)min_u64(CHUNK_SIZE, size - offset);

		err = output_archive_read_add(&read, offset, bytes_of(data + offset, len));
	} while (err == OK && output_archive_read_next(&read, &offset));
	if (err == OK) {
		const struct output_chunk chunk = output_reply_finish(&read.reply);

		must_ok(output_chunk_encode(&chunk, &out));
	}
	output_reply_fini(&read.reply);
	return 0;
}
