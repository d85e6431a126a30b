/* Scans a scheduler's copy of the replicated state. Blobs in use are marked, and missing ones are
 * fetched, one at a time. A job that appears behind the cursor is covered by the grace period. */
#include "core/base/bytes_ops.h"
#include "sched/files/transfer/ledger.h"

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

static bool visit_and_enter(struct transfer *t, struct bytes key, const struct blob_id *id,
			    enum blob_need need)
{
	const bool is_done = visit_blob(t, id, need);

	ledger_enter(t, key, id, need);
	return is_done;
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
	t->scan.is_current_awaited = false;
	ledger_finish_scan(t);
	t->scan.next_us = t->now_us + (ledger_awaits_state(t) ? 0 : SCAN_PAUSE_US) +
			  kv_count(t->config.map) * SCAN_PAUSE_PER_RECORD_US;
}

/* Returns false if the scan has ended or has to wait. */
static bool visit_next(struct transfer *t)
{
	struct bytes key, record;

	if (kv_next(t->config.map, buffer_bytes(&t->scan.cursor), &key, &record) != OK) {
		finish_scan(t);
		return false;
	}
	const struct record_references references = references_in_record(key, record);

	for (uint32_t i = 0; i < REFERENCE_COUNT; i++) {
		t->scan.waiting =
			!visit_and_enter(t, key, &references.items[i].id, references.items[i].need);
		if (t->scan.waiting)
			return false;
	}
	t->ledger->next_unstored_count += references.is_unstored;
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
	const struct record_references references = references_in_record(key, record);

	for (uint32_t i = 0; i < REFERENCE_COUNT; i++) {
		const struct file_reference *reference = &references.items[i];

		if (!reference_is_pinned(reference))
			continue;
		parts_for_each(transfer, &reference->id, scan_mark_admitted, transfer);
		ledger_enter(transfer, key, &reference->id, NEED_ACTIVE);
	}
}

void scan_turn(struct transfer *t)
{
	struct scan *scan = &t->scan;

	if (!scan->running && scan_deadline_us(t) <= t->now_us) {
		scan->running = true;
		scan->stale = false;
		scan->is_current_awaited = scan->is_next_awaited;
		scan->is_next_awaited = false;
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
	if (t->config.map && t->scan.is_next_awaited)
		return t->now_us;
	if (!t->config.map || !t->scan.stale)
		return UINT64_MAX;
	if (t->table.count == 0 && t->ledger->count == 0 && !schedulers_any_live(t))
		return UINT64_MAX;
	return t->scan.next_us;
}
