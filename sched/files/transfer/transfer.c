/* Event and request dispatch of the transfer core. */
#include "sched/files/transfer/transfer.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/files/transfer/checkpoint_relay.h"
#include "sched/files/transfer/part_list.h"
#include "sched/shared/api/job_rerun.h"
#include "sched/shared/auth/account_records.h"

#define COLLECT_INTERVAL_US (600 * SECOND_US)

struct transfer *transfer_open(const struct transfer_config *config, const struct disk_reader *disk,
			       uint64_t now_us)
{
	struct transfer *t = must_calloc(1, sizeof(*t));

	t->config = *config;
	t->now_us = now_us;
	t->last_serial = config->seed >> 16; /* differs between boots, and fits an I/O token */
	t->rotation = (uint16_t)config->seed;
	t->leader_since_us = UINT64_MAX;
	t->version = 1;
	t->scan.stale = true;
	buffer_init(&t->scan.cursor, BATCH_MAX);
	blob_table_init(&t->table, config->quota ? config->quota : BLOB_SIZE_MAX, disk, now_us);
	cache_load(t, disk);
	ledger_open(t);
	ledger_handle_change(t);
	return t;
}

void transfer_set_shares_parts(struct transfer *t, bool shares_parts)
{
	t->config.shares_parts = shares_parts;
}

void transfer_close(struct transfer *t)
{
	if (!t)
		return;
	t->outbox = NULL; /* nothing is sent or written any more */
	uploads_fini(t);
	staging_fini(t);
	result_pulls_fini(t);
	input_bundles_fini(t);
	result_reads_fini(t);
	blob_fetches_fini(t);
	shared_fetches_fini(t);
	tracker_fini(t);
	verify_fini(t);
	part_lists_fini(t);
	ledger_close(t);
	blob_table_fini(&t->table);
	buffer_fini(&t->scan.cursor);
	free(t->schedulers);
	free(t->redirects);
	free(t->reads);
	free(t->copies);
	free(t->early_copies);
	free(t->polls);
	free(t);
}

bool transfer_has_blob(struct transfer *t, const struct blob_id *id)
{
	return blob_table_find(&t->table, id) != NULL;
}

void transfer_step(struct transfer *t, const struct event *event, struct outbox *outbox)
{
	begin_call(t, event->now_us, outbox);
	t->version++;
	if (event->kind == EVENT_NOTIFICATION) {
		const enum notification_kind kind = event->notification.kind;

		if (kind == NOTIFY_MEMBER) {
			schedulers_handle_member(t, &event->notification);
			ledger_handle_member(t, &event->notification);
		} else if (kind == NOTIFY_APPLIED || kind == NOTIFY_RESTORED) {
			t->scan.stale = true;
			t->scan.waiting = false; /* the record at the cursor may have changed */
			if (kind == NOTIFY_RESTORED)
				ledger_handle_change(t);
		} else if (kind == NOTIFY_LEADER) {
			t->leader_since_us = id_is_none(event->notification.leader.node_id)
						     ? UINT64_MAX
						     : t->now_us;
			ledger_handle_change(t);
		}
	} else if (event->kind == EVENT_READ) {
		blob_reads_complete(t, event);
		verify_complete_read(t, event);
	} else if (event->kind == EVENT_FRAME && id_equal(event->frame.peer.id, t->config.self)) {
		t->turn_again = true; /* this node may respond right after the turn that asked */
	}
	staging_step(t, event);
	cache_step(t, event);
	uploads_step(t, event);
	early_copies_step(t, event);
	redirects_step(t, event);
	blob_fetches_step(t, event);
	shared_fetches_step(t, event);
	tracker_step(t, event);
	replicas_step(t, event);
	ledger_step(t, event);
	result_pulls_step(t, event);
	result_reads_step(t, event);
	input_bundles_step(t, event);
}

/* A scheduler that has just started, or is cut off, may not know of every job. It relies on a scan
 * only if it had followed a leader for a while. */
