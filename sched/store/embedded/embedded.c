/* The embedded back end's entry points: opens the store, routes events to its modules and runs
 * their turns in order. */
#include "sched/store/embedded/embedded.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/credentials.h"
#include "core/proto/node_info.h"
#include "sched/store/embedded/authenticity.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/embedded/sender_rights.h"

#define DISK_FULL_RETRY_US 1000000u

/* ---- opening ---- */

static void fill_defaults(struct embedded_config *cfg)
{
	cfg->heartbeat_ms = cfg->heartbeat_ms == 0 ? 50 : cfg->heartbeat_ms;
	cfg->election_min_ms = cfg->election_min_ms == 0 ? 300 : cfg->election_min_ms;
	cfg->election_max_ms = cfg->election_max_ms == 0 ? 600 : cfg->election_max_ms;
	cfg->replace_after_ms = cfg->replace_after_ms == 0 ? 600000 : cfg->replace_after_ms;
	cfg->wal_file_size = cfg->wal_file_size == 0 ? WAL_FILE_MAX : cfg->wal_file_size;
	cfg->change_interval_ms = cfg->change_interval_ms == 0 ? 60000 : cfg->change_interval_ms;
	cfg->target_voters = cfg->target_voters == 0 ? 3 : cfg->target_voters;
	cfg->schema_version = cfg->schema_version == 0 ? SCHEMA_LATEST : cfg->schema_version;
	cfg->confirm_after_ms = cfg->confirm_after_ms == 0 ? 30000 : cfg->confirm_after_ms;
	if (cfg->election_max_ms < cfg->election_min_ms)
		cfg->election_max_ms = cfg->election_min_ms;
}

static void init(struct embedded_store *s, const struct embedded_config *cfg, uint64_t now_us)
{
	struct raft_config raft_cfg = {
		.node = cfg->self,
		.trust = cfg->credentials != NULL ? &cfg->credentials->trust : NULL,
		.append_tag = authenticity_append_tag,
		.context = s,
	};

	s->cfg = *cfg;
	fill_defaults(&s->cfg);
	s->now_us = now_us;
	s->opened_us = now_us;
	rng_init(&s->rng, cfg->seed);
	wal_init(&s->wal);
	raft_cfg.witness = !embedded_is_scheduler(s);
	raft_cfg.heartbeat_us = (uint64_t)s->cfg.heartbeat_ms * 1000;
	raft_cfg.election_min_us = (uint64_t)s->cfg.election_min_ms * 1000;
	raft_cfg.election_max_us = (uint64_t)s->cfg.election_max_ms * 1000;
	s->wal.file_max = s->cfg.wal_file_size;
	raft_init(&s->raft, &raft_cfg, &s->rng, &s->known_nodes, &s->wal);
	buffer_init(&s->scratch, FRAME_MAX);
	buffer_init(&s->plaintext, FRAME_MAX);
}

/* Load the WAL that continues `found`. ERR_CORRUPT means that synced data is lost. */
static enum err load_wal(struct embedded_store *s, const struct disk_reader *disk,
			 const struct snapshot_loaded *found, char error[200])
{
	const struct snapshot_header *header = &found->header;
	enum err err =
		wal_load(&s->wal, disk, &s->raft.log, header->index, header->epoch.term, error);

	if (err != OK && err != ERR_CORRUPT)
		return err;
	if (id_is_none(s->wal.store))
		s->wal.store = header->store;
	if (header->index != 0 && !id_equal(header->store, s->wal.store)) {
		snprintf(
			error, 200,
			"%s and store/wal-* belong to different stores; move the foreign files out "
			"of store/",
			snapshot_name(header->index).s);
		return ERR_MALFORMED;
	}
	if (err == OK && header->index != 0 && !wal_exists(&s->wal)) {
		snprintf(error, 200, "found %s but no log files store/wal-*",
			 snapshot_name(header->index).s);
		return ERR_CORRUPT;
	}
	/* A skipped snapshot is the cause if the log is intact but does not start early enough. */
	if (err == OK || found->skipped_index == 0 || !s->wal.needs_snapshot)
		return err;
	if (found->skipped_err == ERR_CORRUPT)
		snprintf(error, 200, "%s is damaged", snapshot_name(found->skipped_index).s);
	else
		snprintf(error, 200, "cannot read %s: %s", snapshot_name(found->skipped_index).s,
			 err_text(found->skipped_err));
	return found->skipped_err;
}

/* Load the snapshot and the WAL, and increment the boot count. That must be synced before this node
 * takes part in Raft. */
