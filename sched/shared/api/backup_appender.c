/* Goes through a backup's list of files, and through the parts of each root. */
#include "sched/shared/api/backup_appender.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define PATIENCE_MS           30000u
#define PATIENCE_BYTES_PER_MS 5000u
#define STEPS_PER_TURN        2000u
#define DAMAGED_TRIES_MAX     3u

/* A root is included only with all its parts. */
enum blob_outcome { OUTCOME_UNKNOWN, OUTCOME_INCLUDED, OUTCOME_MISSING, OUTCOME_REFUSED };

uint32_t backup_read_patience_ms(const struct blob_id *id)
{
	return (uint32_t)min_u64(PATIENCE_MS + id->size / PATIENCE_BYTES_PER_MS, INT32_MAX);
}

struct blob_request backup_read_request(const struct blob_id *id, uint64_t offset)
{
	return (struct blob_request){
		.id = *id, .offset = offset, .knows_heads = blob_parts_have_heads(id)};
}

struct backup_appender *backup_appender_open(struct bytes list, const uint8_t key[BACKUP_KEY_LEN],
					     enum backup_output output)
{
	struct backup_appender *a = aligned_alloc(alignof(struct backup_appender), sizeof(*a));

	must(a);
	*a = (struct backup_appender){.rest = list,
				      .checks_first = output == BACKUP_TO_STREAM,
				      .outcomes = kv_open(SIZE_MAX / 2)};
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

bool backup_appender_will_read(const struct backup_appender *a, const struct blob_id *id)
{
	return find_outcome(a, id) == OUTCOME_UNKNOWN;
}

static void set_outcome(struct backup_appender *a, const struct blob_id *id,
			enum blob_outcome outcome)
{
	const uint8_t value = (uint8_t)outcome;

	must_ok(kv_put(a->outcomes, bytes_str(blob_id_text(id).s), bytes_of(&value, 1)));
}

static void begin_read(struct backup_appender *a, struct blob_id id, bool is_checked)
{
	a->is_reading = true;
	a->is_checking = a->checks_first && !is_checked && id.size > FILE_CHUNK_MAX;
	a->was_refused = false;
	a->written_size = 0;
	a->request = backup_read_request(&id, 0);
	a->cipher_before_blob = a->cipher;
	if (id.parts_size > 0)
		buffer_clear(&a->root);
	/* A pack that its owner has built wrongly is copied as it is, and stops no backup. */
	blob_hash_init(&a->hash, &id, BLOB_CHECK_CRC);
}

static void begin_blob(struct backup_appender *a, struct blob_id id)
{
	a->damage_count = 0;
	begin_read(a, id, false);
}

static void visit_next_part(struct backup_appender *a)
{
	const struct blob_id part = blob_parts_at(&a->parts, a->next_part++, a->line.id.uid);
	const enum blob_outcome outcome = find_outcome(a, &part);

	if (outcome == OUTCOME_UNKNOWN)
		begin_blob(a, part);
	else if (outcome != OUTCOME_INCLUDED)
		set_outcome(a, &a->line.id, outcome);
}

static enum err begin_line(struct backup_appender *a)
{
	const enum err err = backup_line_next(&a->rest, &a->line);

	if (err != OK)
		return err;
	a->has_line = true;
	a->parts = (struct blob_parts){0};
	a->next_part = 0;
	if (a->line.place != BACKUP_ON_WORKER && backup_appender_will_read(a, &a->line.id))
		begin_blob(a, a->line.id);
	return OK;
}

enum append_step backup_appender_next(struct backup_appender *a)
{
	if (a->must_discard) {
		a->must_discard = false;
		return APPEND_DISCARD;
	}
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

static void discard_records(struct backup_appender *a)
{
	a->cipher = a->cipher_before_blob;
	a->discard_size = a->written_size;
	a->must_discard = a->written_size > 0;
}

static void leave_out_blob(struct backup_appender *a, enum blob_outcome outcome)
{
	discard_records(a);
	a->is_reading = false;
	set_outcome(a, &a->request.id, outcome);
	set_outcome(a, &a->line.id, outcome);
}

/* The report makes the director check its copy, and replace it. */
static void handle_damage(struct backup_appender *a)
{
	if (++a->damage_count == DAMAGED_TRIES_MAX) {
		leave_out_blob(a, OUTCOME_MISSING);
		return;
	}
	discard_records(a);
	begin_read(a, a->request.id, false);
	a->request.was_damaged = true;
}

static void write_chunk(struct backup_appender *a, struct bytes chunk, struct buffer *out)
{
	const size_t start = out->len;

	if (a->written_size == 0)
		backup_write_record(&a->cipher, bytes_str(blob_id_text(&a->request.id).s), out);
	backup_write_record(&a->cipher, chunk, out);
	a->written_size += out->len - start;
}

static void take_last_chunk(struct backup_appender *a, struct bytes chunk, struct buffer *out)
{
	const struct blob_id id = a->request.id;
	struct blob_parts parts;

	if (!blob_hash_matches(&a->hash) ||
	    (id.parts_size > 0 && blob_parts_decode(buffer_bytes(&a->root), &parts) != OK)) {
		handle_damage(a);
		return;
	}
	if (a->is_checking) {
		begin_read(a, id, true);
		return;
	}
	write_chunk(a, chunk, out);
	if (id.parts_size > 0)
		a->parts = parts;
	set_outcome(a, &id, OUTCOME_INCLUDED);
	a->is_reading = false;
}

enum err backup_appender_take(struct backup_appender *a, struct bytes chunk, struct buffer *out)
{
	struct blob_request *request = &a->request;

	must(a->is_reading);
	if (chunk.len != min_u64(request->id.size - request->offset, FILE_CHUNK_MAX))
		return ERR_MALFORMED;
	if (request->id.parts_size > 0 && buffer_append(&a->root, chunk) != OK)
		return ERR_MALFORMED;
	blob_hash_update(&a->hash, chunk);
	a->was_refused = request->was_damaged = false;
	request->offset += chunk.len;
	if (request->offset == request->id.size)
		take_last_chunk(a, chunk, out);
	else if (!a->is_checking)
		write_chunk(a, chunk, out);
	return OK;
}

bool backup_appender_take_failure(struct backup_appender *a, int code, struct bytes error)
{
	const bool is_missing = code == blob_state_error(BLOB_MISSING).code;

	/* Each further report would make the director check its copy again. */
	if (a->request.was_damaged) {
		a->request.was_damaged = false;
		return true;
	}
	if (!is_missing && code != EXIT_ERROR)
		return false;
	/* A director that has just found its own copy missing asks the others next. */
	if (!a->was_refused) {
		a->was_refused = true;
		return true;
	}
	if (!is_missing)
		snprintf(a->refusal, sizeof(a->refusal), "%.*s", BYTES_ARG(error));
	leave_out_blob(a, is_missing ? OUTCOME_MISSING : OUTCOME_REFUSED);
	return true;
}

struct backup_gap_text backup_appender_gap_text(const struct backup_appender *a)
{
	struct backup_gap_text text;

	if (a->line.remedy.len > 0 || find_outcome(a, &a->line.id) != OUTCOME_REFUSED)
		return backup_gap_text(&a->line);
	snprintf(text.s, sizeof(text.s),
		 "the director cannot serve a file for %.*s: %.160s; correct that or run `witan "
		 "director switch-over`, and repeat the backup",
		 BYTES_ARG(a->line.needed_by), a->refusal);
	return text;
}

void backup_appender_finish(struct backup_appender *a, struct buffer *out)
{
	backup_write_record(&a->cipher, BYTES(""), out);
}
