/* Crash-safe writing of a blob. */
#include "sched/files/transfer/blob_writer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"

static struct blob_text partial_path(const struct blob_writer *w)
{
	struct blob_text path;

	snprintf(path.s, sizeof(path.s), BLOB_DIRECTORY "/" PARTIAL_PREFIX "%" PRIx64, w->token);
	return path;
}

struct blob_text blob_writer_path(const struct blob_writer *w)
{
	return w->phase < WRITER_RENAMING ? partial_path(w) : blob_id_path(&w->id);
}

/* Add an effect on the temporary file. Until its rename, nothing depends on that file. */
static void add_lazy_effect(const struct blob_writer *w, struct effect effect,
			    struct outbox *outbox)
{
	const struct blob_text path = partial_path(w);

	effect.disk.file = path.s;
	effect.disk.lazy = true;
	outbox_add(outbox, &effect);
}

struct blob_writer *blob_writer_open(struct blob_table *table, uint64_t token, uint32_t uid)
{
	struct blob_writer *w = aligned_alloc(alignof(struct blob_writer), sizeof(*w));

	must(w);
	*w = (struct blob_writer){
		.table = table, .token = token, .id.uid = uid, .state = BLOB_PENDING};
	blob_hash_init(&w->hash, NULL, BLOB_CHECK_CRC);
	return w;
}

void blob_writer_expect(struct blob_writer *w, const struct blob_id *id, enum blob_check check)
{
	must(w->id.size == 0);
	w->id.parts_size = id->parts_size;
	blob_hash_init(&w->hash, id, check);
}

void blob_writer_close(struct blob_writer *w, struct outbox *outbox)
{
	if (!w)
		return;
	if (outbox && w->id.size > 0 && w->phase != WRITER_RENAMED)
		outbox_remove_lazy(outbox, partial_path(w).s);
	blob_table_release(w->table, w->id.uid, w->reserved);
	blob_hash_fini(&w->hash);
	free(w);
}

static void exceed_quota(struct blob_writer *w, uint64_t size)
{
	blob_table_exceed(w->table, w->id.uid, size - w->reserved);
	w->reserved = size;
}

void blob_writer_reserve(struct blob_writer *w, uint64_t size, struct outbox *outbox)
{
	if (w->state != BLOB_PENDING || size <= w->reserved)
		return;
	if (size > w->table->quota && !w->ignores_quota)
		w->state = BLOB_TOO_LARGE;
	else if (!blob_table_fits_disk(w->table, size - w->reserved))
		w->state = BLOB_DISK_FAILED;
	else if (blob_table_reserve(w->table, w->id.uid, size - w->reserved, outbox))
		w->reserved = size;
	else if (w->ignores_quota)
		exceed_quota(w, size);
	else
		w->state = BLOB_QUOTA_FULL;
	if (w->state == BLOB_PENDING && w->keeps_to_share && size > w->replaced_size &&
	    !blob_table_keep_spare_room(w->table, w->id.uid, w->replaced_size, outbox)) {
		w->state = BLOB_QUOTA_FULL;
		w->exceeds_share = true;
	}
}

void blob_writer_append(struct blob_writer *w, struct bytes data, struct outbox *outbox)
{
	blob_writer_reserve(w, w->id.size + data.len, outbox);
	if (w->state != BLOB_PENDING || data.len == 0)
		return;
	blob_hash_update(&w->hash, data);
	const struct effect append = {
		.kind = EFFECT_APPEND,
		.disk = {.offset = w->id.size, .body = data, .token = w->token}};

	add_lazy_effect(w, append, outbox);
	w->id.size += data.len;
	w->unwritten++;
}

/* Without a sync, only the appends themselves tell whether the file is complete. */
static void rename_if_cached(struct blob_writer *w, struct outbox *outbox)
{
	if (!blob_writer_awaits_sync(w) || !w->table->is_cache)
		return;
	const struct blob_text to = blob_id_path(&w->id);
	const struct effect rename = {.kind = EFFECT_RENAME,
				      .disk = {.to = to.s, .token = w->token}};

	w->phase = WRITER_RENAMING;
	add_lazy_effect(w, rename, outbox);
}

void blob_writer_finish(struct blob_writer *w, const struct blob_id *expected,
			struct outbox *outbox)
{
	if (w->state != BLOB_PENDING)
		return;
	must(w->phase == WRITER_OPEN && w->id.size > 0);
	w->phase = WRITER_FINISHED;
	if (!blob_hash_final(&w->hash, w->id.hash) ||
	    (expected && !blob_id_equal(expected, &w->id))) {
		w->state = BLOB_DAMAGED;
		return;
	}
	const struct blob *stored = blob_table_find(w->table, &w->id);

	if (stored && stored->is_wrong)
		blob_table_remove(w->table, &w->id, outbox);
	if (w->table->is_cache)
		rename_if_cached(w, outbox);
	else if (w->defers_sync)
		add_lazy_effect(w, (struct effect){.kind = EFFECT_SYNC}, outbox);
	else
		blob_writer_sync(w, outbox);
}

bool blob_writer_awaits_sync(const struct blob_writer *w)
{
	return w->state == BLOB_PENDING && w->phase == WRITER_FINISHED && w->unwritten == 0;
}

void blob_writer_sync(struct blob_writer *w, struct outbox *outbox)
{
	must(w->phase == WRITER_FINISHED);
	w->phase = WRITER_SYNCING;
	outbox_sync(outbox, partial_path(w).s, w->token);
}

static void handle_disk(struct blob_writer *w, const struct event *event, struct outbox *outbox)
{
	const enum err err = event->disk.err;

	if (w->unwritten > 0) { /* the appends complete before any later effect */
		w->unwritten--;
		if (err != OK)
			w->state = BLOB_DISK_FAILED;
		rename_if_cached(w, outbox);
	} else if (w->phase == WRITER_SYNCING && err == OK) {
		w->phase = WRITER_RENAMING;
		outbox_rename(outbox, partial_path(w).s, blob_id_path(&w->id).s, w->token);
	} else if (w->phase == WRITER_RENAMING && (err == OK || err == ERR_EXISTS)) {
		if (err == OK)
			w->phase = WRITER_RENAMED;
		blob_table_release(w->table, w->id.uid, w->reserved);
		w->reserved = 0;
		blob_table_add(w->table, &w->id, event->now_us);
		struct blob *blob = blob_table_find(w->table, &w->id);

		/* A file that was there already has not been replaced. */
		if (blob && err == OK)
			blob_mark_verified(blob, event->now_us);
		if (blob)
			blob->used_us = event->now_us;
		else /* an owner can make two ids with one key, and no quota would count the second */
			outbox_remove(outbox, blob_id_path(&w->id).s, 0);
		w->state = BLOB_READY;
	} else {
		w->state = BLOB_DISK_FAILED;
	}
}

void blob_writer_step(struct blob_writer *w, const struct event *event, struct outbox *outbox)
{
	if (!w || w->state != BLOB_PENDING)
		return;
	if (event->kind == EVENT_DISK && event->disk.token == w->token)
		handle_disk(w, event, outbox);
}