static enum err restore(struct embedded_store *s, const struct disk_reader *disk, char error[200])
{
	const struct keyring *keyring = embedded_is_scheduler(s) ? s->cfg.keyring : NULL;
	struct snapshot_loaded found;
	enum err err = snapshot_load_latest(disk, keyring, &found, error);

	if (err != OK)
		return err;
	s->kv = found.kv == NULL ? kv_open(STATE_MAX) : found.kv;
	err = load_wal(s, disk, &found, error);
	if (err != OK && err != ERR_CORRUPT)
		return err;
	memcpy(s->compaction.stale, found.stale, sizeof(found.stale));
	s->compaction.stale_count = found.stale_count;
	if (err == OK && !wal_exists(&s->wal))
		return OK;
	s->compaction.snapshot = found.header;
	s->compaction.snapshot_size = found.size;
	s->compaction.rekey.due = found.stale_key;
	s->compaction.unsynced = found.header.index != 0;
	s->applied = found.header.index;
	s->applied_term = found.header.epoch.term;
	s->restored_pending = found.header.index != 0 && embedded_is_scheduler(s);
	raft_restore(&s->raft, &found.header.voters, found.header.voters_index, s->now_us);
	if (err == ERR_CORRUPT)
		return damage_handle(s, error);
	s->wal.state.boot++;
	wal_append_state(&s->wal);
	s->raft.state_seq++;
	return OK;
}

static void op_close(struct store *store)
{
	struct embedded_store *s = (struct embedded_store *)store;

	snapshot_writer_fini(&s->compaction.writer);
	kv_close(s->compaction.old_map);
	snapshot_transfer_end_receive(s);
	raft_fini(&s->raft);
	wal_fini(&s->wal);
	kv_close(s->kv);
	buffer_fini(&s->scratch);
	buffer_fini(&s->plaintext);
	commits_fini(s);
	free(s);
}

/* ---- events ---- */

/* True if a Raft message is for this replica and comes from a legitimate sender. The clone checks
 * may quarantine the replica. */
static bool admit_message(struct embedded_store *s, const struct peer *from,
			  const struct raft_message *msg, struct outbox *outbox)
{
	uint32_t slot = voters_find(&s->raft.voters, msg->from);

	if (!wal_exists(&s->wal) || !s->boot_synced || !id_equal(msg->store, s->wal.store) ||
	    msg->generation_tag != generation_tag(&s->wal.generation) ||
	    generation_of_term(msg->term) != s->wal.generation.number ||
	    !id_equal(msg->to, s->wal.voter) || id_is_none(msg->from))
		return false;
	if (id_equal(msg->from, s->wal.voter)) {
		clone_handle_own_id(s, from, msg, outbox);
		return false;
	}
	/* A member's messages must come from its own node. */
	if (slot != VOTERS_NONE && !id_equal(s->raft.voters.members[slot].node, from->id))
		return false;
	return clone_check_sender(s, from, msg, outbox) &&
	       !clone_detect_second_leader(s, msg, outbox) && raft_accepts_sender(&s->raft, msg);
}

static bool is_from_other_generation(const struct embedded_store *s, const struct raft_message *msg)
{
	/* The sender does not have the proposed store, so its tag belongs to another store. */
	if (msg->kind == RAFT_BOOTSTRAP_REJECT || msg->kind == RAFT_BOOTSTRAP_WITHDRAW)
		return false;
	return wal_exists(&s->wal) && id_equal(msg->store, s->wal.store) &&
	       msg->generation_tag != 0 &&
	       msg->generation_tag != generation_tag(&s->wal.generation);
}

static void handle_frame(struct embedded_store *s, const struct event *event, struct outbox *outbox)
{
	const struct peer *from = &event->frame.peer;
	struct raft_message msg;

	if (event->frame.type != FRAME_STORE || id_equal(from->id, s->cfg.self) ||
	    role_choice_is_changing(s))
		return;
	if (raft_message_decode(event->frame.body, &msg) != OK) {
		s->malformed++;
		return;
	}
	if (event->frame.worker_only && !sender_rights_admit_worker(s, from->id, &msg)) {
		s->rejected++;
		return;
	}
	if (damage_handle_invitation(s, &msg, outbox))
		return;
	if (msg.kind >= RAFT_GENERATION) {
		if (generation_sync_step(s, from, &msg, outbox) &&
		    msg.kind == RAFT_PROBE_RESPONSE) {
			survey_handle_response(s, from, &msg);
			quorum_recovery_handle_probe_response(s, from, &msg);
		}
		return;
	}
	if (is_from_other_generation(s, &msg)) {
		generation_sync_handle_mismatch(s, from, &msg, outbox);
		s->rejected++;
		return;
	}
	if (msg.kind >= RAFT_HELLO && msg.kind <= RAFT_BOOTSTRAP_WITHDRAW) {
		join_step(s, from, &msg, outbox);
		return;
	}
	if (!admit_message(s, from, &msg, outbox)) {
		s->rejected++;
		return;
	}
	if (msg.kind == RAFT_INSTALL_SNAPSHOT || msg.kind == RAFT_INSTALL_SNAPSHOT_RESPONSE)
		snapshot_transfer_step(s, from, &msg, outbox);
	else if (msg.kind == RAFT_LEAVE || msg.kind == RAFT_LEAVE_RESPONSE)
		leave_step(s, from, &msg, outbox);
	else if (msg.kind == RAFT_CLONE_NOTICE)
		clone_handle_notice(s, &msg, outbox);
	else
		raft_step(&s->raft, from, &msg, outbox);
	clone_check_lost_entries(s, outbox);
}

