/* A read of no bytes tells the room that a file takes. */
#include "sched/worker/lost_output.h"

void lost_output_turn(struct spool *spool, uint64_t now_us, uint64_t *last_token,
		      struct outbox *outbox)
{
	if (!spool->has_unmeasured)
		return;
	spool->has_unmeasured = false;
	for (uint32_t i = spool->idle_count; i < spool->count; i++) {
		struct spool_entry *entry = spool->entries[i];

		if (!entry->is_unmeasured)
			continue;
		/* The end of a write would cancel the one that records the size. */
		if (entry->write_token != 0 || entry->status_due_us <= now_us ||
		    !outbox_has_space(outbox)) {
			spool->has_unmeasured = true;
			continue;
		}
		entry->is_unmeasured = false;
		entry->out_token = ++*last_token;
		outbox_read(outbox, spool_path(entry->attempt, "out").s, 0, 0, entry->out_token);
		entry->err_token = ++*last_token;
		outbox_read(outbox, spool_path(entry->attempt, "err").s, 0, 0, entry->err_token);
	}
}

bool lost_output_handle_read(struct spool *spool, const struct event *event)
{
	const uint64_t token = event->read.token;

	for (uint32_t i = spool->idle_count; i < spool->count && token != 0; i++) {
		struct spool_entry *entry = spool->entries[i];

		if (entry->state != SPOOL_LOST ||
		    (entry->out_token != token && entry->err_token != token))
			continue;
		*(entry->out_token == token ? &entry->out_token : &entry->err_token) = 0;
		entry->disk_bytes += event->read.file_bytes;
		if (entry->out_token == 0 && entry->err_token == 0 && entry->disk_bytes > 0)
			entry->status_due_us = event->now_us;
		return true;
	}
	return false;
}
