/* Backups in progress. */
#include "sched/director/control/role/backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/base/bytes_ops.h"
#include "core/machine/respond.h"
#include "core/proto/credentials.h"
#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/role/backup_list.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/read_fence.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/shared/api/file_references.h"
#include "sched/shared/state/backup_file.h"

#define IDLE_US             (BACKUP_IDLE_MS * UINT64_C(1000))
#define FREE_STEPS_PER_TURN 1024u
#define LIST_PAGES_PER_TURN 256u

enum backup_phase {
	BACKUP_UNUSED,
	BACKUP_FENCING,
	BACKUP_LISTING, /* the files, over several turns */
	BACKUP_SENDING,
	BACKUP_FREEING, /* the rows are freed over several turns */
};

struct backup_session {
	const struct director *director;
	enum backup_phase phase;
	struct backup_request expected; /* the client's next request */
	struct reply_target reply;      /* of its latest request */
	uint64_t fence_token;           /* 0 until the fence starts */
	uint64_t expires_us;
	struct kv *rows;     /* not sent yet */
	struct kv *unlisted; /* the rows whose files are not listed yet */
	struct backup_cipher cipher;
	bool needs_files;
	struct buffer files;    /* see backup_response */
	struct buffer unpinned; /* lines that will follow `files` */
	size_t files_sent;
	uint32_t gap_count; /* of the lines in `files` that have a remedy */
	struct backup_gap_text first_gap;
};

struct backup_state {
	struct backup_session sessions[BACKUPS_MAX];
	uint64_t started_count;
};

/* Returns true once all are freed. */
static bool free_rows(struct backup_session *session, size_t steps)
{
	if (session->unlisted && !kv_close_incremental(session->unlisted, steps))
		return false;
	session->unlisted = NULL;
	return kv_close_incremental(session->rows, steps);
}

static void backup_fini(struct director *d)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		if (d->backup->sessions[i].phase != BACKUP_UNUSED)
			free_rows(&d->backup->sessions[i], SIZE_MAX);
		buffer_fini(&d->backup->sessions[i].files);
		buffer_fini(&d->backup->sessions[i].unpinned);
	}
}

/* The pinned files come first. The director stores each file that it has to fetch for a backup, and a
 * spare copy must not take the room of one without which the backup fails. */
static void add_lines(struct backup_session *session, struct bytes lines)
{
	struct backup_line line;

	while (lines.len > 0) {
		const struct bytes start = lines;
		const bool is_valid = backup_line_next(&lines, &line) == OK;
		const bool is_unpinned = is_valid && line.place != BACKUP_PINNED;

		buffer_must_append(is_unpinned ? &session->unpinned : &session->files,
				   bytes_of(start.data, start.len - lines.len));
		if (is_valid && line.remedy.len > 0 && session->gap_count++ == 0)
			session->first_gap = backup_gap_text(&line);
	}
}

static void list_files(void *context, struct bytes key, struct bytes record)
{
	struct backup_session *session = context;

	if (session->expected.with_files) {
		AUTO_BUFFER lines = BUFFER_INIT(SIZE_MAX / 2);

		backup_list_add_row(session->director, key, record, session->expected.lists_all,
				    &lines);
		add_lines(session, buffer_bytes(&lines));
		return;
	}
	const struct record_references references = references_to_restore(key, record);

	for (uint32_t i = 0; i < REFERENCE_COUNT; i++)
		if (reference_is_pinned(&references.items[i]))
			session->needs_files = true;
}

bool backup_begin(struct director *d, const struct backup_request *request,
		  const struct reply_target *reply)
{
	/* Session ids are not 0, and differ between nodes and between boots. */
	uint64_t first_id = (id_hash(d->config.self) ^ (d->config.boot << 24)) >> 1;

	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		if (d->backup->sessions[i].phase != BACKUP_UNUSED)
			continue;
		d->backup->sessions[i] = (struct backup_session){
			.director = d,
			.phase = BACKUP_FENCING,
			.expected = {.session = first_id + ++d->backup->started_count,
				     .with_files = request->with_files,
				     .lists_all = request->lists_all,
				     .refuses_gaps = request->refuses_gaps},
			.reply = *reply,
			.expires_us = d->now_us + IDLE_US,
			.rows = kv_snapshot(d->map),
			.unlisted = kv_snapshot(d->map),
			.cipher.store_key = d->config.credentials ? credentials_stable_secret(
									    d->config.credentials)
								  : d->config.store_key,
		};
		buffer_init(&d->backup->sessions[i].files, SIZE_MAX / 2);
		buffer_init(&d->backup->sessions[i].unpinned, SIZE_MAX / 2);
		/* Later backups have to know of a scheduler that is down, also under a new director. */
		if (request->with_files)
			scheduler_records_enable(d);
		read_fence_request(d);
		return true;
	}
	return false;
}

