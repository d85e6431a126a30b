/* Who reads what an attempt wrote, and the bytes of question and answer (CALL_OUTPUT):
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

#define INDEX_PIECE (512u * INDEX_ENTRY) /* of the index, in one answer */

struct output_ask {
	struct attempt attempt;
	uint64_t from[STREAMS];
	uint32_t len[STREAMS]; /* together at most PIECE_MAX; 0: not this stream */
	uint64_t index_at;     /* in its file, of the last entry known */
	uint64_t wait_ms;      /* until there is more */
	bool old;              /* an earlier version's */
};

struct output_piece {
	bool eof; /* the attempt has ended, and this is its last */
	uint64_t total[STREAMS];
	struct bytes body[STREAMS];
	uint64_t at[STREAMS]; /* where the bodies begin: later than was asked for behind a cut */
	struct bytes index;   /* whole entries */
};

MUST_USE enum err output_ask_put(const struct output_ask *a, struct buffer *out);
MUST_USE enum err output_ask_get(struct bytes body, struct output_ask *out);
MUST_USE enum err output_piece_put(const struct output_piece *p, struct buffer *out);
/* Borrows. `ask`: what was asked; an earlier version's answer says less. */
MUST_USE enum err output_piece_get(struct bytes body, const struct output_ask *ask,
				   struct output_piece *out);

#endif