static void handle_disk_full(struct embedded_store *s, struct outbox *outbox)
{
	s->wal_retry_us = s->now_us + DISK_FULL_RETRY_US;
	if (s->disk_full)
		return;
	s->disk_full = true;
	raft_set_disk_full(&s->raft, true);
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "disk full or over quota: the store is paused until space is freed in the data "
		   "directory");
	embedded_notify_fault(ERR_NO_SPACE, "no space or quota left for the store's log", outbox);
}

/* No write is in progress, so the WAL is durable up to its end. */
static void write_sync_mark(const struct embedded_store *s, struct outbox *outbox)
{
	const struct wal_mark mark = {
		.store = s->wal.store,
		.voter = s->wal.voter,
		.file = s->wal.file,
		.offset = (uint32_t)s->wal.end_offset,
		.generation_id = s->wal.generation.id,
		.generation = s->wal.generation.number,
		.last_index = s->raft.synced_index,
		.wall_us = s->wall_us,
		.is_only_member = damage_is_only_member(s),
	};

	wal_mark_write(&mark, outbox);
}

static void handle_wal_sync(struct embedded_store *s, enum err err, struct outbox *outbox)
{
	if (err == ERR_NO_SPACE) {
		handle_disk_full(s, outbox);
		return;
	}
	s->wal_token = 0;
	raft_handle_sync(&s->raft);
	if (s->raft.state_synced_seq == s->raft.state_seq)
		s->boot_synced = true;
	if (s->boot_synced)
		write_sync_mark(s, outbox);
	if (s->disk_full) {
		s->disk_full = false;
		s->compaction.retry_us = 0;
		raft_set_disk_full(&s->raft, false);
		outbox_log(outbox, LOG_LEVEL_INFO, "disk has space again: the store has resumed");
	}
}

static void handle_disk(struct embedded_store *s, const struct event *event, struct outbox *outbox)
{
	if (event->disk.token == 0)
		return;
	if (event->disk.err != OK && event->disk.err != ERR_NO_SPACE &&
	    event->disk.token != s->quarantine.rename_token &&
	    event->disk.token != s->generations.write_token) {
		embedded_fail(s, event->disk.err, "a disk write failed, so recent data may be lost",
			      outbox);
		return;
	}
	if (role_choice_handle_write(s, event->disk.token, event->disk.err, outbox))
		return;
	if (event->disk.token == s->generations.write_token) {
		generation_sync_handle_write(s, event->disk.err, outbox);
	} else if (event->disk.token == s->quarantine.rename_token) {
		quarantine_handle_rename(s, event->disk.err, outbox);
	} else if (event->disk.token == s->wal_token) {
		handle_wal_sync(s, event->disk.err, outbox);
	} else if (event->disk.err == OK) {
		compaction_handle_sync(s, event->disk.token, outbox);
		snapshot_transfer_handle_sync(s, event->disk.token, outbox);
	} else {
		compaction_abort_snapshot(s, outbox);
		snapshot_transfer_abort_receive(s, outbox);
		compaction_back_off(s, outbox);
	}
}

/* The table has room for few workers, so those that can become neither witnesses nor
 * schedulers stay out. */
static bool is_relevant(const struct embedded_store *s, const struct node_info *info)
{
	/* Room stays for those that `witnesses` lists. */
	const bool may_be_promoted = !trust_has_ca(s->raft.cfg.trust) &&
				     s->known_nodes.count < WORKERS_KNOWN_MAX - STORE_REPLICAS_MAX;
	const bool may_serve = may_be_promoted || witness_list_allows(&s->witnesses, info->id);

	return node_info_may_schedule(info) || ((info->roles & ROLE_WORKER) && may_serve) ||
	       voters_find_node(&s->raft.voters, info->id) != VOTERS_NONE ||
	       known_nodes_find_const(&s->known_nodes, info->id) != NULL;
}

