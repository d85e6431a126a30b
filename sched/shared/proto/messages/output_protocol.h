/* The request and response of RPC_OUTPUT, which reads an attempt's output from its worker.
 *
 *   [job, step, number, out offset, err offset, wait_ms, index offset, out length, err length]
 *     -> [eof, out total, err total, out, err, index, out offset, err offset]
 *
 * Gaps are skipped, and the response gives the offsets of its data. An index offset of 0 requests no
 * index, for ranges that are known to exist.
 *
 * Requests may be pipelined. Each repeats all of the reader's state, so it can resume through any node. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "sched/shared/proto/exec/output_hold.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define OUTPUT_INDEX_CHUNK_MAX (512u * OUTPUT_INDEX_ENTRY_SIZE) /* index bytes per response */

/* What reading an archive does to its state on the worker (sched/shared/proto/results/result_checks.h). */
enum results_use {
	RESULTS_FETCH, /* by a client: reading the end makes it SENT, without `is_no_confirmation` */
	RESULTS_COPY,  /* nothing */
	RESULTS_KEEP,  /* a dependent needs it: it is needed again */
	RESULTS_RELEASE, /* it becomes cache */
	RESULTS_USE_COUNT,
};

struct output_request {
	struct attempt attempt;
	uint64_t offset[STREAM_COUNT];
	uint32_t len[STREAM_COUNT]; /* at most OUTPUT_CHUNK_MAX in total; 0: skip the stream */
	uint64_t index_offset;      /* file offset of the last entry that the reader has */
	uint64_t wait_ms;           /* how long to wait for new output */
	/* Read RESULTS_FILE in place of stdout, without waiting. A trailing field, if true. */
	bool results;
	enum results_use use;
	bool was_damaged;           /* the last read of these results did not match its checksum */
	uint8_t is_no_confirmation; /* 0 or 1 */
	bool takes_compressed;      /* results */
	bool is_remote; /* the reader is on another machine, even if the request is local */
	struct output_hold hold;
};

static inline bool output_request_wants_compression(const struct output_request *request,
						    bool is_local)
{
	return request->takes_compressed && (request->is_remote || !is_local);
}

struct output_chunk {
	bool eof; /* the attempt has ended and this is the last chunk */
	uint64_t total[STREAM_COUNT];
	struct bytes body[STREAM_COUNT];
	/* of `body`; beyond the requested offset after a gap */
	uint64_t offset[STREAM_COUNT];
	struct bytes index; /* whole entries */
	/* UPGRADE_FROM(0.6.0): always true for results. Its clients read no footer without it. */
	bool serves_footer;
	bool is_compressed; /* the block of results is one zstd frame */
};

/* Replaces the content of `out`, or returns false. */
typedef bool block_coder(struct bytes in, struct buffer *out);

/* A response for results. `compress` may be NULL. The result borrows from `data` or `storage`. */
struct output_chunk output_chunk_of_results(struct bytes data, uint64_t offset,
					    block_coder *compress, struct buffer *storage);

MUST_USE enum err output_request_encode(const struct output_request *request, struct buffer *out);
MUST_USE enum err output_request_decode(struct bytes body, struct output_request *out);
MUST_USE enum err output_chunk_encode(const struct output_chunk *p, struct buffer *out);
/* `out` borrows from `body`. A chunk that starts before `request` does is malformed. */
MUST_USE enum err output_chunk_decode(struct bytes body, const struct output_request *request,
				      struct output_chunk *out);
