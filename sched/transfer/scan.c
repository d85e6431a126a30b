/* Scans a scheduler's copy of the replicated state. Blobs in use are marked, and missing ones are
 * fetched, one at a time. A job that appears behind the cursor is covered by the grace period. */
#include "core/base/bytes_ops.h"
#include "sched/transfer/internal.h"

/* Returns false while the blob is being fetched. */
static bool visit_blob(struct transfer *t, const struct blob_id *id, enum blob_need need)
{
	if (id->size == 0)
		return true;
	struct blob *blob = blob_table_find(&t->table, id);

	blob_table_note_owner(&t->table, id->uid);
	if (blob) {
		blob_mark_needed(blob, need);
		return id->parts_size == 0 || need == NEED_NONE || parts_visit(t, id, need);
	}
	if (need == NEED_ACTIVE) {
		if (blob_fetches_want(t, id, id_none) == BLOB_PENDING)
			return false;
		t->scan.stale = true; /* try again in the next scan */
	}
	return true;
}

static void finish_scan(struct transfer *t)
{
	for (uint32_t i = 0; i < t->table.count; i++) {
		struct blob *blob = &t->table.blobs[i];

		/* A service may have started a job behind the cursor and been replaced ahead of it,
		 * so a blob that loses its last reference is protected until another scan. */
		if (blob->need == NEED_ACTIVE && blob->next_need != NEED_ACTIVE)
			blob->used_us = t->now_us;
		blob->need = blob->next_need;
		blob->next_need = NEED_NONE;
	}
	buffer_clear(&t->scan.cursor);
	t->scan.running = false;
	t->scan.complete_us = t->scan.started_us;
	t->scan.next_us =
		t->now_us + SCAN_PAUSE_US + kv_count(t->config.map) * SCAN_PAUSE_PER_RECORD_US;
}

/* Returns false if the scan has ended or has to wait. */
static bool visit_next(struct transfer *t)
{
	struct bytes key, record;
	struct job_files files;

	if (kv_next(t->config.map, buffer_bytes(&t->scan.cursor), &key, &record) != OK) {
		finish_scan(t);
		return false;
	}
	const enum blob_need need = references_in_record(key, record, &files);

	t->scan.waiting = !visit_blob(t, &files.upload, need) ||
			  !visit_blob(t, &files.input, need) ||
			  !visit_blob(t, &files.checkpoint.blob, need);
	if (t->scan.waiting)
		return false;
	buffer_clear(&t->scan.cursor);
	buffer_must_append(&t->scan.cursor, key);
	return true;
}

void scan_mark_admitted(struct blob *blob, void *transfer)
{
	struct transfer *t = transfer;

	blob->need = NEED_ACTIVE;
	if (t->scan.running)
		blob->next_need = NEED_ACTIVE;
	t->scan.stale = true;
}

/* The scan may end before this record is committed. Its files were admitted, and must go on counting
 * towards their owner's limit. */
static void visit_pending_record(void *transfer, struct bytes key, struct bytes record)
{
	struct job_files files;

	if (references_in_record(key, record, &files) != NEED_ACTIVE)
		return;
	parts_for_each(transfer, &files.upload, scan_mark_admitted, transfer);
	parts_for_each(transfer, &files.input, scan_mark_admitted, transfer);
	parts_for_each(transfer, &files.checkpoint.blob, scan_mark_admitted, transfer);
}

void scan_turn(struct transfer *t)
{
	struct scan *scan = &t->scan;

	if (!scan->running && scan_deadline_us(t) <= t->now_us) {
		scan->running = true;
		scan->stale = false;
		scan->started_us = t->now_us;
		if (t->config.for_each_pending_record)
			t->config.for_each_pending_record(t->config.context, visit_pending_record,
							  t);
	}
	for (uint32_t i = 0; scan->running && i < SCAN_BATCH && visit_next(t); i++)
		continue;
	if (!scan->running && !scan->stale)
		scan->complete_us = t->now_us;
}

void scan_soon(struct transfer *t)
{
	t->scan.next_us = min_u64(t->scan.next_us, t->scan.started_us + RETRY_US);
}

bool scan_has_seen(const struct transfer *t, uint64_t time_us)
{
	const bool is_idle = !t->scan.running && scan_deadline_us(t) == UINT64_MAX;

	return is_idle || t->scan.complete_us > time_us;
}

uint64_t scan_deadline_us(const struct transfer *t)
{
	if (t->scan.running)
		return t->scan.waiting ? UINT64_MAX : t->now_us;
	if (!t->config.map || !t->scan.stale || (t->table.count == 0 && !schedulers_any_live(t)))
		return UINT64_MAX;
	return t->scan.next_us;
}
