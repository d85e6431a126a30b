/* The CLI's end of the socket to `witan-files prepare` (sched/proto/prepare_protocol.h). Functions
 * return the exit code. They leave their message in the client's `error`, which is empty if it has
 * been printed. */
#pragma once

#include "cli/client/local.h"
#include "sched/proto/prepare_protocol.h"

/* Store a part, or with a `parts_size` the root, and set its id. Unless its size is 0, `id`
 * already has the content's hash. */
typedef int part_sender(void *context, struct bytes content, uint64_t parts_size,
			struct blob_id *id);

struct parts_exchange {
	struct client *c;
	int fd;
	bool asks_first; /* whether the director has a part, before sending it */
	part_sender *send;
	void *context;
};

/* Serve witan-files up to its last message, which becomes PREPARE_ARCHIVE if the cluster takes no
 * parts, and 0 if witan-files has ended without one. The root is sent last. */
int upload_parts_serve(const struct parts_exchange *exchange, enum prepare_message *last);
