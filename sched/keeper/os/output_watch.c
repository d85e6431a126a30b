#include "sched/keeper/os/output_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/clock.h"

#define UNWATCHED_US UINT64_C(50000) /* between two looks where the kernel does not watch */
#define BLOCK        UINT64_C(4096)
#define SLACK        8u /* an eighth more than is kept may stand before the next cut */

int output_open(void)
{
	return inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
}

void output_begin(struct output *o, const char *out, const char *err, uint64_t max)
{
	*o = (struct output){.max = max, .watch = {-1, -1}, .look_us = UINT64_MAX};
	snprintf(o->path[STREAM_OUT], sizeof(o->path[0]), "%s", out);
	snprintf(o->path[STREAM_ERR], sizeof(o->path[0]), "%s", err);
}

/* --- the index --- */

static void write_index(struct output *o, const void *bytes, size_t len, uint64_t at)
{
	char path[KEEPER_TEXT_MAX + 8];
	uint8_t head[INDEX_HEAD];

	snprintf(path, sizeof(path), "%s.index", o->path[STREAM_OUT]);
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
	if (fd < 0)
		return; /* the output was removed, or the disk is full: it is read without an index */
	index_head_put(&o->head, head);
	if (!o->indexed)
		o->indexed = pwrite(fd, head, sizeof(head), 0) == (ssize_t)sizeof(head);
	if (o->indexed && pwrite(fd, bytes, len, (off_t)at) != (ssize_t)len)
		o->indexed = false; /* said anew with the next entry */
	close(fd);
}

static void note(struct output *o, const uint64_t size[STREAMS])
{
	uint8_t entry[INDEX_ENTRY];
	uint64_t at = index_note(&o->end, clock_wall_us(), size);

	index_entry_put(&o->end.last, entry);
	write_index(o, entry, sizeof(entry), at);
}

/* --- the middle --- */

/* Head and tail are kept, half each. Every offset stays; and the cut is said before it is made, so that nobody takes what
 * is gone for zeros that were written. */
static void cut_middle(struct output *o, uint32_t which, uint64_t size, uint64_t slack)
{
	struct cut *cut = &o->head.cut[which];
	uint64_t kept = size - (cut->to - cut->from);
	uint8_t head[INDEX_HEAD];

	if (o->max == 0 || kept <= o->max + slack + 2 * BLOCK)
		return;
	const struct cut before = *cut;
	cut->from = (o->max / 2 + BLOCK - 1) / BLOCK * BLOCK;
	cut->to = (size - o->max / 2) / BLOCK * BLOCK;
	must(cut->to > cut->from);
	index_head_put(&o->head, head);
	write_index(o, head, sizeof(head), 0);
	int fd = o->indexed ? open(o->path[which], O_WRONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
	if (fd < 0) {
		*cut = before; /* tried again at the next look */
		return;
	}
	uint64_t from = before.to > cut->from ? before.to : cut->from;
	(void)!fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)from,
			 (off_t)(cut->to - from));
	close(fd);
}

/* --- looking --- */

/* True when there is more than at the last look. A file that was made shorter has not grown before it is as long again. */
static bool measure(const struct output *o, uint64_t size[STREAMS])
{
	bool more = false;

	for (uint32_t i = 0; i < STREAMS; i++) {
		struct stat st;

		size[i] = o->end.last.size[i];
		if (stat(o->path[i], &st) == 0 && st.st_size > 0 &&
		    (uint64_t)st.st_size > size[i]) {
			size[i] = (uint64_t)st.st_size;
			more = true;
		}
	}
	return more;
}

static bool watch(struct output *o, int watches)
{
	for (uint32_t i = 0; i < STREAMS; i++)
		if (o->watch[i] < 0)
			o->watch[i] =
				inotify_add_watch(watches, o->path[i], IN_MODIFY | IN_ONESHOT);
	return o->watch[STREAM_OUT] >= 0 && o->watch[STREAM_ERR] >= 0;
}

static void unwatch(struct output *o, int watches)
{
	for (uint32_t i = 0; i < STREAMS; i++)
		if (o->watch[i] >= 0)
			inotify_rm_watch(watches, o->watch[i]);
	o->watch[STREAM_OUT] = o->watch[STREAM_ERR] = -1;
}

bool output_woken(struct output *o, int32_t watch, uint64_t now_us)
{
	for (uint32_t i = 0; i < STREAMS; i++) {
		if (o->watch[i] != watch)
			continue;
		o->watch[i] = -1; /* the kernel said it once */
		o->look_us = now_us;
		return true;
	}
	return false;
}

bool output_look(struct output *o, int watches, uint64_t now_us)
{
	uint64_t size[STREAMS];

	if (now_us < o->look_us)
		return false;
	bool more = measure(o, size);
	if (!more) { /* once more behind the watch: what came in between would not wake us */
		bool watched = watch(o, watches);
		more = measure(o, size);
		o->look_us = watched ? UINT64_MAX : now_us + UNWATCHED_US;
	}
	if (!more)
		return false;
	o->look_us = now_us + INDEX_APART_US;
	note(o, size);
	for (uint32_t i = 0; i < STREAMS; i++)
		cut_middle(o, i, size[i], o->max / SLACK);
	return true;
}

void output_end(struct output *o, int watches, uint64_t size[STREAMS])
{
	/* What came and went between two looks needs no index. */
	if (measure(o, size) && o->end.count > 0)
		note(o, size);
	for (uint32_t i = 0; i < STREAMS; i++)
		cut_middle(o, i, size[i], 0);
	unwatch(o, watches);
}