void embedded_set_witnesses(struct embedded_store *s, const char *text)
{
	char error[200];

	must_ok(witness_list_parse(text, &s->witnesses, error));
}

static void handle_notification(struct embedded_store *s, const struct notification *notification,
				struct outbox *outbox)
{
	if (notification->kind == NOTIFY_MEMBER) {
		if (id_equal(notification->member.info->id, s->cfg.self))
			memcpy(s->cfg.zone, notification->member.info->zone, sizeof(s->cfg.zone));
		if (is_relevant(s, notification->member.info))
			known_nodes_update(&s->known_nodes, notification->member.view,
					   notification->member.state, notification->member.info,
					   s->now_us);
	} else if (notification->kind == NOTIFY_COMMIT) {
		commits_propose(s, notification, outbox);
	} else if (notification->kind == NOTIFY_FENCE) {
		commits_fence(s, notification, outbox);
	} else if (notification->kind == NOTIFY_TRANSFER_LEADER) {
		if (raft_is_leader(&s->raft) &&
		    !raft_transfer_leadership(&s->raft, notification->leader.node_id))
			outbox_log(outbox, LOG_LEVEL_WARN,
				   "cannot transfer leadership: no eligible voting scheduler is "
				   "responding");
	} else if (notification->kind == NOTIFY_RELEASE_VOTE) {
		leave_begin(s, notification, outbox);
	}
}

static void set_now(struct embedded_store *s, uint64_t now_us)
{
	s->now_us = max_u64(s->now_us, now_us);
	s->raft.now_us = s->now_us;
}

static void op_step(struct store *store, const struct event *event, struct outbox *outbox)
{
	struct embedded_store *s = (struct embedded_store *)store;

	set_now(s, event->now_us);
	if (event->wall_us != 0)
		s->wall_us = event->wall_us;
	if (s->fault != OK || (quarantine_in_progress(s) && event->kind != EVENT_DISK &&
			       event->kind != EVENT_NOTIFICATION))
		return;
	if (event->kind == EVENT_FRAME && event->frame.type == FRAME_REQUEST &&
	    !event->frame.worker_only)
		quorum_recovery_handle_request(s, event, outbox);
	else if (event->kind == EVENT_FRAME)
		handle_frame(s, event, outbox);
	else if (event->kind == EVENT_LINK && event->link.purpose == PURPOSE_STORE &&
		 !event->link.up && event->link.broken)
		raft_handle_link_reset(&s->raft, event->link.peer.id);
	else if (event->kind == EVENT_DISK)
		handle_disk(s, event, outbox);
	else if (event->kind == EVENT_READ && event->read.token == s->readback_token)
		wal_readback_handle_read(s, event, outbox);
	else if (event->kind == EVENT_READ)
		snapshot_transfer_handle_read(s, event, outbox);
	else if (event->kind == EVENT_NOTIFICATION)
		handle_notification(s, &event->notification, outbox);
}

/* ---- end of turn ---- */

static void log_ready(struct embedded_store *s, struct outbox *outbox)
{
	if (s->ready_logged || s->raft.voters.count == 0 || !s->boot_synced)
		return;
	s->ready_logged = true;
	outbox_log(outbox, LOG_LEVEL_INFO, "store ready: backend=embedded position=%" PRIu64,
		   log_last_index(&s->raft.log));
}

static void retry_wal_write(struct embedded_store *s, struct outbox *outbox)
{
	if (!s->disk_full || s->wal_retry_us > s->now_us || s->wal_token == 0)
		return;
	s->wal_retry_us = s->now_us + DISK_FULL_RETRY_US;
	wal_retry_flush(&s->wal, s->wal_token, outbox);
}

static void run_raft(struct embedded_store *s, struct outbox *outbox)
{
	bool was_writing = s->raft.writing;
	uint64_t token = was_writing ? s->wal_token : embedded_new_disk_token(s);
	const uint64_t commit_index = s->raft.commit_index;
	const enum raft_role role = s->raft.role;
	const bool stalled = raft_disk_is_stalled(&s->raft);

	if (s->wal.truncate_due && s->wal.torn_file == 0 && !was_writing)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "dropping an unfinished write: file=%s offset=%" PRIu64,
			   wal_name(s->wal.file).s, s->wal.end_offset);
	if (s->boot_synced) {
		raft_tick(&s->raft, outbox);
		membership_turn(s, outbox);
	}
	raft_turn(&s->raft, s->boot_synced, token, outbox);
	if (s->raft.writing && !was_writing)
		s->wal_token = token;
	s->turn_due = s->raft.commit_index != commit_index || s->raft.role != role ||
		      raft_disk_is_stalled(&s->raft) != stalled;
}

