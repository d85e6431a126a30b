/* Director API for backups. RPC_BACKUP: [session, offset] -> [session, is_last, data].
 *
 * The client starts with session 0 and concatenates the responses into a backup file
 * (sched/state/backup_file.h). Each chunk is sent once: after an error the client starts over.
 *
 * With `with_files`, the last responses list the blobs that the state needs. The client reads those
 * with RPC_BACKUP_READ: blob_request -> one chunk, and appends them to the file. */
#pragma once

#include "core/base/bytes.h"

struct backup_request {
	uint64_t session;
	uint64_t offset; /* bytes received so far */
	bool with_files;
};

struct backup_response {
	uint64_t session;
	bool is_last;
	struct bytes data; /* borrowed */
	bool needs_files;  /* the rows so far refer to blobs */
	/* Borrowed, and only with `with_files`. */
	struct bytes files;    /* continues a text with a line `BLOB_ID what needs it` for each */
	struct bytes file_key; /* in the last response */
};

MUST_USE enum err backup_request_encode(const struct backup_request *request, struct buffer *out);
MUST_USE enum err backup_request_decode(struct bytes body, struct backup_request *out);
MUST_USE enum err backup_response_encode(const struct backup_response *response,
					 struct buffer *out);
MUST_USE enum err backup_response_decode(struct bytes body, struct backup_response *out);
