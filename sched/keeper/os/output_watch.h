/* The keeper's eye on what its children write, each to two files of its own (sched/keeper/os/output_pump.h brings it there).
 *
 * A child that is silent is watched by the kernel (inotify) and costs nothing; one that writes is looked at every
 * OUTPUT_INDEX_INTERVAL_US, and pays for none of its writes. Each look that finds more notes it in the index (sched/proto/output_index.h), and cuts
 * out the middle of what is more than max_output. */
#ifndef SCHED_KEEPER_OS_OUTPUT_WATCH_H
#define SCHED_KEEPER_OS_OUTPUT_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "sched/proto/output_index.h"

struct output_watch {
	char paths[STREAM_COUNT][KEEPER_TEXT_MAX];
	uint64_t max_output;       /* of each stream; 0: all is kept */
	int32_t wds[STREAM_COUNT]; /* -1: none */
	uint64_t next_check_us;    /* UINT64_MAX: when the kernel says so */
	bool has_index;            /* the file stands, with its head */
	struct output_index_writer index;
	struct output_index_header header;
};

/* The kernel's end of all watches, to be polled; -1: it gives us none, and all are looked at now and then. */
int output_watch_open_inotify(void);

/* The caller says when it is first looked at: look_us. */
void output_watch_init(struct output_watch *w, const char *out_path, const char *err_path,
		       uint64_t max_output);
/* What the kernel says: true when it was of this one, which is then due. */
bool output_watch_notify(struct output_watch *w, int32_t wd, uint64_t now_us);
/* Looks, when that is due; true when it has grown. */
bool output_watch_check(struct output_watch *w, int inotify_fd, uint64_t now_us);
/* The child has ended: the last look, with the final sizes. */
void output_watch_finish(struct output_watch *w, int inotify_fd, uint64_t size[STREAM_COUNT]);

#endif
