/* Sends blobs to a scheduler one after another, and waits only while its window is full. Functions
 * return the exit code, and leave their message in the client's `error`. While requests are in flight,
 * the client must make no others, which would discard their responses. */
#pragma once

#include "cli/client/local.h"
#include "cli/job/files/transfer_meter.h"
#include "sched/shared/api/files.h"

struct upload_stream {
	struct client *c;
	const char *damage_text;       /* the error if the scheduler names other content */
	struct upload_session session; /* its serial is 0 unless it is open */
	uint32_t index;                /* of the next blob in the session */
	int64_t used_ms;
	uint32_t window, in_flight;
	uint64_t first_request_id; /* earlier responses belong to an earlier session */
	struct sent_blob {
		uint64_t request_id; /* of its last write, until that is answered; otherwise 0 */
		struct blob_id id;
	} sent[UPLOAD_WINDOW];
	struct blob_id stored; /* the latest that the scheduler has named */
	uint32_t mismatches;

	uint64_t query_id; /* 0 once it is answered */
	bool has_part;     /* the answer */
};

MUST_USE int upload_stream_open(struct upload_stream *s);
/* Free an open session's share of the quota at once. Keeps the client's error. */
void upload_stream_discard(struct upload_stream *s);
/* Send a chunk; the stream sets `serial` and `index`. `id` is the blob's, and only needed with
 * `last`. A last write without `continues` waits until all blobs of the session are durable. */
MUST_USE int upload_stream_write(struct upload_stream *s, struct upload_write write,
				 const struct blob_id *id);
/* The same for a whole blob in `write.data`. */
MUST_USE int upload_stream_put(struct upload_stream *s, struct upload_write write,
			       const struct blob_id *id, struct transfer_meter *meter);
/* Wait for all responses. */
MUST_USE int upload_stream_drain(struct upload_stream *s);
/* Fail unless the scheduler's id has the hash and size that the client has computed. */
MUST_USE int upload_stream_check_id(struct upload_stream *s, const struct blob_id *named,
				    const struct blob_id *expected);

/* Ask whether the director has the one part in `list`. The answer must be awaited before the next. */
MUST_USE int upload_stream_ask(struct upload_stream *s, struct bytes list);
MUST_USE int upload_stream_await_answer(struct upload_stream *s);
/* Ask about any number of parts, and wait. `stored` borrows from the client. */
MUST_USE int upload_stream_query(struct upload_stream *s, struct bytes list, struct bytes *stored);
