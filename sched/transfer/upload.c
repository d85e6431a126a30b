/* Receives content from clients. A write is answered once the disk has taken it, which paces the
 * client. Writes that overtake others, as parallel HTTP requests do, wait in memory. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/transfer/internal.h"

struct open_write {
	struct caller caller;
	uint64_t offset, parts_size;
	bool last;
	struct buffer data; /* only while it is early */
};

struct upload {
	struct blob_writer *writer; /* its token is the upload's serial */
	uint64_t deadline_us;
	/* Unanswered, by offset. The first `appended` have gone to the writer. */
	struct open_write writes[UPLOAD_WINDOW];
	uint32_t count, appended;
	bool is_last_resort;
};

static struct rpc_response expired(void)
{
	return (struct rpc_response){.code = EXIT_UNAVAILABLE,
				     .kind = RPC_ERROR_NOT_FOUND,
				     .error = BYTES("the upload has ended or expired")};
}

void uploads_begin(struct transfer *t, const struct caller *caller, struct upload_options options)
{
	const struct upload_session session = {t->config.self, ++t->last_serial, options.forwarded,
					       t->table.quota, false};
	uint32_t own = 0;

	for (uint32_t i = 0; i < t->upload_count; i++)
		own += t->uploads[i].writer->id.uid == options.uid;
	if (t->upload_count == UPLOADS_MAX || own == UPLOADS_PER_USER_MAX) {
		caller_refuse(caller, EXIT_NO_DIRECTOR, "too many uploads are in progress",
			      t->outbox);
		return;
	}
	GROW(t->uploads, t->upload_capacity, t->upload_count + 1, 2);
	t->uploads[t->upload_count++] =
		(struct upload){.writer = blob_writer_open(&t->table, session.serial, options.uid),
				.is_last_resort = options.is_last_resort,
				.deadline_us = t->now_us + UPLOAD_IDLE_US};
	const struct bytes body = OUTBOX_ENCODE(t->outbox, upload_session_encode, &session);

	caller_respond(caller, (struct rpc_response){.body = body}, t->outbox);
}

/* Unanswered writes get `error`, unless the core is being closed. */
static void end_upload(struct transfer *t, struct upload *upload, struct rpc_response error)
{
	for (uint32_t i = 0; i < upload->count; i++) {
		if (t->outbox)
			caller_respond(&upload->writes[i].caller, error, t->outbox);
		buffer_fini(&upload->writes[i].data);
	}
	blob_writer_close(upload->writer, t->outbox);
	*upload = t->uploads[--t->upload_count];
}

static bool is_next(const struct upload *upload, uint64_t offset)
{
	return upload->writer->phase == WRITER_OPEN && offset == upload->writer->id.size;
}

static void append_next(struct upload *upload, struct bytes data, struct outbox *outbox)
{
	struct open_write *write = &upload->writes[upload->appended++];

	blob_writer_append(upload->writer, data, outbox);
	upload->writer->id.parts_size = write->parts_size;
	if (write->last)
		blob_writer_finish(upload->writer, NULL, outbox);
	buffer_fini(&write->data);
}

static void accept_write(struct upload *upload, const struct caller *caller,
			 const struct upload_write *args, struct outbox *outbox)
{
	uint32_t i = upload->count++;

	for (; i > upload->appended && upload->writes[i - 1].offset > args->offset; i--)
		upload->writes[i] = upload->writes[i - 1];
	upload->writes[i] = (struct open_write){.caller = *caller,
						.offset = args->offset,
						.parts_size = args->parts_size,
						.last = args->last};
	if (i == upload->appended && is_next(upload, args->offset)) {
		append_next(upload, args->data, outbox);
	} else {
		buffer_init(&upload->writes[i].data, FILE_CHUNK_MAX);
		must_ok(buffer_append(&upload->writes[i].data, args->data));
	}
	while (upload->appended < upload->count &&
	       is_next(upload, upload->writes[upload->appended].offset))
		append_next(upload, buffer_bytes(&upload->writes[upload->appended].data), outbox);
}

