/* Tracks the growth of a job's output files, writes their index and enforces max_output. */
#include "sched/keeper/os/output_watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"

#define FALLBACK_POLL_US UINT64_C(50000) /* when inotify is unavailable */
#define HOLE_ALIGNMENT   UINT64_C(4096)
/* A running job may exceed max_output by an eighth before the next hole is punched. */
#define SLACK_DIVISOR 8u

void output_watch_init(struct output_watch *w, const char *out_path, const char *err_path,
		       uint64_t max_output)
{
	*w = (struct output_watch){
		.max_output = max_output, .wds = {-1, -1}, .next_check_us = UINT64_MAX};
	snprintf(w->paths[STREAM_OUT], sizeof(w->paths[0]), "%s", out_path);
	snprintf(w->paths[STREAM_ERR], sizeof(w->paths[0]), "%s", err_path);
}

/* --- Index --- */

static void write_index(struct output_watch *w, const void *bytes, size_t len, uint64_t offset)
{
	char path[KEEPER_TEXT_MAX + 8];
	uint8_t header[OUTPUT_INDEX_HEADER_SIZE];

	snprintf(path, sizeof(path), "%s.index", w->paths[STREAM_OUT]);
	AUTO_FD fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
	if (fd < 0)
		return; /* directory removed or disk full; readers work without an index */
	output_index_header_encode(&w->header, header);
	if (!w->has_index)
		w->has_index = pwrite(fd, header, sizeof(header), 0) == (ssize_t)sizeof(header);
	if (w->has_index && pwrite(fd, bytes, len, (off_t)offset) != (ssize_t)len)
		w->has_index = false; /* rewrite the header with the next entry */
}

static void record_sizes(struct output_watch *w, const uint64_t size[STREAM_COUNT])
{
	uint8_t entry[OUTPUT_INDEX_ENTRY_SIZE];
	uint64_t offset = output_index_record(&w->index, clock_wall_us(), size);

	output_index_entry_encode(&w->index.last, entry);
	write_index(w, entry, sizeof(entry), offset);
}

/* --- Output limit --- */

/* Keep the head and tail of the stream, half of max_output each, and punch a hole between them, so
 * that offsets stay valid. The gap is recorded in the index first; otherwise a reader could mistake
 * the hole for zeros that the job wrote. */
static void enforce_max_output(struct output_watch *w, uint32_t stream, uint64_t size,
			       uint64_t slack)
{
	struct output_gap *gap = &w->header.gaps[stream];
	uint64_t retained = size - (gap->to - gap->from);
	uint8_t header[OUTPUT_INDEX_HEADER_SIZE];

	if (w->max_output == 0 || retained <= w->max_output + slack + 2 * HOLE_ALIGNMENT)
		return;
	const struct output_gap previous = *gap;
	gap->from = (w->max_output / 2 + HOLE_ALIGNMENT - 1) / HOLE_ALIGNMENT * HOLE_ALIGNMENT;
	gap->to = (size - w->max_output / 2) / HOLE_ALIGNMENT * HOLE_ALIGNMENT;
	must(gap->to > gap->from);
	output_index_header_encode(&w->header, header);
	write_index(w, header, sizeof(header), 0);
	AUTO_FD fd = w->has_index ? open(w->paths[stream], O_WRONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
	if (fd < 0) {
		*gap = previous; /* retry at the next check */
		return;
	}
	uint64_t from = previous.to > gap->from ? previous.to : gap->from;
	(void)!fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)from,
			 (off_t)(gap->to - from));
}

/* --- Polling --- */

/* Read both file sizes and return whether either grew. Sizes never decrease, even if a file was
 * truncated. */
static bool read_sizes(const struct output_watch *w, uint64_t size[STREAM_COUNT])
{
	bool grew = false;

	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		struct stat st;

		size[i] = w->index.last.size[i];
		if (stat(w->paths[i], &st) == 0 && st.st_size > 0 &&
		    (uint64_t)st.st_size > size[i]) {
			size[i] = (uint64_t)st.st_size;
			grew = true;
		}
	}
	return grew;
}

static bool add_watches(struct output_watch *w, int inotify_fd)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (w->wds[i] < 0)
			w->wds[i] =
				inotify_add_watch(inotify_fd, w->paths[i], IN_MODIFY | IN_ONESHOT);
	return w->wds[STREAM_OUT] >= 0 && w->wds[STREAM_ERR] >= 0;
}

static void remove_watches(struct output_watch *w, int inotify_fd)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (w->wds[i] >= 0)
			inotify_rm_watch(inotify_fd, w->wds[i]);
	w->wds[STREAM_OUT] = w->wds[STREAM_ERR] = -1;
}

bool output_watch_notify(struct output_watch *w, int32_t wd, uint64_t now_us)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		if (w->wds[i] != wd)
			continue;
		w->wds[i] = -1; /* IN_ONESHOT removed the watch */
		w->next_check_us = now_us;
		return true;
	}
	return false;
}

bool output_watch_check(struct output_watch *w, int inotify_fd, uint64_t now_us)
{
	uint64_t size[STREAM_COUNT];

	if (now_us < w->next_check_us)
		return false;
	bool grew = read_sizes(w, size);
	if (!grew) { /* Check again after adding the watches: a write in between raises no event. */
		bool watched = add_watches(w, inotify_fd);
		grew = read_sizes(w, size);
		w->next_check_us = watched ? UINT64_MAX : now_us + FALLBACK_POLL_US;
	}
	if (!grew)
		return false;
	w->next_check_us = now_us + OUTPUT_INDEX_INTERVAL_US;
	record_sizes(w, size);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		enforce_max_output(w, i, size[i], w->max_output / SLACK_DIVISOR);
	return true;
}

void output_watch_finish(struct output_watch *w, int inotify_fd, uint64_t size[STREAM_COUNT])
{
	/* Output that first appears at exit needs no index. */
	if (read_sizes(w, size) && w->index.count > 0)
		record_sizes(w, size);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		enforce_max_output(w, i, size[i], 0);
	remove_watches(w, inotify_fd);
}
