/* The keeper's eye on what its children write, each to two files of its own (sched/keeper/os/output_pump.h brings it there).
 *
 * A child that is silent is watched by the kernel (inotify) and costs nothing; one that writes is looked at every
 * INDEX_APART_US, and pays for none of its writes. Each look that finds more notes it in the index (sched/proto/output_index.h), and cuts
 * out the middle of what is more than max_output. */
#ifndef SCHED_KEEPER_OS_OUTPUT_WATCH_H
#define SCHED_KEEPER_OS_OUTPUT_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "sched/proto/output_index.h"

struct output {
	char path[STREAMS][KEEPER_TEXT_MAX];
	uint64_t max;           /* of each stream; 0: all is kept */
	int32_t watch[STREAMS]; /* -1: none */
	uint64_t look_us;       /* UINT64_MAX: when the kernel says so */
	bool indexed;           /* the file stands, with its head */
	struct index_end end;
	struct index_head head;
};

/* The kernel's end of all watches, to be polled; -1: it gives us none, and all are looked at now and then. */
int output_open(void);

/* The caller says when it is first looked at: look_us. */
void output_begin(struct output *o, const char *out, const char *err, uint64_t max);
/* What the kernel says: true when it was of this one, which is then due. */
bool output_woken(struct output *o, int32_t watch, uint64_t now_us);
/* Looks, when that is due; true when it has grown. */
bool output_look(struct output *o, int watches, uint64_t now_us);
/* The child has ended: the last look, with the final sizes. */
void output_end(struct output *o, int watches, uint64_t size[STREAMS]);

#endif
