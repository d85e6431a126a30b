/* The file is a series of headers, each followed by its data. Only this process reads it. */
#include "cli/job/follow/output_copy.h"

#include <unistd.h>

#include "cli/job/files/spare_room.h"
#include "cli/job/files/temporary_file.h"
#include "core/base/must.h"
#include "core/os/fd.h"

struct record_header {
	uint64_t size, wall_us;
	uint32_t stream;
	uint32_t is_gap;
};

void output_copy_fini(struct output_copy *copy)
{
	fd_close(copy->fd);
	*copy = OUTPUT_COPY_INIT;
}

bool output_copy_has_room(struct output_copy *copy, uint64_t size, uint64_t free_bytes)
{
	if (copy->fd < 0)
		copy->fd = temporary_file_create();
	return copy->fd >= 0 && !copy->has_failed &&
	       spare_room_exists(copy->fd, copy->file_size + size, free_bytes + size);
}

static void append(struct output_copy *copy, struct record_header header, struct bytes data)
{
	if (copy->has_failed)
		return;
	copy->has_failed = !fd_write_all(copy->fd, bytes_of(&header, sizeof(header))) ||
			   !fd_write_all(copy->fd, data);
	if (copy->has_failed)
		return;
	copy->file_size += sizeof(header) + data.len;
	copy->offset[header.stream] += header.size;
}

static void append_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	append(context,
	       (struct record_header){.size = data.len, .wall_us = wall_us, .stream = stream},
	       data);
}

static void append_gap(void *context, uint32_t stream, uint64_t bytes)
{
	append(context, (struct record_header){.size = bytes, .stream = stream, .is_gap = true},
	       BYTES(""));
}

struct merge_sink output_copy_sink(struct output_copy *copy)
{
	return (struct merge_sink){copy, append_data, append_gap};
}

static bool read_at(const struct output_copy *copy, uint64_t *position, void *out, size_t len)
{
	if (pread(copy->fd, out, len, (off_t)*position) != (ssize_t)len)
		return false;
	*position += len;
	return true;
}

/* `data` has room for a chunk. Returns false if the file cannot be read. */
static bool replay_record(const struct output_copy *copy, const struct merge_sink *sink,
			  uint64_t *position, uint8_t *data, uint64_t replayed[STREAM_COUNT])
{
	struct record_header header;

	if (!read_at(copy, position, &header, sizeof(header)) || header.stream >= STREAM_COUNT)
		return false;
	if (header.is_gap)
		sink->on_gap(sink->context, header.stream, header.size);
	else if (header.size <= OUTPUT_CHUNK_MAX && read_at(copy, position, data, header.size))
		sink->on_data(sink->context, header.stream, header.wall_us,
			      bytes_of(data, header.size));
	else
		return false;
	replayed[header.stream] += header.size;
	return true;
}

void output_copy_replay(const struct output_copy *copy, const struct merge_sink *sink,
			const bool *stop)
{
	AUTO_BUFFER block = BUFFER_INIT(OUTPUT_CHUNK_MAX);
	uint8_t *data = buffer_reserve(&block, OUTPUT_CHUNK_MAX);
	uint64_t position = 0, replayed[STREAM_COUNT] = {0};

	must(data != NULL);
	while (position < copy->file_size && !*stop)
		if (!replay_record(copy, sink, &position, data, replayed))
			break;
	for (uint32_t i = 0; i < STREAM_COUNT && !*stop; i++)
		if (replayed[i] < copy->offset[i])
			sink->on_gap(sink->context, i, copy->offset[i] - replayed[i]);
}
