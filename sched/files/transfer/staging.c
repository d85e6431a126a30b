/* Keeps complete blobs in their temporary files until a barrier syncs and renames them together.
 *
 * A staged blob is not in the table, so nothing relies on it, and a restart deletes it. Whoever needs
 * it starts the barrier. That syncs only these files and their directory, in the disk lane of
 * uploads, so it waits for no other program's data, and the log does not wait for it. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/files/transfer/internal.h"

struct staged_blob {
	struct blob_writer *writer;
	uint64_t reported_until_us; /* not 0 once its sync or rename has failed */
};

const struct blob_writer *staging_find(const struct transfer *t, const struct blob_id *id)
{
	for (uint32_t i = 0; i < t->staged_count; i++) {
		const struct blob_writer *w = t->staged[i].writer;

		if (w->state == BLOB_PENDING && blob_id_equal(&w->id, id))
			return w;
	}
	return NULL;
}

enum blob_state staging_state(const struct transfer *t, const struct blob_id *id)
{
	enum blob_state state = BLOB_MISSING;

	for (uint32_t i = 0; i < t->staged_count && state != BLOB_PENDING; i++) {
		const struct blob_writer *w = t->staged[i].writer;

		if (w->state != BLOB_READY && blob_id_equal(&w->id, id))
			state = w->state;
	}
	return state;
}

void staging_add(struct transfer *t, struct blob_writer *w)
{
	struct blob *stored = blob_table_find(&t->table, &w->id);

	if (stored)
		stored->used_us = t->now_us;
	if (stored || staging_find(t, &w->id)) {
		blob_writer_close(w, t->outbox);
		return;
	}
	GROW(t->staged, t->staged_capacity, t->staged_count + 1, 8);
	t->staged[t->staged_count++] = (struct staged_blob){.writer = w};
	t->staging_idle_us = t->now_us + STAGING_IDLE_US;
}

void staging_sync(struct transfer *t, uint32_t uid)
{
	for (uint32_t i = 0; i < t->staged_count; i++) {
		struct blob_writer *w = t->staged[i].writer;

		if (w->id.uid == uid && blob_writer_awaits_sync(w))
			blob_writer_sync(w, t->outbox);
	}
}

void staging_step(struct transfer *t, const struct event *event)
{
	if (event->kind != EVENT_DISK)
		return;
	for (uint32_t i = 0; i < t->staged_count; i++)
		blob_writer_step(t->staged[i].writer, event, t->outbox);
}

/* Returns true once the entry can be forgotten. */
static bool has_ended(struct transfer *t, struct staged_blob *staged)
{
	const struct blob_writer *w = staged->writer;

	if (w->state != BLOB_DISK_FAILED)
		return w->state == BLOB_READY;
	if (staged->reported_until_us == 0) {
		outbox_log(t->outbox, LOG_LEVEL_WARN, "cannot sync an upload: file=%s",
			   blob_id_path(&w->id).s);
		staged->reported_until_us = t->now_us + RETRY_US;
		t->disk_failed_until_us = t->now_us + DISK_FAILED_US;
	}
	return t->now_us >= staged->reported_until_us;
}

void staging_turn(struct transfer *t)
{
	uint32_t waiting = 0;

	for (uint32_t i = t->staged_count; i-- > 0;) {
		waiting += blob_writer_awaits_sync(t->staged[i].writer);
		if (!has_ended(t, &t->staged[i]))
			continue;
		blob_writer_close(t->staged[i].writer, t->outbox);
		t->staged[i] = t->staged[--t->staged_count];
	}
	if (waiting < STAGED_MAX && t->now_us < t->staging_idle_us)
		return;
	for (uint32_t i = 0; i < t->staged_count; i++)
		if (blob_writer_awaits_sync(t->staged[i].writer))
			blob_writer_sync(t->staged[i].writer, t->outbox);
}

uint64_t staging_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->staged_count; i++) {
		if (t->staged[i].reported_until_us > 0)
			due_us = min_u64(due_us, t->staged[i].reported_until_us);
		else if (blob_writer_awaits_sync(t->staged[i].writer))
			due_us = min_u64(due_us, t->staging_idle_us);
	}
	return due_us;
}

void staging_fini(struct transfer *t)
{
	for (uint32_t i = 0; i < t->staged_count; i++)
		blob_writer_close(t->staged[i].writer, NULL);
	free(t->staged);
}