static void release_unused(struct transfer *t)
{
	if (!t->config.map)
		t->table.protect_since_us = t->now_us;
	else if (t->scan.complete_us > GRACE_US &&
		 t->scan.complete_us - GRACE_US > t->leader_since_us)
		t->table.protect_since_us = t->scan.complete_us - GRACE_US;
}

void transfer_turn(struct transfer *t, uint64_t now_us, struct outbox *outbox)
{
	begin_call(t, now_us, outbox);
	t->turn_again = false;
	verify_turn(t);
	staging_turn(t);
	uploads_turn(t);
	early_copies_turn(t);
	redirects_turn(t);
	replicas_turn(t);
	result_pulls_turn(t);
	result_reads_turn(t);
	input_bundles_turn(t);
	scan_turn(t);
	ledger_turn(t);
	blob_fetches_turn(t);
	shared_fetches_turn(t);
	tracker_turn(t);
	/* Only here have the attempts marked what they need. */
	if (t->has_new_disk_limit)
		blob_table_trim(&t->table, outbox);
	t->has_new_disk_limit = false;
	release_unused(t);
	t->version++;
	if (now_us >= t->next_collect_us) {
		blob_table_collect(&t->table, now_us, outbox);
		t->next_collect_us = now_us + COLLECT_INTERVAL_US;
	}
}

uint64_t transfer_deadline_us(const struct transfer *t)
{
	uint64_t due_us = t->table.count > 0 ? t->next_collect_us : UINT64_MAX;

	due_us = min_u64(due_us, uploads_deadline_us(t));
	due_us = min_u64(due_us, staging_deadline_us(t));
	due_us = min_u64(due_us, early_copies_deadline_us(t));
	due_us = min_u64(due_us, redirects_deadline_us(t));
	due_us = min_u64(due_us, blob_fetches_deadline_us(t));
	due_us = min_u64(due_us, shared_fetches_deadline_us(t));
	due_us = min_u64(due_us, tracker_deadline_us(t));
	due_us = min_u64(due_us, replicas_deadline_us(t));
	due_us = min_u64(due_us, ledger_deadline_us(t));
	due_us = min_u64(due_us, verify_deadline_us(t));
	due_us = min_u64(due_us, result_pulls_deadline_us(t));
	due_us = min_u64(due_us, result_reads_deadline_us(t));
	due_us = min_u64(due_us, input_bundles_deadline_us(t));
	return t->turn_again ? t->now_us : min_u64(due_us, scan_deadline_us(t));
}

/* A failure outranks BLOB_PENDING, which outranks BLOB_READY. */
static enum blob_state worse(enum blob_state a, enum blob_state b)
{
	return a > b ? a : b;
}

/* A checkpoint may exceed the quota, and must then not take the room of the job's other files. */
static enum blob_state want_checkpoint(struct transfer *t, struct id job,
				       const struct job_files *files, enum blob_state others)
{
	const struct blob_id *checkpoint = &files->checkpoint.blob, *bundle = &files->inputs.bundle;
	const uint64_t bytes = files->upload.size + files->upload.parts_size + files->input.size +
			       bundle->size + checkpoint->size;
	const bool has_others =
		others == BLOB_READY && (bundle->size == 0 || blob_table_find(&t->table, bundle));

	if (bytes > t->table.quota && !has_others)
		return BLOB_PENDING;
	return blob_fetches_want_checkpoint(t, checkpoint, job);
}

enum blob_state transfer_want_input(struct transfer *t, struct id job,
				    const struct job_files *files, uint64_t now_us,
				    struct outbox *outbox)
{
	enum blob_state upload = BLOB_READY, state = BLOB_READY;

