/* Hashes stored blobs again, and deletes the damaged ones so that they are fetched again. This is
 * the only time that a node hashes the body of a stored pack. It also loads a root, which takes one read. */
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/files/transfer/part_list.h"

#define DISK_ERRORS_MAX 4u

struct verification {
	struct blob_hash hash;
	struct blob_id id;
	uint64_t offset, token;
	uint32_t disk_error_count;
	uint64_t retry_us; /* not 0 after a read has failed */
};

static void read_next(struct transfer *t, struct verification *v)
{
	v->token = ++t->last_serial;
	outbox_read(t->outbox, blob_id_path(&v->id).s, v->offset, chunk_len(&v->id, v->offset),
		    v->token);
}

enum blob_state verify_start(struct transfer *t, const struct blob_id *id)
{
	struct verification **unused = NULL;

	for (uint32_t i = 0; i < VERIFICATIONS_MAX; i++) {
		const struct verification *other = t->verifications[i];

		if (!other)
			unused = &t->verifications[i];
		else if (blob_id_equal(&other->id, id))
			return other->retry_us ? BLOB_DISK_FAILED : BLOB_PENDING;
	}
	if (!unused)
		return BLOB_PENDING;
	struct verification *v = aligned_alloc(alignof(struct verification), sizeof(*v));

	must(v);
	*v = (struct verification){.id = *id};
	blob_hash_init(&v->hash, id, BLOB_CHECK_HASHES);
	*unused = v;
	read_next(t, v);
	return BLOB_PENDING;
}

void verify_suspect(struct transfer *t, const struct blob_id *id)
{
	struct blob *blob = blob_table_find(&t->table, id);

	if (!blob)
		return;
	blob->is_suspect = true;
	(void)verify_start(t, id);
}

bool verify_may_replace(const struct transfer *t, const struct blob_id *id)
{
	for (uint32_t i = 0; i < VERIFICATIONS_MAX; i++) {
		const struct verification *v = t->verifications[i];

		if (v && blob_id_equal(&v->id, id))
			return v->disk_error_count > 0 && schedulers_any_live(t);
	}
	return false;
}

/* An error such as a lack of descriptors is no reason to delete a copy. One of the disk may pass, so it
 * has to repeat, and there must be a scheduler to fetch another copy from. */
static bool is_conclusive(const struct transfer *t, const struct verification *v, enum err err)
{
	return err == OK || err == ERR_NOT_FOUND ||
	       (v->disk_error_count == DISK_ERRORS_MAX && schedulers_any_live(t));
}

/* Returns false once the verification has ended. */
static bool take_chunk(struct transfer *t, struct verification *v, const struct event *event)
{
	const struct bytes data = event->read.body;
	const bool is_whole = event->read.err == OK && data.len == chunk_len(&v->id, v->offset);
	struct blob *blob = blob_table_find(&t->table, &v->id);

	if (!blob)
		return false;
	v->disk_error_count = event->read.err == ERR_CORRUPT ? v->disk_error_count + 1 : 0;
	if (!is_conclusive(t, v, event->read.err)) {
		v->retry_us = t->now_us + RETRY_US;
		return true;
	}
	if (is_whole) {
		blob_hash_update(&v->hash, data);
		v->offset += data.len;
	}
	if (is_whole && v->offset < v->id.size) {
		read_next(t, v);
		return true;
	}
	if (blob_hash_matches(&v->hash)) {
		blob_mark_verified(blob, t->now_us);
		blob->is_wrong = false;
		if (v->id.parts_size > 0)
			part_list_load(t, &v->id, data);
		return false;
	}
	if (v->hash.is_wrong) {
		outbox_log(
			t->outbox, LOG_LEVEL_WARN,
			"stored upload does not match its hash, and has to be sent again: file=%s",
			blob_id_path(&v->id).s);
		blob->is_suspect = false;
		blob->is_wrong = true;
		t->scan.stale = true;
		return false;
	}
	outbox_log(t->outbox, LOG_LEVEL_WARN, "stored upload is damaged, and is deleted: file=%s",
		   blob_id_path(&v->id).s);
	scan_drop_copy(t, &v->id);
	return false;
}

static void end_verification(struct transfer *t, uint32_t index)
{
	blob_hash_fini(&t->verifications[index]->hash);
	free(t->verifications[index]);
	t->verifications[index] = NULL;
	t->turn_again = true;
}

void verify_complete_read(struct transfer *t, const struct event *event)
{
	for (uint32_t i = 0; i < VERIFICATIONS_MAX; i++)
		if (t->verifications[i] && t->verifications[i]->token == event->read.token &&
		    !take_chunk(t, t->verifications[i], event))
			end_verification(t, i);
}

static uint64_t retry_time_us(const struct verification *v)
{
	return v && v->retry_us ? v->retry_us : UINT64_MAX;
}

void verify_turn(struct transfer *t)
{
	for (uint32_t i = 0; i < VERIFICATIONS_MAX; i++) {
		struct verification *v = t->verifications[i];

		if (t->now_us < retry_time_us(v))
			continue;
		if (v->disk_error_count == 0 || v->disk_error_count >= DISK_ERRORS_MAX) {
			end_verification(t, i);
			continue;
		}
		v->retry_us = 0;
		read_next(t, v);
	}
}

uint64_t verify_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < VERIFICATIONS_MAX; i++)
		due_us = min_u64(due_us, retry_time_us(t->verifications[i]));
	return due_us;
}

void verify_fini(struct transfer *t)
{
	for (uint32_t i = 0; i < VERIFICATIONS_MAX; i++)
		if (t->verifications[i])
			end_verification(t, i);
}
