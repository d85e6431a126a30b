/* WAL readback. A witness keeps only the tail of its log in memory. If it leads and a scheduler
 * needs older entries, it reads them from the WAL a few at a time, sends them and evicts them
 * again. */
#include "sched/store/embedded/wal_readback.h"

#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

static bool is_evicted(const struct raft_log *log, uint64_t index)
{
	return log_has(log, index) && !log_is_resident(log, index) && log_file(log, index) != 0;
}

/* Bytes to read for the entry at `index` and the evicted entries directly after it in the file, up
 * to WAL_READBACK_MAX. */
static uint32_t contiguous_len(const struct raft_log *log, uint64_t index)
{
	uint64_t from = log_file_offset(log, index),
		 to = from + wal_entry_len(log_body_len(log, index));

	for (index++; is_evicted(log, index) && log_file(log, index) == log_file(log, index - 1) &&
		      log_file_offset(log, index) == to &&
		      to + wal_entry_len(log_body_len(log, index)) - from <= WAL_READBACK_MAX;
	     index++)
		to += wal_entry_len(log_body_len(log, index));
	return (uint32_t)(to - from);
}

void wal_readback_turn(struct embedded_store *s, struct outbox *outbox)
{
	const struct raft_log *log = &s->raft.log;
	uint64_t index = s->raft.readback_index;

	s->raft.readback_index = 0;
	if (!raft_is_leader(&s->raft) || index == 0 || s->readback_token != 0 ||
	    !is_evicted(log, index))
		return;
	s->readback_token = embedded_new_disk_token(s);
	outbox_read(outbox, wal_name(log_file(log, index)).s, log_file_offset(log, index),
		    contiguous_len(log, index), s->readback_token);
}

void wal_readback_handle_read(struct embedded_store *s, const struct event *event,
			      struct outbox *outbox)
{
	struct bytes records = event->read.body;
	struct raft_log *log = &s->raft.log;
	struct raft_entry entry;

	must(event->read.token == s->readback_token);
	s->readback_token = 0;
	if (event->read.err != OK)
		return; /* retried for as long as a follower needs the entry */
	/* Reading starts at an entry that was written. The next start replaces this replica. */
	struct bytes first = records;

	if (wal_decode_entry(&first, &entry) != OK && raft_is_leader(&s->raft))
		embedded_fail(s, ERR_CORRUPT, "cannot read an entry back from store/wal-*", outbox);
	while (wal_decode_entry(&records, &entry) == OK) {
		if (!is_evicted(log, entry.index) || log_term(log, entry.index) != entry.term ||
		    log_body_len(log, entry.index) != entry.body.len)
			continue;
		log_restore_body(log, entry.index, entry.body);
	}
}
