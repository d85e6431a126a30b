/* The two streams of an attempt, asked for in pieces and put together again in the order in which they were written.
 *
 * It says what to ask next, several questions ahead while more is known to be there, and takes the answers. No bytes are
 * kept: what can not be printed in its place yet is asked for once more. It does no I/O. */
#ifndef CLI_JOB_OUTPUT_MERGE_H
#define CLI_JOB_OUTPUT_MERGE_H

#include "sched/proto/output_protocol.h"

#define MERGE_WINDOW                                                                               \
	4u /* questions under way, beside the one that waits for news; half as many after each that failed */

struct merge_sink {
	void *context;
	/* Bytes of one stream, and about when they were written; 0: not known. */
	void (*on_data)(void *context, uint32_t stream, uint64_t wall_us, struct bytes b);
	/* So many are missing here: they were cut out. */
	void (*on_gap)(void *context, uint32_t stream, uint64_t bytes);
};

/* Where to begin; the index is read for it first. */
struct merge_start {
	uint64_t since_us;   /* with what was written then, on the wall clock */
	uint64_t tail_bytes; /* else so many bytes before the end; UINT64_MAX: at the beginning */
};

struct output_merge {
	struct attempt attempt;
	struct merge_start start;
	bool seeking; /* the index is being read */
	bool selected[STREAM_COUNT];
	uint64_t printed[STREAM_COUNT];      /* printed to here */
	uint64_t requested[STREAM_COUNT];    /* asked to here */
	uint64_t indexed[STREAM_COUNT];      /* the index goes to here */
	uint64_t start_offset[STREAM_COUNT]; /* and what is printed began here */
	uint64_t size_at_seek[STREAM_COUNT]; /* the end, when it was looked for */
	uint64_t index_offset;               /* of its last entry, in its file */
	struct output_index_entry *entries;  /* those not yet printed, and the last */
	uint32_t entry_count;
	uint32_t entry_capacity;
	uint32_t window; /* questions that may be: what is on its way must fit the queues between */
	bool serialize;  /* the next question goes by itself: it was overtaken */
	uint32_t in_flight; /* questions not yet answered */
	bool polling;       /* one of them is for news */
	bool needs_resync; /* one was not answered: those behind it are waited for, then all is asked again */
	bool eof; /* all is printed */
};

void merge_init(struct output_merge *m, struct attempt a, const struct merge_start *start,
		bool with_stdout, bool with_stderr);
void merge_fini(struct output_merge *m);
/* The next question; false: enough are under way. `wait_ms`: how long one for news may be held. */
bool merge_next_request(struct output_merge *m, uint64_t timeout_ms, struct output_request *out);
/* Its answer. */
void merge_handle_response(struct output_merge *m, const struct output_request *request,
			   const struct output_chunk *chunk, const struct merge_sink *sink);
/* It was not answered. */
void merge_handle_failure(struct output_merge *m, const struct output_request *request);
/* All that were under way are lost. */
void merge_reset_requests(struct output_merge *m);
/* The end as it was when it was looked for is printed. */
bool merge_is_caught_up(const struct output_merge *m);

#endif
