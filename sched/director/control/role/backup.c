/* Backups in progress. */
#include "sched/director/control/role/backup.h"

#include <sys/param.h>

#include "core/base/must.h"
#include "core/proto/credentials.h"
#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"

#define IDLE_US             (BACKUP_IDLE_MS * UINT64_C(1000))
#define FREE_STEPS_PER_TURN 1024u

void backup_fini(struct director *d)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++)
		if (d->backup.sessions[i].phase != BACKUP_UNUSED)
			kv_close_incremental(d->backup.sessions[i].rows, SIZE_MAX);
}

bool backup_begin(struct director *d, const struct reply_target *reply)
{
	/* Session ids are not 0, and differ between nodes and between boots. */
	uint64_t first_id = (id_hash(d->config.self) ^ (d->config.boot << 24)) >> 1;

	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		if (d->backup.sessions[i].phase != BACKUP_UNUSED)
			continue;
		d->backup.sessions[i] = (struct backup_session){
			.phase = BACKUP_FENCING,
			.expected.session = first_id + ++d->backup.started_count,
			.reply = *reply,
			.expires_us = d->now_us + IDLE_US,
			.rows = kv_snapshot(d->map),
			.cipher.store_key = d->config.credentials ? credentials_stable_secret(
									    d->config.credentials)
								  : d->config.store_key,
		};
		read_fence_request(d);
		return true;
	}
	return false;
}

static void send_chunk(struct director *d, struct backup_session *session, struct outbox *outbox)
{
	struct backup_response response = {.session = session->expected.session};
	struct buffer chunk;

	buffer_init(&chunk, FRAME_MAX);
	if (session->expected.offset == 0) {
		uint64_t generation = d->fence.epoch.generation;
		struct backup_origin origin = {
			.store = d->fence.store,
			.generation = generation,
			.generation_id =
				generation > 1 ? d->failover.generation_id : d->fence.store,
			/* A restore recognises the jobs of the backup by this time. */
			.wall_us = MAX(MAX(d->wall_us, d->txn.stamp_us),
				       job_order_latest_us(&d->jobs.order)),
		};

		backup_write_header(&session->cipher, &origin, session->rows, &chunk);
	} else {
		backup_write_rows(&session->cipher, session->rows, &chunk);
	}
	response.data = buffer_bytes(&chunk);
	response.is_last = kv_count(session->rows) == 0;
	buffer_clear(&d->scratch.body);
	enum err err = backup_response_encode(&response, &d->scratch.body);
	must(err == OK);
	reply_body(&session->reply, buffer_bytes(&d->scratch.body), outbox);
	session->phase = response.is_last ? BACKUP_FREEING : BACKUP_SENDING;
	session->expected.offset += chunk.len;
	session->expires_us = d->now_us + IDLE_US;
	buffer_fini(&chunk);
}

bool backup_continue(struct director *d, const struct backup_request *request,
		     const struct reply_target *reply, struct outbox *outbox)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		struct backup_session *session = &d->backup.sessions[i];

		if (session->phase != BACKUP_SENDING ||
		    session->expected.session != request->session ||
		    session->expected.offset != request->offset)
			continue;
		session->reply = *reply;
		send_chunk(d, session, outbox);
		return true;
	}
	return false;
}

static void abandon(struct backup_session *session, struct outbox *outbox)
{
	if (session->phase == BACKUP_FENCING)
		reply_error(&session->reply, EXIT_NO_DIRECTOR, ERROR_NO_DIRECTOR, outbox);
	if (session->phase != BACKUP_UNUSED)
		session->phase = BACKUP_FREEING;
}

void backup_fence_started(struct director *d, uint64_t token)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++)
		if (d->backup.sessions[i].fence_token == 0)
			d->backup.sessions[i].fence_token = token;
}

void backup_fence_done(struct director *d, uint64_t token, enum err err, struct outbox *outbox)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		struct backup_session *session = &d->backup.sessions[i];

		if (session->phase != BACKUP_FENCING || session->fence_token != token)
			continue;
		if (err == OK)
			send_chunk(d, session, outbox);
		else
			abandon(session, outbox);
	}
}

void backup_stop(struct director *d, struct outbox *outbox)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++)
		abandon(&d->backup.sessions[i], outbox);
}

void backup_turn(struct director *d, struct outbox *outbox)
{
	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		struct backup_session *session = &d->backup.sessions[i];

		if (session->expires_us <= d->now_us)
			abandon(session, outbox);
		if (session->phase == BACKUP_FREEING &&
		    kv_close_incremental(session->rows, FREE_STEPS_PER_TURN))
			*session = (struct backup_session){.phase = BACKUP_UNUSED};
	}
}

uint64_t backup_deadline_us(const struct director *d)
{
	uint64_t deadline_us = UINT64_MAX;

	for (uint32_t i = 0; i < BACKUPS_MAX; i++) {
		const struct backup_session *session = &d->backup.sessions[i];

		if (session->phase == BACKUP_FREEING)
			return d->now_us;
		if (session->phase != BACKUP_UNUSED && session->expires_us < deadline_us)
			deadline_us = session->expires_us;
	}
	return deadline_us;
}