	begin_call(t, now_us, outbox);
	cache_want_marker(t);
	t->lost_blob = (struct blob_id){0};
	if (files->upload.size > 0)
		upload = blob_fetches_want(t, &files->upload, job);
	if (files->input.size > 0)
		state = worse(state, blob_fetches_want(t, &files->input, job));
	if (files->checkpoint.blob.size > 0)
		state = worse(state, want_checkpoint(t, job, files, worse(upload, state)));
	t->input_progress =
		state == BLOB_READY ? parts_progress(t, &files->upload) : (struct part_progress){0};
	return worse(upload, state);
}

struct part_progress transfer_input_progress(const struct transfer *t)
{
	return t->input_progress;
}

const char *transfer_lost_input(struct transfer *t)
{
	if (t->lost_blob.size == 0)
		return NULL;
	snprintf(t->lost_error, sizeof(t->lost_error),
		 "%.18s* is damaged or lost; submit the job again", blob_id_path(&t->lost_blob).s);
	return t->lost_error;
}

void transfer_set_disk_room(struct transfer *t, uint64_t bytes)
{
	t->table.disk_limit = t->table.bytes + bytes;
	t->table.disk_serial++;
	t->has_new_disk_limit = true;
}

static void for_each_input_blob(struct transfer *t, const struct job_files *files,
				void (*visit)(struct blob *blob, void *context))
{
	parts_for_each(t, &files->inputs.bundle, visit, &t->table);
	parts_for_each(t, &files->upload, visit, &t->table);
	parts_for_each(t, &files->input, visit, &t->table);
	parts_for_each(t, &files->checkpoint.blob, visit, &t->table);
}

static void mark_kept(struct blob *blob, void *context)
{
	const struct blob_table *table = context;

	blob->kept_serial = table->disk_serial;
}

void transfer_keep_input(struct transfer *t, const struct job_files *files)
{
	for_each_input_blob(t, files, mark_kept);
}

static void mark_suspect(struct blob *blob, void *context)
{
	(void)context;
	blob->is_suspect = true;
}

void transfer_suspect_input(struct transfer *t, const struct job_files *files)
{
	for_each_input_blob(t, files, mark_suspect);
	t->version++;
}

/* A director that is leaving may have counted its files already. */
static struct replica_state want_for_admission(struct transfer *t, const struct blob_id *id)
{
	const struct replica_state replica = replicas_want(t, id);
	const struct blob *blob = blob_table_find(&t->table, id);

	if (replica.state == BLOB_READY && self_is_leaving(t) && blob && !blob->is_replicated)
		return (struct replica_state){.state = BLOB_PENDING};
	return replica;
}

static bool refuse_unless_stored(struct transfer *t, const struct caller *caller,
				 const struct rpc_request *request)
{
	const struct job_files files = references_in_request(t->config.map, request);
	const struct blob_id *const ids[] = {&files.upload, &files.input};
	struct replica_state worst = {.state = BLOB_READY};

	for (size_t i = 0; i < 2; i++) {
		if (ids[i]->size == 0)
			continue;
		if (ids[i]->uid != request->uid &&
		    !(t->config.map &&
		      account_has_former_uid(t->config.map, request->account, ids[i]->uid))) {
			caller_refuse(caller, EXIT_DENIED,
				      request->method == RPC_JOB_REPEAT
					      ? ERROR_REPEAT_NOT_OWNER
					      : "the upload belongs to another user",
				      t->outbox);
			return true;
		}
		const struct replica_state replica = want_for_admission(t, ids[i]);

		if (worse(worst.state, replica.state) == replica.state)
			worst = replica;
	}
	if (worst.state == BLOB_MISSING && request->method == RPC_JOB_REPEAT)
		caller_refuse(
			caller, EXIT_ERROR,
			"no running scheduler has the job's files or standard input any more; "
			"submit it again",
			t->outbox);
	else if (worst.state != BLOB_READY)
		caller_send_failure(caller, worst.state, schedulers_name(t, worst.node), t->outbox);
	return worst.state != BLOB_READY || owner_quota_refuse(t, caller, request, &files);
}