static void op_turn(struct store *store, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	struct embedded_store *s = (struct embedded_store *)store;

	s->wall_us = wall_us;
	set_now(s, now_us);
	if (s->fault != OK || quarantine_in_progress(s))
		return;
	damage_turn(s, outbox);
	retry_wal_write(s, outbox);
	generation_sync_turn(s, outbox);
	quorum_recovery_turn(s, outbox);
	if (quarantine_in_progress(s))
		return;
	survey_turn(s, outbox);
	join_turn(s, outbox);
	role_choice_turn(s, outbox);
	compaction_turn(s, outbox);
	snapshot_transfer_turn(s, outbox);
	leave_turn(s, outbox);
	run_raft(s, outbox);
	wal_readback_turn(s, outbox);
	log_ready(s, outbox);
	commits_apply(s, outbox);
	commits_resolve_pending(s, outbox);
	leadership_notify(s, outbox);
	leadership_log_loss(s, outbox);
	standby_turn(s, outbox);
}

static uint64_t op_deadline_us(const struct store *store)
{
	const struct embedded_store *s = (const struct embedded_store *)store;

	if (s->fault != OK || quarantine_in_progress(s))
		return UINT64_MAX;
	uint64_t deadline_us = min_u64(join_deadline_us(s), compaction_deadline_us(s));
	deadline_us = min_u64(deadline_us, min_u64(generation_sync_deadline_us(s),
						   quorum_recovery_deadline_us(s)));
	deadline_us = min_u64(deadline_us, survey_deadline_us(s));
	deadline_us = min_u64(deadline_us, leave_deadline_us(s));
	deadline_us = min_u64(deadline_us, damage_deadline_us(s));
	deadline_us = min_u64(deadline_us, snapshot_transfer_deadline_us(s));
	if (s->boot_synced)
		deadline_us = min_u64(deadline_us, raft_deadline_us(&s->raft));
	/* Raft's turn follows the membership's, and may have completed what it waits for. */
	if (s->turn_due || (s->boot_synced && membership_is_due(s)))
		deadline_us = s->now_us;
	deadline_us = min_u64(deadline_us, s->leadership.log_loss_us);
	if (s->disk_full)
		deadline_us = min_u64(deadline_us, s->wal_retry_us);
	if (!s->disk_full && !s->raft.writing && wal_exists(&s->wal) && wal_needs_flush(&s->wal))
		deadline_us = s->now_us;
	if (s->applied < s->raft.commit_index)
		deadline_us = s->key_retry_us > s->now_us ? min_u64(deadline_us, s->key_retry_us)
							  : s->now_us;
	return deadline_us;
}

/* ---- queries and construction ---- */

static const struct kv *op_map(const struct store *store)
{
	const struct embedded_store *s = (const struct embedded_store *)store;

	return s->kv;
}

static struct store_status op_status(const struct store *store)
{
	const struct embedded_store *s = (const struct embedded_store *)store;

	return (struct store_status){
		.state = embedded_state(s),
		.reason = embedded_leader_change_reason(s),
		.election_timeout_us = raft_election_max_us(&s->raft),
		.stats = embedded_stats(s),
	};
}

static const struct store_ops embedded_ops = {
	.close = op_close,
	.step = op_step,
	.turn = op_turn,
	.deadline_us = op_deadline_us,
	.map = op_map,
	.status = op_status,
	.describe = embedded_describe,
};

struct embedded_store *embedded_open(const struct embedded_config *cfg,
				     const struct disk_reader *disk, uint64_t now_us,
				     char error[200])
{
	struct embedded_store *s = must_calloc(1, sizeof(*s));

	must(cfg->keyring != NULL);
	s->base.ops = &embedded_ops;
	init(s, cfg, now_us);
	if (witness_list_parse(cfg->witnesses, &s->witnesses, error) != OK ||
	    restore(s, disk, error) != OK) {
		op_close(&s->base);
		return NULL;
	}
	bootstrap_init(s, disk);
	role_choice_init(s, disk);
	generation_sync_init(s, disk);
	s->join.next_round_us = now_us;
	s->bootstrap.next_log_us = now_us;
	s->leadership.lost_us = now_us;
	s->leadership.log_loss_us = UINT64_MAX;
	return s;
}

struct store *embedded_as_store(struct embedded_store *s)
{
	return (struct store *)s;
}
