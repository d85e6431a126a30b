/* The CLI's end of the socket to `witan-files prepare` (sched/shared/proto/files/prepare_protocol.h). Functions
 * return the exit code. They leave their message in the client's `error`, which is empty if it has
 * been printed. */
#pragma once

#include "cli/job/files/upload_stream.h"
#include "sched/shared/proto/files/prepare_protocol.h"

struct parts_exchange {
	struct upload_stream *stream;
	struct transfer_meter *meter;
	int fd;
	bool asks_first;           /* whether the director has a part, before sending it */
	struct blob_id *root;      /* set before the root is sent */
	struct buffer *selections; /* receives PREPARE_SELECTIONS; may be NULL */
};

/* Serve witan-files up to its last message, which is 0 if it has ended without one. The root is sent
 * last. */
int upload_parts_serve(const struct parts_exchange *exchange, enum prepare_message *last);
