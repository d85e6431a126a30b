/* The two streams of an attempt, asked for in pieces and put together again in the order in which they were written.
 *
 * It says what to ask next, several questions ahead while more is known to be there, and takes the answers. No bytes are
 * kept: what can not be printed in its place yet is asked for once more. It does no I/O. */
#ifndef CLI_JOB_OUTPUT_MERGE_H
#define CLI_JOB_OUTPUT_MERGE_H

#include "sched/proto/output_protocol.h"

#define WEAVE_WINDOW                                                                               \
	4u /* questions under way, beside the one that waits for news; half as many after each that failed */

struct weave_print {
	void *with;
	/* Bytes of one stream, and about when they were written; 0: not known. */
	void (*bytes)(void *with, uint32_t stream, uint64_t wall_us, struct bytes b);
	/* So many are missing here: they were cut out. */
	void (*cut)(void *with, uint32_t stream, uint64_t bytes);
};

/* Where to begin; the index is read for it first. */
struct weave_from {
	uint64_t since_us; /* with what was written then, on the wall clock */
	uint64_t last;     /* else so many bytes before the end; UINT64_MAX: at the beginning */
};

struct weave {
	struct attempt attempt;
	struct weave_from from;
	bool seeks; /* the index is being read */
	bool wants[STREAMS];
	uint64_t at[STREAMS];      /* printed to here */
	uint64_t asked[STREAMS];   /* asked to here */
	uint64_t known[STREAMS];   /* the index goes to here */
	uint64_t began[STREAMS];   /* and what is printed began here */
	uint64_t goal[STREAMS];    /* the end, when it was looked for */
	uint64_t index_at;         /* of its last entry, in its file */
	struct index_entry *entry; /* those not yet printed, and the last */
	uint32_t entries;
	uint32_t room;
	uint32_t window; /* questions that may be: what is on its way must fit the queues between */
	bool alone;      /* the next question goes by itself: it was overtaken */
	uint32_t under_way; /* questions not yet answered */
	bool waits;         /* one of them is for news */
	bool astray; /* one was not answered: those behind it are waited for, then all is asked again */
	bool eof; /* all is printed */
};

void weave_init(struct weave *w, struct attempt a, const struct weave_from *from, bool out,
		bool err);
void weave_fini(struct weave *w);
/* The next question; false: enough are under way. `wait_ms`: how long one for news may be held. */
bool weave_ask(struct weave *w, uint64_t wait_ms, struct output_ask *out);
/* Its answer. */
void weave_take(struct weave *w, const struct output_ask *ask, const struct output_piece *piece,
		const struct weave_print *print);
/* It was not answered. */
void weave_failed(struct weave *w, const struct output_ask *ask);
/* All that were under way are lost. */
void weave_forget(struct weave *w);
/* The end as it was when it was looked for is printed. */
bool weave_reached(const struct weave *w);

#endif
