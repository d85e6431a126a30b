/* Turns the blobs that a backup needs into the records that follow its rows (sched/state/backup_file.h).
 * It does no I/O: the caller sends `request` with RPC_BACKUP_READ, and writes what it gets back. */
#pragma once

#include "sched/api/backup.h"
#include "sched/api/files.h"
#include "sched/proto/files/blob_hash.h"
#include "sched/proto/files/blob_parts.h"
#include "sched/state/backup_file.h"

/* How long to repeat a request: for an election, and for a director that has to fetch the blob. */
uint32_t backup_read_patience_ms(const struct blob_id *id);

struct backup_appender {
	struct blob_hash hash;
	struct blob_request request;
	struct backup_line line;
	struct bytes rest; /* of the list */
	bool has_line, is_reading;
	uint8_t key[BACKUP_KEY_LEN];
	struct backup_cipher cipher;
	struct backup_cipher cipher_before_blob;
	struct kv *outcomes; /* by the text of a blob's id */
	struct buffer root;
	struct blob_parts parts; /* borrows from `root` */
	uint32_t next_part;
	uint32_t step_count; /* since the last APPEND_READ or APPEND_AGAIN */
};

/* Borrows `list`, which is that of backup_response. */
struct backup_appender *backup_appender_open(struct bytes list, const uint8_t key[BACKUP_KEY_LEN]);
void backup_appender_close(struct backup_appender *a); /* accepts NULL */

enum append_step {
	APPEND_READ,      /* send `request` */
	APPEND_LEFT_OUT,  /* the backup lacks the file of `line` */
	APPEND_AGAIN,     /* it has done a turn's share of work */
	APPEND_DONE,      /* call backup_appender_finish() */
	APPEND_MALFORMED, /* the list is */
};

enum append_step backup_appender_next(struct backup_appender *a);
/* Append the records for the response to `out`; they fit in a frame. Fails with ERR_CORRUPT if it ends a
 * blob that does not match its hash, and with ERR_MALFORMED. */
MUST_USE enum err backup_appender_take(struct backup_appender *a, struct bytes chunk,
				       struct buffer *out);
/* Whether a request that fails with `code` leaves the blob out. Other failures stop the backup. */
bool backup_appender_is_missing(const struct backup_appender *a, int code);
/* For these two, the caller discards what it has written since `request.offset` was 0. */
/* Read the blob again, and tell the schedulers that it was damaged. */
void backup_appender_repeat_blob(struct backup_appender *a);
void backup_appender_skip_blob(struct backup_appender *a);
/* Append the last record. */
void backup_appender_finish(struct backup_appender *a, struct buffer *out);