static void send_chunk(struct director *d, struct backup_session *session)
{
	struct backup_response response = {.session = session->expected.session};
	uint8_t file_key[BACKUP_KEY_LEN];
	AUTO_BUFFER chunk = BUFFER_INIT(FRAME_MAX);

	if (session->expected.offset == 0) {
		uint64_t generation = d->fence.epoch.generation;
		struct backup_origin origin = {
			.store = d->fence.store,
			.generation = generation,
			.has_files = session->expected.with_files,
			.generation_id =
				generation > 1 ? failover_generation_origin(d)->id : d->fence.store,
			/* A restore recognises the jobs of the backup by this time. */
			.wall_us = MAX(MAX(d->wall_us, txn_last_stamp(d)),
				       job_order_latest_us(&d->jobs.order)),
		};

		backup_write_header(&session->cipher, &origin, session->rows, &chunk);
	} else if (kv_count(session->rows) > 0) {
		backup_write_rows(&session->cipher, session->rows, &chunk);
	} else {
		response.files =
			bytes_of(session->files.data + session->files_sent,
				 MIN(session->files.len - session->files_sent, BACKUP_CHUNK_BYTES));
		session->files_sent += response.files.len;
	}
	response.data = buffer_bytes(&chunk);
	response.needs_files = session->needs_files;
	response.lists_all = session->expected.lists_all;
	response.is_last =
		kv_count(session->rows) == 0 && session->files_sent == session->files.len;
	if (response.is_last && session->expected.with_files) {
		backup_derive_file_key(&session->cipher, file_key);
		response.file_key = bytes_of(file_key, sizeof(file_key));
	}
	reply_body(&session->reply, ENCODE_BODY(d, backup_response_encode, &response), d->outbox);
	session->phase = response.is_last ? BACKUP_FREEING : BACKUP_SENDING;
	session->expected.offset += chunk.len;
	session->expires_us = d->now_us + IDLE_US;
}

static void refuse_for_gaps(struct director *d, struct backup_session *session)
{
	const struct reply_target *reply = &session->reply;
	char reason[RPC_ERROR_MAX];

	if (session->gap_count == 1)
		snprintf(reason, sizeof(reason), "%s", session->first_gap.s);
	else
		snprintf(reason, sizeof(reason), "%s. Files are missing for %" PRIu32 " more",
			 session->first_gap.s, session->gap_count - 1);
	/* Not reply_conflict(), which would wait for another fence. */
	outbox_respond(d->outbox, &reply->peer, reply->purpose, reply->request_id,
		       (struct rpc_response){.code = EXIT_ERROR,
					     .kind = RPC_ERROR_CONFLICT,
					     .error = bytes_str(reason)});
	session->phase = BACKUP_FREEING;
}

/* The list is made before the first response, because the API cannot refuse after that. */
static void continue_listing(struct director *d, struct backup_session *session)
{
	for (uint32_t i = 0; i < LIST_PAGES_PER_TURN; i++)
		if (!kv_pop_page(session->unlisted, list_files, session))
			break;
	if (kv_count(session->unlisted) > 0) {
		session->phase = BACKUP_LISTING;
		return;
	}
	buffer_must_append(&session->files, buffer_bytes(&session->unpinned));
	buffer_fini(&session->unpinned);
	if (session->gap_count > 0) /* a worker may have the original of a missing copy */
		result_copies_audit_soon(d);
	if (session->gap_count > 0 && session->expected.refuses_gaps)
		refuse_for_gaps(d, session);
	else
		send_chunk(d, session);
}

bool backup_continue(struct director *d, const struct backup_request *request,
		     const struct reply_target *reply)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		struct backup_session *session = &d->backup->sessions[i];

		if (session->phase != BACKUP_SENDING ||
		    session->expected.session != request->session ||
		    session->expected.offset != request->offset)
			continue;
		session->reply = *reply;
		send_chunk(d, session);
		return true;
	}
	return false;
}

static void abandon(struct backup_session *session, struct outbox *outbox)
{
	if (session->phase == BACKUP_FENCING || session->phase == BACKUP_LISTING)
		reply_error(&session->reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR, outbox);
	if (session->phase != BACKUP_UNUSED)
		session->phase = BACKUP_FREEING;
}

void backup_fence_started(struct director *d, uint64_t token)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++)
		if (d->backup->sessions[i].fence_token == 0)
			d->backup->sessions[i].fence_token = token;
}

void backup_fence_done(struct director *d, uint64_t token, enum err err)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		struct backup_session *session = &d->backup->sessions[i];

		if (session->phase != BACKUP_FENCING || session->fence_token != token)
			continue;
		if (err == OK)
			continue_listing(d, session);
		else
			abandon(session, d->outbox);
	}
}

/* End all sessions, because this node no longer directs. */
static void backup_stop(struct director *d)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++)
		abandon(&d->backup->sessions[i], d->outbox);
}

/* Advance, expire and free sessions. Also runs on a standby. */
static void backup_turn(struct director *d)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		struct backup_session *session = &d->backup->sessions[i];

		if (session->expires_us <= d->now_us)
			abandon(session, d->outbox);
		if (session->phase == BACKUP_LISTING && outbox_has_space(d->outbox))
			continue_listing(d, session);
		if (session->phase == BACKUP_FREEING && free_rows(session, FREE_STEPS_PER_TURN)) {
			buffer_fini(&session->files);
			buffer_fini(&session->unpinned);
			*session = (struct backup_session){.phase = BACKUP_UNUSED};
		}
	}
}

static uint64_t backup_deadline_us(const struct director *d)
{
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		const struct backup_session *session = &d->backup->sessions[i];

		if (session->phase == BACKUP_LISTING || session->phase == BACKUP_FREEING)
			return d->now_us;
		if (session->phase != BACKUP_UNUSED && session->expires_us < deadline_us)
			deadline_us = session->expires_us;
	}
	return deadline_us;
}

const struct director_module backup_module = {
	.state = MODULE_STATE(backup),
	.close = backup_fini,
	.stop = backup_stop,
	.turn = backup_turn,
	.deadline_us = backup_deadline_us,
};
