/* Reads an attempt's stdout and stderr in chunks and interleaves them in their original order,
 * using the output index (sched/shared/proto/exec/output_index.h).
 *
 * The module does no I/O: it produces requests and consumes their responses. Reads are pipelined
 * while the index shows more data. Nothing is buffered; data that arrives out of order is requested
 * again. */
#pragma once

#include "sched/shared/proto/messages/output_protocol.h"

/* Reads in flight, not counting the long poll. The window is halved after each failure. */
#define MERGE_WINDOW 4u

struct merge_sink {
	void *context;
	/* wall_us is the approximate time of the write, or 0 if unknown. */
	void (*on_data)(void *context, uint32_t stream, uint64_t wall_us, struct bytes data);
	/* `bytes` are missing at this position, because the worker has dropped them. */
	void (*on_gap)(void *context, uint32_t stream, uint64_t bytes);
};

/* Where to start. Any position but the beginning requires reading the whole index first. */
struct merge_start {
	uint64_t since_us;   /* wall-clock time; 0 to use tail_bytes */
	uint64_t tail_bytes; /* distance from the end; UINT64_MAX for the beginning */
	/* Where an earlier reader stopped. Overrides the above unless both are 0. */
	uint64_t offset[STREAM_COUNT];
};

struct output_merge {
	struct attempt attempt;
	struct merge_start start;
	bool seeking; /* reading the index to find the start */
	bool selected[STREAM_COUNT];
	uint64_t printed[STREAM_COUNT];      /* offset emitted so far */
	uint64_t requested[STREAM_COUNT];    /* offset requested so far */
	uint64_t indexed[STREAM_COUNT];      /* size according to the index */
	uint64_t start_offset[STREAM_COUNT]; /* where emitting started */
	uint64_t size_at_seek[STREAM_COUNT];
	uint64_t truncated_from[STREAM_COUNT]; /* `indexed`, if the file has proved shorter */
	uint64_t index_offset;                 /* file offset of the last known entry */
	struct output_index_entry *entries;    /* those not yet emitted, and always the last */
	uint32_t entry_count;
	uint32_t entry_capacity;
	uint32_t window; /* limits responses to what the queues on their path can hold */
	bool serialize;  /* a response came out of order; send one request at a time */
	uint32_t in_flight;
	bool polling;      /* one of the requests in flight reads the index */
	bool needs_resync; /* wait for the reads in flight, then restart at `printed` */
	bool has_gap;
	bool eof; /* everything has been emitted */
};

void merge_init(struct output_merge *m, struct attempt attempt, const struct merge_start *start,
		bool with_stdout, bool with_stderr);
void merge_fini(struct output_merge *m);
/* Produce the next request, or return false if none should be sent now. timeout_ms is how long the
 * worker may hold a poll for new output. */
bool merge_next_request(struct output_merge *m, uint64_t timeout_ms, struct output_request *out);
/* Pass the chunk's data to `sink`. `request` is the one that the chunk answers. */
void merge_handle_response(struct output_merge *m, const struct output_request *request,
			   const struct output_chunk *chunk, const struct merge_sink *sink);
/* The request failed; its range will be requested again. */
void merge_handle_failure(struct output_merge *m, const struct output_request *request);
/* Forget all requests in flight, after a lost connection. */
void merge_reset_requests(struct output_merge *m);
/* Whether everything that existed at the time of the seek has been emitted. */
bool merge_is_caught_up(const struct output_merge *m);