static struct upload *find_upload(struct transfer *t, uint64_t serial, uint32_t uid)
{
	for (uint32_t i = 0; i < t->upload_count; i++)
		if (t->uploads[i].writer->token == serial && t->uploads[i].writer->id.uid == uid)
			return &t->uploads[i];
	return NULL;
}

void uploads_write(struct transfer *t, const struct caller *caller,
		   const struct rpc_request *request)
{
	struct upload_write args;

	if (upload_write_decode(request->arguments, &args) != OK) {
		caller_refuse(caller, EXIT_USAGE, "cannot decode the part of the upload",
			      t->outbox);
		return;
	}
	struct upload *upload = find_upload(t, args.serial, request->uid);

	if (!upload || upload->writer->phase != WRITER_OPEN) {
		caller_respond(caller, expired(), t->outbox);
	} else if (args.last && args.offset == 0 && args.data.len == 0) {
		end_upload(t, upload, expired());
		caller_send_status(caller, &(struct blob_status){.state = BLOB_MISSING}, t->outbox);
	} else if (args.offset < upload->writer->id.size) {
		caller_refuse(caller, EXIT_USAGE, "that offset has been written already",
			      t->outbox);
	} else if (upload->count == UPLOAD_WINDOW) {
		caller_refuse(caller, EXIT_USAGE, "too many parts of the upload are unanswered",
			      t->outbox);
	} else {
		upload->deadline_us = t->now_us + UPLOAD_IDLE_US;
		accept_write(upload, caller, &args, t->outbox);
	}
}

void uploads_step(struct transfer *t, const struct event *event)
{
	for (uint32_t i = 0; i < t->upload_count; i++)
		blob_writer_step(t->uploads[i].writer, event, t->outbox);
}

static void answer_written(struct upload *upload, struct outbox *outbox)
{
	const struct blob_writer *w = upload->writer;

	while (upload->appended > 0) {
		const struct open_write *write = &upload->writes[0];
		struct blob_status status = {.state = BLOB_PENDING};

		if (w->state != BLOB_READY && (write->last || upload->appended <= w->unwritten))
			return;
		if (write->last)
			status = (struct blob_status){.state = BLOB_READY, .id = w->id};
		caller_send_status(&write->caller, &status, outbox);
		upload->appended--;
		REMOVE_AT(upload->writes, upload->count, 0);
	}
}

static void fail_upload(struct transfer *t, struct upload *upload)
{
	const enum blob_state state = upload->writer->state;
	char error[RPC_ERROR_MAX];

	if (state == BLOB_DISK_FAILED) {
		t->disk_failed_until_us = t->now_us + DISK_FAILED_US;
		t->turn_again = true; /* waiting copies may now go to the other schedulers */
	}
	const bool can_move =
		state == BLOB_DISK_FAILED && !upload->is_last_resort && schedulers_store_instead(t);

	snprintf(error, sizeof(error), "%s (node %s)%s", blob_state_text(state),
		 schedulers_name(t, t->config.self),
		 can_move ? "; the next try goes to another scheduler" : "");
	end_upload(t, upload,
		   (struct rpc_response){.code = can_move ? EXIT_NO_DIRECTOR
							  : blob_state_error(state).code,
					 .error = bytes_str(error)});
}

void uploads_turn(struct transfer *t)
{
	for (uint32_t i = t->upload_count; i-- > 0;) {
		struct upload *upload = &t->uploads[i];
		const struct blob_writer *w = upload->writer;

		if (w->state != BLOB_PENDING && w->state != BLOB_READY) {
			fail_upload(t, upload);
			continue;
		}
		answer_written(upload, t->outbox);
		if (w->phase != WRITER_OPEN)
			upload->deadline_us = UINT64_MAX;
		if (w->state == BLOB_READY || t->now_us >= upload->deadline_us)
			end_upload(t, upload, expired());
	}
}

uint64_t uploads_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->upload_count; i++)
		due_us = min_u64(due_us, t->uploads[i].deadline_us);
	return due_us;
}

void uploads_fini(struct transfer *t)
{
	while (t->upload_count > 0)
		end_upload(t, t->uploads, expired());
	free(t->uploads);
}
