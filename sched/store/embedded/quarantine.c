/* Quarantine of a replica whose generation was superseded, or that was cloned, restored or
 * damaged. Its directory is renamed, so an operator can still inspect it.
 *
 *      store/ --quarantine_begin--> renaming to store-aside-YYYYMMDD-HHMMSS/
 *             --quarantine_handle_rename--> empty, and joins like a new node */
#include "sched/store/embedded/quarantine.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/store/embedded/internal.h"

/* If the name exists, the next attempt adds one second to its timestamp. */
#define RENAME_ATTEMPTS_MAX 8u

static void rename_store_dir(struct embedded_store *s, struct outbox *outbox)
{
	time_t seconds = (time_t)(s->wall_us / 1000000) + s->quarantine.attempts;
	struct tm tm;

	if (gmtime_r(&seconds, &tm) == NULL)
		memset(&tm, 0, sizeof(tm));
	strftime(s->quarantine.dir_name, sizeof(s->quarantine.dir_name),
		 "store-aside-%Y%m%d-%H%M%S", &tm);
	if (s->quarantine.drops_entries)
		text_append(s->quarantine.dir_name, sizeof(s->quarantine.dir_name),
			    DROPPED_DIR_SUFFIX);
	s->quarantine.rename_token = embedded_new_disk_token(s);
	outbox_rename(outbox, "store", s->quarantine.dir_name, s->quarantine.rename_token);
}

/* Drop all state derived from the replica. Clearing the tokens discards the results of disk
 * operations in progress. */
void quarantine_forget_replica(struct embedded_store *s)
{
	struct raft_config cfg = s->raft.cfg;
	uint32_t file_max = s->wal.file_max;

	snapshot_writer_fini(&s->compaction.writer);
	snapshot_transfer_end_receive(s);
	s->compaction.target_index = 0;
	raft_fini(&s->raft);
	wal_fini(&s->wal);
	wal_init(&s->wal);
	s->wal.file_max = file_max;
	raft_init(&s->raft, &cfg, &s->rng, &s->known_nodes, &s->wal);
	s->raft.now_us = s->now_us;
	kv_clear(s->kv);
	s->applied = s->applied_term = s->key_retry_us = 0;
	s->restored_pending = false;
	memset(&s->compaction.snapshot, 0, sizeof(s->compaction.snapshot));
	s->compaction.snapshot_size = 0;
	memset(s->outgoing, 0, sizeof(s->outgoing));
	s->compaction.unsynced = false;
	s->compaction.stale_count = 0;
	s->clones.count = 0;
	s->clones.own_clone_logged = false;
	s->leave.count = 0;
	s->leave.led_term = 0;
	s->membership.fence_round = s->membership.seen_index = s->membership.third_wait_started_us =
		0;
	s->wal_token = s->compaction.writer_token = s->incoming.sync_token = s->readback_token = 0;
	s->disk_full = false;
	s->boot_synced = false;
	s->ready_logged = false;
	s->bootstrap.withdraw_due = false;
	s->hello.response_due = false;
	s->quorum_lost_us = 0;
	s->generations.probing = false;
	s->generations.responder_count = 0;
	memset(s->generations.reported, 0, sizeof(s->generations.reported));
	s->generations.next_report_us = s->now_us;
}

void quarantine_move_files(struct embedded_store *s, const char *reason, struct outbox *outbox)
{
	s->quarantine.attempts = 0;
	rename_store_dir(s, outbox);
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "state set aside: folder=%s why=\"%s\"; this node will rejoin as a new member",
		   s->quarantine.dir_name, reason);
}

void quarantine_begin(struct embedded_store *s, const char *reason, struct outbox *outbox)
{
	struct notification restored = {.kind = NOTIFY_RESTORED};

	must(wal_exists(&s->wal));
	must(s->quarantine.rename_token == 0);
	if (s->raft.role != RAFT_FOLLOWER)
		raft_step_down(&s->raft, raft_term(&s->raft), "state set aside");
	commits_resolve_pending(s, outbox); /* fails them all, since we no longer lead */
	embedded_write_founded_marker(s, s->wal.store, outbox);
	quarantine_forget_replica(s);
	leadership_reset(s, outbox);
	if (embedded_is_scheduler(s))
		outbox_notify(outbox, &restored);
	quarantine_move_files(s, reason, outbox);
}

/* Whether a confirmed loss may have dropped entries of this log that were acknowledged. Whoever restores
 * a backup or retires a side has chosen what to give up, a migration keeps everything, and a witness cannot
 * read its entries. */
static bool drops_acknowledged_entries(const struct embedded_store *s,
				       const struct generation *successor)
{
	const struct log_position base = {successor->base_term, successor->base_index};
	const struct voters *set = &s->raft.voters;
	bool is_lost[STORE_REPLICAS_MAX];

	if (!embedded_is_scheduler(s) || base.term == 0 || !id_is_none(successor->retired))
		return false;
	/* Only a child's record tells where this generation was cut off. */
	if (id_equal(successor->ancestors[0], s->wal.generation.id) &&
	    !log_position_is_after(survey_own_position(s), base))
		return false;
	for (uint32_t i = 0; i < set->count; i++)
		is_lost[i] = !generation_has_voter(successor, set->members[i].voter);
	/* Otherwise every commit has needed a survivor. */
	return voters_have_quorum(set, is_lost);
}

void quarantine_supersede(struct embedded_store *s, const struct generation *successor,
			  struct outbox *outbox)
{
	char reason[256];

	snprintf(reason, sizeof(reason), "superseded by generation %s",
		 generation_text(successor).s);
	s->quarantine.drops_entries = drops_acknowledged_entries(s, successor);
	quarantine_begin(s, reason, outbox);
}

const char *embedded_set_aside_dir(const struct embedded_store *s)
{
	return s->quarantine.dir_name;
}

bool quarantine_in_progress(const struct embedded_store *s)
{
	return s->quarantine.rename_token != 0;
}

void quarantine_handle_rename(struct embedded_store *s, enum err err, struct outbox *outbox)
{
	s->quarantine.rename_token = 0;
	if (err == ERR_EXISTS && ++s->quarantine.attempts < RENAME_ATTEMPTS_MAX) {
		rename_store_dir(s, outbox);
		return;
	}
	if (err != OK) {
		embedded_fail(s, err, "cannot rename store/ to set it aside", outbox);
		return;
	}
	s->quarantine.drops_entries = false;
	s->join.next_round_us = s->bootstrap.next_log_us = s->now_us;
}
