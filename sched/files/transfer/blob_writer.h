/* Writes one blob: checks it on its way into a temporary file, syncs that, and renames it. A file with a blob's
 * name is therefore complete, even after a power failure. A table that is a cache gets no syncs. */
#pragma once

#include "sched/files/transfer/blob_table.h"
#include "sched/shared/proto/files/blob_hash.h"

/* In this order. Only a writer that defers its sync stays in WRITER_FINISHED. */
enum writer_phase { WRITER_OPEN, WRITER_FINISHED, WRITER_SYNCING, WRITER_RENAMING, WRITER_RENAMED };

struct blob_writer {
	struct blob_hash hash;
	struct blob_table *table;
	struct blob_id id; /* the size so far; the hash once finished */
	uint64_t token;    /* of all its disk effects */
	uint64_t reserved;
	uint32_t unwritten; /* appends that the disk has not taken yet */
	bool defers_sync;   /* until blob_writer_sync(); set it before finishing */
	bool ignores_quota; /* only the disk limits it */
	/* The owner's share limits it. Further copies of an accepted blob only have to fit. */
	bool keeps_to_share;
	uint64_t replaced_size; /* of a blob that it makes obsolete, and that the share omits */
	bool exceeds_share;     /* the cause of BLOB_QUOTA_FULL */
	enum writer_phase phase;
	enum blob_state state; /* BLOB_PENDING until it is stored or has failed */
};

struct blob_writer *blob_writer_open(struct blob_table *table, uint64_t token, uint32_t uid);
/* Accepts NULL. Deletes an unfinished file, unless `outbox` is NULL. */
void blob_writer_close(struct blob_writer *w, struct outbox *outbox);
/* Before the first append, for a blob that may be a pack. A client's pack sets `hash.is_pack` instead. */
void blob_writer_expect(struct blob_writer *w, const struct blob_id *id, enum blob_check check);
/* Claim quota for a total of `size` bytes. Appending does this as it goes. */
void blob_writer_reserve(struct blob_writer *w, uint64_t size, struct outbox *outbox);
void blob_writer_append(struct blob_writer *w, struct bytes data, struct outbox *outbox);
/* `expected` may be NULL. The blob must not be empty. It replaces a wrong pack of its name. */
void blob_writer_finish(struct blob_writer *w, const struct blob_id *expected,
			struct outbox *outbox);
/* Whether the content is checked and in its file, and only waits for blob_writer_sync(). */
bool blob_writer_awaits_sync(const struct blob_writer *w);
void blob_writer_sync(struct blob_writer *w, struct outbox *outbox);
/* The file for a read that is requested now. */
struct blob_text blob_writer_path(const struct blob_writer *w);
/* Handle an EVENT_DISK if it is for this writer, which may be NULL. */
void blob_writer_step(struct blob_writer *w, const struct event *event, struct outbox *outbox);
