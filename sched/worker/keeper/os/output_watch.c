/* Tracks the growth of a job's output files, writes their index and makes their gaps. */
#include "sched/worker/keeper/os/output_watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/clock.h"
#include "core/os/fd.h"

#define FALLBACK_POLL_US UINT64_C(50000) /* when inotify is unavailable */

void output_watch_init(struct output_watch *w, const char *out_path, const char *err_path,
		       uint64_t max_output, uint64_t now_us)
{
	*w = (struct output_watch){.wds = {-1, -1}, .next_check_us = UINT64_MAX};
	output_limit_init(&w->limit, max_output, now_us);
	snprintf(w->paths[STREAM_OUT], sizeof(w->paths[0]), "%s", out_path);
	snprintf(w->paths[STREAM_ERR], sizeof(w->paths[0]), "%s", err_path);
}

void output_watch_fini(struct output_watch *w)
{
	hole_puncher_close(w->puncher);
	w->puncher = NULL;
}

/* --- Index --- */

struct index_path {
	char s[KEEPER_TEXT_MAX + 8];
};

static struct index_path index_path(const struct output_watch *w)
{
	struct index_path path;

	snprintf(path.s, sizeof(path.s), "%s.index", w->paths[STREAM_OUT]);
	return path;
}

static void encode_header(const struct output_watch *w, uint8_t out[OUTPUT_INDEX_HEADER_SIZE])
{
	const struct output_index_header header = {
		{w->limit.streams[STREAM_OUT].gap, w->limit.streams[STREAM_ERR].gap}};

	output_index_header_encode(&header, out);
}

static bool write_index(struct output_watch *w, const void *bytes, size_t len, uint64_t offset)
{
	uint8_t header[OUTPUT_INDEX_HEADER_SIZE];

	AUTO_FD fd = open(index_path(w).s, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
	if (fd < 0)
		return false; /* directory removed or disk full; readers work without an index */
	encode_header(w, header);
	if (!w->has_index)
		w->has_index = pwrite(fd, header, sizeof(header), 0) == (ssize_t)sizeof(header);
	if (w->has_index && pwrite(fd, bytes, len, (off_t)offset) != (ssize_t)len)
		w->has_index = false; /* rewrite the header with the next entry */
	return w->has_index;
}

static void record_sizes(struct output_watch *w, const uint64_t size[STREAM_COUNT])
{
	uint8_t entry[OUTPUT_INDEX_ENTRY_SIZE];
	uint64_t offset = output_index_record(&w->index, clock_wall_us(), size);

	output_index_entry_encode(&w->index.last, entry);
	(void)write_index(w, entry, sizeof(entry), offset);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		w->limit.streams[i].size = size[i];
}

/* --- Output limit --- */

/* Punch a hole, so that offsets stay valid. The gap is recorded in the index first; otherwise a reader
 * could mistake the hole for zeros that the job wrote. After a failure, the next check tries again. */
static bool extend_gap(struct output_watch *w, uint32_t stream, struct output_gap wanted)
{
	struct output_gap *gap = &w->limit.streams[stream].gap;
	const struct output_gap previous = *gap;
	uint8_t header[OUTPUT_INDEX_HEADER_SIZE];

	*gap = wanted;
	encode_header(w, header);
	if (!write_index(w, header, sizeof(header), 0)) {
		*gap = previous;
		return false;
	}
	if (w->puncher == NULL)
		w->puncher = hole_puncher_open(index_path(w).s, w->paths[STREAM_OUT],
					       w->paths[STREAM_ERR]);
	hole_puncher_add(w->puncher, stream, wanted);
	return true;
}

bool output_watch_drop(struct output_watch *w, bool has_ended, uint64_t now_us)
{
	bool has_grown = false;

	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		const struct output_gap wanted =
			output_limit_next_gap(&w->limit, i, has_ended, now_us);

		if (wanted.to > w->limit.streams[i].gap.to && extend_gap(w, i, wanted))
			has_grown = true;
	}
	return has_grown;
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
	(void)output_watch_drop(w, false, now_us);
	return true;
}

void output_watch_finish(struct output_watch *w, int inotify_fd, uint64_t now_us,
			 uint64_t size[STREAM_COUNT])
{
	/* Output that first appears at exit needs no index. */
	if (read_sizes(w, size) && w->index.count > 0)
		record_sizes(w, size);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		w->limit.streams[i].size = size[i];
	(void)output_watch_drop(w, true, now_us);
	remove_watches(w, inotify_fd);
}
