/* Goes through a backup's list of files, and through the parts of each root. */
#include "sched/api/backup_appender.h"

#include <sodium.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define PATIENCE_MS           30000u
#define PATIENCE_BYTES_PER_MS 5000u
#define STEPS_PER_TURN        2000u

/* A root is included only with all its parts. */
enum blob_outcome { OUTCOME_UNKNOWN, OUTCOME_INCLUDED, OUTCOME_LEFT_OUT };

uint32_t backup_read_patience_ms(const struct blob_id *id)
{
	return (uint32_t)min_u64(PATIENCE_MS + id->size / PATIENCE_BYTES_PER_MS, INT32_MAX);
}

struct backup_appender *backup_appender_open(struct bytes list, const uint8_t key[BACKUP_KEY_LEN])
{
	struct backup_appender *a = aligned_alloc(alignof(struct backup_appender), sizeof(*a));

	must(a);
	*a = (struct backup_appender){.rest = list, .outcomes = kv_open(SIZE_MAX / 2)};
	memcpy(a->key, key, sizeof(a->key));
	a->cipher.store_key = a->key;
	buffer_init(&a->root, BLOB_ROOT_SIZE_MAX);
	return a;
}

void backup_appender_close(struct backup_appender *a)
{
	if (!a)
		return;
	sodium_memzero(a->key, sizeof(a->key));
	kv_close(a->outcomes);
	buffer_fini(&a->root);
	free(a);
}

static enum blob_outcome find_outcome(const struct backup_appender *a, const struct blob_id *id)
{
	struct bytes value;

	if (kv_get(a->outcomes, bytes_str(blob_id_text(id).s), &value) != OK)
		return OUTCOME_UNKNOWN;
	return value.data[0];
}

static void set_outcome(struct backup_appender *a, const struct blob_id *id,
			enum blob_outcome outcome)
{
	const uint8_t value = (uint8_t)outcome;

	must_ok(kv_put(a->outcomes, bytes_str(blob_id_text(id).s), bytes_of(&value, 1)));
}

static void begin_blob(struct backup_appender *a, struct blob_id id)
{
	a->is_reading = true;
	a->request = (struct blob_request){.id = id, .knows_heads = blob_parts_have_heads(&id)};
	a->cipher_before_blob = a->cipher;
	if (id.parts_size > 0)
		buffer_clear(&a->root);
	/* A pack that its owner has built wrongly is copied as it is, and stops no backup. */
	blob_hash_init(&a->hash, &id, BLOB_CHECK_CRC);
}

static void visit_next_part(struct backup_appender *a)
{
	const struct blob_id part = blob_parts_at(&a->parts, a->next_part++, a->line.id.uid);
	const enum blob_outcome outcome = find_outcome(a, &part);

	if (outcome == OUTCOME_UNKNOWN)
		begin_blob(a, part);
	else if (outcome == OUTCOME_LEFT_OUT)
		set_outcome(a, &a->line.id, OUTCOME_LEFT_OUT);
}

static enum err begin_line(struct backup_appender *a)
{
	const enum err err = backup_line_next(&a->rest, &a->line);

	if (err != OK)
		return err;
	a->has_line = true;
	a->parts = (struct blob_parts){0};
	a->next_part = 0;
	if (a->line.place != BACKUP_ON_WORKER && find_outcome(a, &a->line.id) == OUTCOME_UNKNOWN)
		begin_blob(a, a->line.id);
	return OK;
}

enum append_step backup_appender_next(struct backup_appender *a)
{
	while (!a->is_reading) {
		if (a->step_count++ == STEPS_PER_TURN) {
			a->step_count = 0;
			return APPEND_AGAIN;
		}
		if (a->next_part < a->parts.count) {
			visit_next_part(a);
		} else if (a->has_line) {
			a->has_line = false;
			if (a->line.place == BACKUP_ON_WORKER ||
			    find_outcome(a, &a->line.id) != OUTCOME_INCLUDED)
				return APPEND_LEFT_OUT;
		} else if (a->rest.len == 0) {
			return APPEND_DONE;
		} else if (begin_line(a) != OK) {
			return APPEND_MALFORMED;
		}
	}
	a->step_count = 0;
	return APPEND_READ;
}

static enum err finish_blob(struct backup_appender *a)
{
	const struct blob_id *id = &a->request.id;
	struct blob_parts parts;

	if (!blob_hash_matches(&a->hash))
		return ERR_CORRUPT;
	if (id->parts_size > 0) {
		if (blob_parts_decode(buffer_bytes(&a->root), &parts) != OK)
			return ERR_CORRUPT;
		a->parts = parts;
	}
	set_outcome(a, id, OUTCOME_INCLUDED);
	a->is_reading = false;
	return OK;
}

enum err backup_appender_take(struct backup_appender *a, struct bytes chunk, struct buffer *out)
{
	struct blob_request *request = &a->request;

	must(a->is_reading);
	if (chunk.len != min_u64(request->id.size - request->offset, FILE_CHUNK_MAX))
		return ERR_MALFORMED;
	if (request->id.parts_size > 0 && buffer_append(&a->root, chunk) != OK)
		return ERR_MALFORMED;
	if (request->offset == 0)
		backup_write_record(&a->cipher, bytes_str(blob_id_text(&request->id).s), out);
	backup_write_record(&a->cipher, chunk, out);
	blob_hash_update(&a->hash, chunk);
	request->was_damaged = false;
	request->offset += chunk.len;
	return request->offset < request->id.size ? OK : finish_blob(a);
}

bool backup_appender_is_missing(const struct backup_appender *a, int code)
{
	/* A director that has no room refuses without looking for the blob. */
	if (code == EXIT_ERROR && (a->line.place == BACKUP_SPARE || a->line.remedy.len > 0))
		return true;
	return code == blob_state_error(BLOB_MISSING).code;
}

void backup_appender_repeat_blob(struct backup_appender *a)
{
	a->cipher = a->cipher_before_blob;
	begin_blob(a, a->request.id);
	a->request.was_damaged = true;
}

void backup_appender_skip_blob(struct backup_appender *a)
{
	a->cipher = a->cipher_before_blob;
	a->is_reading = false;
	set_outcome(a, &a->request.id, OUTCOME_LEFT_OUT);
	set_outcome(a, &a->line.id, OUTCOME_LEFT_OUT);
}

void backup_appender_finish(struct backup_appender *a, struct buffer *out)
{
	backup_write_record(&a->cipher, BYTES(""), out);
}
