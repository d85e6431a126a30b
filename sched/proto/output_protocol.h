/* Who reads what an attempt wrote, and the bytes of question and answer (RPC_OUTPUT):
 *
 *   [job, step, number, from out, from err, wait_ms | index at, length out, length err]
 *     -> [eof, total out, total err, out, err | index, out begins at, err begins at]
 *
 * An earlier version's question ends at the bar: it wants both streams, knows of no index, and can not be told of a cut.
 * What was cut out is skipped, and the answer says where its bytes begin. `index at` 0 wants no index: what is asked for is
 * known to be there. Any number of questions may be under way; each stands for itself, so a reader who comes back, at
 * whatever node, goes on where it was. */
#ifndef SCHED_PROTO_OUTPUT_PROTOCOL_H
#define SCHED_PROTO_OUTPUT_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "sched/proto/output_index.h"
#include "sched/proto/worker_protocol.h"

#define OUTPUT_INDEX_CHUNK_MAX (512u * OUTPUT_INDEX_ENTRY_SIZE) /* of the index, in one answer */

struct output_request {
	struct attempt attempt;
	uint64_t offset[STREAM_COUNT];
	uint32_t len[STREAM_COUNT]; /* together at most OUTPUT_CHUNK_MAX; 0: not this stream */
	uint64_t index_offset;      /* in its file, of the last entry known */
	uint64_t wait_ms;           /* until there is more */
	bool legacy;                /* an earlier version's */
};

struct output_chunk {
	bool eof; /* the attempt has ended, and this is its last */
	uint64_t total[STREAM_COUNT];
	struct bytes body[STREAM_COUNT];
	uint64_t offset
		[STREAM_COUNT]; /* where the bodies begin: later than was asked for behind a cut */
	struct bytes index;     /* whole entries */
};

MUST_USE enum err output_request_encode(const struct output_request *request, struct buffer *out);
MUST_USE enum err output_request_decode(struct bytes body, struct output_request *out);
MUST_USE enum err output_chunk_encode(const struct output_chunk *p, struct buffer *out);
/* Borrows. `ask`: what was asked; an earlier version's answer says less. */
MUST_USE enum err output_chunk_decode(struct bytes body, const struct output_request *request,
				      struct output_chunk *out);

#endif