/* A blob that this node lacks is fetched first. The client repeats its request meanwhile. */
static void serve_backup(struct transfer *t, const struct caller *caller,
			 const struct blob_request *args)
{
	struct blob *blob = blob_table_find(&t->table, &args->id);

	if (blob && args->was_damaged)
		blob->is_suspect = true;
	const bool is_stored = blob && !blob->is_suspect;

	if (!is_stored && args->only_if_stored) {
		caller_respond(caller, blob_state_error(BLOB_PENDING), t->outbox);
		return;
	}
	const enum blob_state state =
		is_stored ? BLOB_READY : blob_fetches_want_one(t, &args->id, id_none);
	const bool lacks_room = state == BLOB_QUOTA_FULL || state == BLOB_TOO_LARGE;
	/* A scheduler that has sent wrong bytes checks its copy, and deletes it. */
	const bool tries_another_copy = state == BLOB_DAMAGED || verify_may_replace(t, &args->id);

	if (state == BLOB_READY)
		blob_reads_start(t, caller, args);
	else if (tries_another_copy)
		caller_respond(caller, blob_state_error(BLOB_PENDING), t->outbox);
	else if (lacks_room) /* finally, so that the backup can skip a spare copy */
		caller_refuse(caller, EXIT_ERROR, blob_state_text(state), t->outbox);
	else
		caller_respond(caller, blob_state_error(state), t->outbox);
}

static void handle_blob_request(struct transfer *t, const struct event *event,
				const struct rpc_request *request)
{
	const struct caller caller = caller_of(event);
	struct blob_request args;

	if (!t->config.map && request->method != RPC_BLOB_READ) {
		caller_refuse(&caller, EXIT_DENIED, "only schedulers serve files", t->outbox);
	} else if (blob_request_decode(request->arguments, &args) != OK) {
		caller_refuse(&caller, t->config.map ? EXIT_USAGE : EXIT_DENIED,
			      "cannot decode the file request", t->outbox);
	} else if (!t->config.map) {
		blob_reads_serve_ticket(t, &caller, &args);
	} else if (request->method == RPC_BLOB_READ) {
		if (!checkpoint_relay_take_read(t, &caller, &args))
			blob_reads_serve(t, event, &args);
	} else if (request->method == RPC_BACKUP_READ) {
		serve_backup(t, &caller, &args);
	} else if (request->method == RPC_UPLOAD_CONFIRM) {
		args.id.uid = request->uid;
		replicas_poll(t, &caller, &args, true);
	} else if (!schedulers_sent(t, event)) {
		caller_refuse(&caller, EXIT_DENIED, "only a scheduler may ask for a copy",
			      t->outbox);
	} else if (request->method == RPC_BLOB_COPY) {
		if (args.is_lacking)
			ledger_doubt_holder(t, caller.peer.id, &args.id);
		replicas_poll(t, &caller, &args, false);
	} else {
		redirects_receive(t, &caller, &args);
	}
}

bool transfer_take_request(struct transfer *t, const struct event *event,
			   const struct rpc_request *request, struct outbox *outbox)
{
	const struct caller caller = caller_of(event);

	begin_call(t, event->now_us, outbox);
	switch (request->method) {
	case RPC_UPLOAD_BEGIN:
		redirects_begin_upload(t, &caller, request);
		return true;
	case RPC_UPLOAD_WRITE:
		uploads_write(t, &caller, request);
		return true;
	case RPC_UPLOAD_QUERY:
		parts_answer_query(t, &caller, request);
		return true;
	case RPC_UPLOAD_CONFIRM:
	case RPC_BLOB_READ:
	case RPC_BACKUP_READ:
	case RPC_BLOB_COPY:
	case RPC_BLOB_RECEIVE:
		handle_blob_request(t, event, request);
		return true;
	case RPC_PART_SOURCE:
		tracker_serve(t, &caller, request->arguments);
		return true;
	case RPC_INPUT_LIST:
	case RPC_INPUT_READ:
		result_reads_serve_input(t, event, request);
		return true;
	default:
		return refuse_unless_stored(t, &caller, request);
	}
}
