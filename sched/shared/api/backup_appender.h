/* Turns the blobs that a backup needs into the records that follow its rows (sched/shared/state/backup_file.h).
 * It does no I/O: the caller sends `request` with RPC_BACKUP_READ, and writes what it gets back.
 *
 * Damage shows only at a blob's end. A caller that cannot take back what it has written therefore has each
 * blob of several chunks read twice: to check it, and then for its records. */
#pragma once

#include "core/proto/rpc.h"
#include "sched/shared/api/backup.h"
#include "sched/shared/api/files.h"
#include "sched/shared/proto/files/blob_hash.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/shared/state/backup_file.h"

/* How long to repeat a request: for an election, and for a director that has to fetch the blob. */
uint32_t backup_read_patience_ms(const struct blob_id *id);
struct blob_request backup_read_request(const struct blob_id *id, uint64_t offset);

struct backup_appender {
	struct blob_hash hash;
	struct blob_request request;
	struct backup_line line;
	struct bytes rest; /* of the list */
	bool has_line, is_reading;
	bool checks_first;
	bool is_checking;      /* this is the first of two reads of the blob */
	bool was_refused;      /* the previous request for this chunk */
	uint32_t damage_count; /* of this blob */
	uint64_t written_size; /* of this blob's records */
	uint64_t discard_size; /* for APPEND_DISCARD */
	bool must_discard;
	char refusal[RPC_ERROR_MAX]; /* the last one for a blob that may exist */
	uint8_t key[BACKUP_KEY_LEN];
	struct backup_cipher cipher;
	struct backup_cipher cipher_before_blob;
	struct kv *outcomes; /* by the text of a blob's id */
	struct buffer root;
	struct blob_parts parts; /* borrows from `root` */
	uint32_t next_part;
	uint32_t step_count; /* since the last APPEND_READ or APPEND_AGAIN */
};

enum backup_output { BACKUP_TO_FILE, BACKUP_TO_STREAM };

/* Borrows `list`, which is that of backup_response. */
struct backup_appender *backup_appender_open(struct bytes list, const uint8_t key[BACKUP_KEY_LEN],
					     enum backup_output output);
void backup_appender_close(struct backup_appender *a); /* accepts NULL */

enum append_step {
	APPEND_READ,      /* send `request` */
	APPEND_LEFT_OUT,  /* the backup lacks the file of `line` */
	APPEND_DISCARD,   /* take back the last `discard_size` bytes */
	APPEND_AGAIN,     /* it has done a turn's share of work */
	APPEND_DONE,      /* call backup_appender_finish() */
	APPEND_MALFORMED, /* the list is */
};

enum append_step backup_appender_next(struct backup_appender *a);
/* A blob that several lines or roots name is read only the first time. */
bool backup_appender_will_read(const struct backup_appender *a, const struct blob_id *id);
/* Append any records for the response to `out`; they fit in a frame. Fails with ERR_MALFORMED. */
MUST_USE enum err backup_appender_take(struct backup_appender *a, struct bytes chunk,
				       struct buffer *out);
/* Returns true if the backup goes on with the next step. Otherwise the failure is not the blob's, and
 * the caller may repeat the request. */
bool backup_appender_take_failure(struct backup_appender *a, int code, struct bytes error);
/* After APPEND_LEFT_OUT, for a pinned file. */
struct backup_gap_text backup_appender_gap_text(const struct backup_appender *a);
/* Append the last record. */
void backup_appender_finish(struct backup_appender *a, struct buffer *out);
