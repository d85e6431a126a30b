/* Lets a node that is no scheduler store blobs without syncs.
 *
 * After a power failure such a file may have its name and not its content. UNSYNCED_MARKER is durable
 * before the first of them gets its name, and stays for as long as any may exist. A worker that finds
 * it checks each file before its first use. A scheduler never finds it (net/uv/blob_cache.h). */
#include "sched/files/transfer/internal.h"
#include "sched/shared/proto/files/unsynced_marker.h"

void cache_load(struct transfer *t, const struct disk_reader *disk)
{
	AUTO_BUFFER content = BUFFER_INIT(FILE_NAME_MAX);

	if (t->config.map)
		return;
	const enum err err = disk->read(disk->self, UNSYNCED_MARKER, &content);

	for (uint32_t i = 0; err != ERR_NOT_FOUND && i < t->table.count; i++)
		t->table.blobs[i].is_suspect = true;
}

/* Also if the marker exists, because the agent that wrote it may have ended before its sync. */
void cache_want_marker(struct transfer *t)
{
	if (t->config.map || t->table.is_cache || t->marker_token != 0 ||
	    t->now_us < t->next_marker_us)
		return;
	t->marker_token = ++t->last_serial;
	outbox_put(t->outbox, UNSYNCED_MARKER, BYTES("the files in files/ are not synced\n"),
		   t->marker_token);
}

void cache_step(struct transfer *t, const struct event *event)
{
	if (event->kind != EVENT_DISK || t->marker_token == 0 ||
	    event->disk.token != t->marker_token)
		return;
	t->table.is_cache = event->disk.err == OK;
	t->marker_token = 0;
	t->next_marker_us = t->now_us + DISK_FAILED_US;
}
