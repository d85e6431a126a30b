/* Collects the archive in blocks. The first stays in memory, because its header is known last. */
#include "sched/files/archive/results_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "sched/shared/proto/results/results_footer.h"
#include "sched/worker/report/report.h"

/* The disk writes this much while the next is packed, which shortens the final sync. */
#define WRITEBACK_BYTES (8u << 20)

struct results_writer {
	int fd;
	bool lacked_room;
	uint64_t written;
	size_t len;          /* of the current block */
	uint32_t *checksums; /* little-endian */
	size_t checksum_count, checksum_capacity;
	uint8_t first[RESULTS_BLOCK_SIZE], later[RESULTS_BLOCK_SIZE];
	struct results_writer *saved; /* the state to roll back to; it owns nothing */
	bool (*has_time)(void *context);
	void *context;
};

static struct {
	void (*make_room)(void *context);
	void *context;
} on_full_disk;

void results_writer_on_full_disk(void (*make_room)(void *context), void *context)
{
	on_full_disk.make_room = make_room;
	on_full_disk.context = context;
}

/* Call after a failed write. Returns false. */
static bool record_failure(struct results_writer *w)
{
	w->lacked_room = errno == ENOSPC || errno == EDQUOT;
	return false;
}

static bool write_once(struct results_writer *w, struct bytes data)
{
	w->lacked_room = false;
	return fd_write_all(w->fd, data) || record_failure(w);
}

static bool write_data(struct results_writer *w, struct bytes data)
{
	if (!on_full_disk.make_room)
		return write_once(w, data);
	const off_t offset = lseek(w->fd, 0, SEEK_CUR);

	if (write_once(w, data))
		return true;
	if (!w->lacked_room)
		return false;
	on_full_disk.make_room(on_full_disk.context);
	on_full_disk.make_room = NULL;
	return lseek(w->fd, offset, SEEK_SET) >= 0 && write_once(w, data);
}

bool results_writer_lacked_room(const struct results_writer *w)
{
	return w->lacked_room;
}

struct results_writer *results_writer_open(int fd)
{
	struct results_writer *w = must_calloc(1, sizeof(*w));

	w->fd = fd;
	w->len = RESULTS_HEADER_SIZE;
	(void)lseek(fd, 0, SEEK_SET);
	return w;
}

void results_writer_close(struct results_writer *w)
{
	free(w->saved);
	free(w->checksums);
	free(w);
}

void results_writer_begin_optional(struct results_writer *w, bool (*has_time)(void *context),
				   void *context)
{
	w->saved = must_calloc(1, sizeof(*w));
	*w->saved = *w;
	w->has_time = has_time;
	w->context = context;
}

bool results_writer_roll_back(struct results_writer *w)
{
	w->written = w->saved->written;
	w->len = w->saved->len;
	w->checksum_count = w->saved->checksum_count;
	memcpy(w->first, w->saved->first, sizeof(w->first));
	memcpy(w->later, w->saved->later, sizeof(w->later));
	w->has_time = NULL;
	return ftruncate(w->fd, (off_t)w->written) == 0 &&
	       lseek(w->fd, (off_t)w->written, SEEK_SET) >= 0;
}

static uint8_t *current_block(struct results_writer *w)
{
	return w->written == 0 ? w->first : w->later;
}

static void add_checksum(struct results_writer *w, struct bytes data)
{
	GROW(w->checksums, w->checksum_capacity, w->checksum_count + 1, 16);
	w->checksums[w->checksum_count++] = htole32(crc32c(0, data));
}

static bool write_block(struct results_writer *w)
{
	const struct bytes block = bytes_of(current_block(w), w->len);

	add_checksum(w, block);
	if (!write_data(w, block))
		return false;
	w->written += block.len;
	w->len = 0;
	if (w->written % WRITEBACK_BYTES == 0)
		(void)sync_file_range(w->fd, (off_t)(w->written - WRITEBACK_BYTES), WRITEBACK_BYTES,
				      SYNC_FILE_RANGE_WRITE);
	return true;
}

bool results_writer_write(struct results_writer *w, struct bytes data)
{
	for (size_t done = 0; done < data.len;) {
		if (w->len == RESULTS_BLOCK_SIZE && !write_block(w))
			return false;
		const size_t n = (size_t)min_u64(data.len - done, RESULTS_BLOCK_SIZE - w->len);

		memcpy(current_block(w) + w->len, data.data + done, n);
		w->len += n;
		done += n;
	}
	return true;
}

bool results_writer_append(void *writer, struct bytes data)
{
	struct results_writer *w = writer;

	if (w->has_time && !w->has_time(w->context))
		return report("cannot pack the files: the job's kill_after is too short");
	return results_writer_write(w, data) ||
	       report("cannot pack the files: %s", strerror(errno));
}

static bool write_trailer(struct results_writer *w, struct bytes patterns)
{
	uint8_t head[CHECKSUM_SIZE + RESULTS_TIME_SIZE];

	put_u64(head + CHECKSUM_SIZE, clock_wall_us());
	put_u32(head,
		crc32c(crc32c(0, bytes_of(head + CHECKSUM_SIZE, RESULTS_TIME_SIZE)), patterns));
	return write_data(w, bytes_of(head, sizeof(head))) && write_data(w, patterns);
}

bool results_writer_finish(struct results_writer *w, uint64_t changed_size, struct bytes patterns)
{
	if (!write_block(w))
		return false;
	put_u64(w->first, w->written - RESULTS_HEADER_SIZE);
	put_u64(w->first + RESULTS_CHANGED_OFFSET, changed_size);
	w->checksums[0] =
		htole32(crc32c(0, bytes_of(w->first, min_u64(w->written, RESULTS_BLOCK_SIZE))));
	if (!write_data(w, bytes_of(w->checksums, w->checksum_count * CHECKSUM_SIZE)))
		return false;
	if (!write_trailer(w, patterns))
		return false;
	/* After a power failure, a size must not vouch for content that was lost. */
	if (fdatasync(w->fd) != 0)
		return record_failure(w);
	if (pwrite(w->fd, w->first, RESULTS_HEADER_SIZE, 0) != RESULTS_HEADER_SIZE)
		return record_failure(w);
	/* The job counts as done next, and its directory is removed. */
	return fdatasync(w->fd) == 0 || record_failure(w);
}
