/* Director API for backups. RPC_BACKUP: [session, offset] -> [session, is_last, data].
 *
 * The client starts with session 0 and concatenates the responses into a backup file
 * (sched/shared/state/backup_file.h). Each chunk is sent once: after an error the client starts over.
 *
 * With `with_files`, the last responses list the blobs that the state needs. The client reads those
 * with RPC_BACKUP_READ: blob_request -> one chunk, and appends them to the file (backup_appender.h). */
#pragma once

#include "sched/shared/proto/files/job_files.h"

struct backup_request {
	uint64_t session;
	uint64_t offset; /* bytes received so far */
	bool with_files;
	bool lists_all; /* also the files that are not BACKUP_PINNED */
	/* With `lists_all`: the first request fails as a conflict if a line of the list has a remedy. */
	bool refuses_gaps;
};

struct backup_response {
	uint64_t session;
	bool is_last;
	struct bytes data; /* borrowed */
	/* UPGRADE_FROM(0.6.0): stop setting this, which makes its CLI warn of a backup without files. */
	bool needs_files;
	/* Borrowed, and only with `with_files`. */
	struct bytes files;    /* continues a text with a backup_line for each */
	struct bytes file_key; /* in the last response */
	/* UPGRADE_FROM(0.6.0): stop reading this; its director ignores the request's `lists_all`. */
	bool lists_all;
};

MUST_USE enum err backup_request_encode(const struct backup_request *request, struct buffer *out);
MUST_USE enum err backup_request_decode(struct bytes body, struct backup_request *out);
MUST_USE enum err backup_response_encode(const struct backup_response *response,
					 struct buffer *out);
MUST_USE enum err backup_response_decode(struct bytes body, struct backup_response *out);

/* Where a needed file is, and so whether a backup has to include it. */
enum backup_place {
	BACKUP_PINNED,    /* `BLOB_ID what needs it`: a backup without it is incomplete */
	BACKUP_SPARE,     /* `?BLOB_ID what needs it`: a backup has it if it can be read */
	BACKUP_ON_WORKER, /* `- what needs it`: no scheduler has it */
};

struct backup_line {
	enum backup_place place;
	struct blob_id id;
	struct bytes needed_by; /* borrowed */
	/* Borrowed, and follows a tab. Only a pinned file that the director knows to be missing has one. */
	struct bytes remedy;
};

void backup_line_append(const struct backup_line *line, struct buffer *list);
/* Take the first line off `list`. */
MUST_USE enum err backup_line_next(struct bytes *list, struct backup_line *out);

struct backup_gap_text {
	char s[384];
};

/* For users: what needs the pinned file that a backup lacks, and what to do. */
struct backup_gap_text backup_gap_text(const struct backup_line *line);
