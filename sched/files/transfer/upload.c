/* Receives content from clients. A write is answered once the disk has taken it, which paces the
 * client. Writes that overtake others, as parallel HTTP requests do, wait in memory.
 * An upload is a sequence of blobs. All but the final one are staged, and share its barrier. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/files/transfer/internal.h"

#define OVER_SHARE_TEXT                                                                            \
	"the upload exceeds your share of files_max, which depends on what other owners store; "   \
	"let jobs with uploads end, or raise files_max"

struct open_write {
	struct caller caller;
	uint32_t index;
	uint64_t offset, parts_size;
	bool last, continues, is_pack;
	struct buffer data; /* only while it is early */
};

struct upload {
	uint64_t serial;
	struct blob_writer *writer;
	uint32_t index; /* of the writer's blob */
	uint64_t deadline_us;
	/* Unanswered, by index and offset. The first `appended` have gone to the writer. */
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

static struct blob_writer *open_writer(struct transfer *t, uint64_t token, uint32_t uid)
{
	struct blob_writer *writer = blob_writer_open(&t->table, token, uid);

	writer->keeps_to_share = true;
	return writer;
}

void uploads_begin(struct transfer *t, const struct caller *caller, struct upload_options options)
{
	const struct upload_session session = {t->config.self, ++t->last_serial, options.forwarded,
					       t->table.quota};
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
		(struct upload){.serial = session.serial,
				.writer = open_writer(t, session.serial, options.uid),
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

static bool is_next(const struct upload *upload, const struct open_write *write)
{
	return upload->writer->phase == WRITER_OPEN && write->index == upload->index &&
	       write->offset == upload->writer->id.size;
}

static void append_next(struct transfer *t, struct upload *upload, struct bytes data)
{
	struct open_write *write = &upload->writes[upload->appended++];
	struct blob_writer *w = upload->writer;

	if (write->offset == 0)
		w->hash.is_pack = write->is_pack;
	blob_writer_append(w, data, t->outbox);
	w->id.parts_size = write->parts_size;
	if (write->last) {
		if (!write->continues && upload->index > 0)
			staging_sync(t, w->id.uid);
		w->defers_sync = write->continues;
		blob_writer_finish(w, NULL, t->outbox);
	}
	buffer_fini(&write->data);
}

static void append_waiting(struct transfer *t, struct upload *upload)
{
	while (upload->appended < upload->count &&
	       is_next(upload, &upload->writes[upload->appended]))
		append_next(t, upload, buffer_bytes(&upload->writes[upload->appended].data));
}

static bool comes_after(const struct open_write *write, const struct upload_write *args)
{
	return write->index != args->index ? write->index > args->index
					   : write->offset > args->offset;
}

static void accept_write(struct transfer *t, struct upload *upload, const struct caller *caller,
			 const struct upload_write *args)
{
	uint32_t i = upload->count++;

	for (; i > upload->appended && comes_after(&upload->writes[i - 1], args); i--)
		upload->writes[i] = upload->writes[i - 1];
	upload->writes[i] = (struct open_write){.caller = *caller,
						.index = args->index,
						.offset = args->offset,
						.parts_size = args->parts_size,
						.last = args->last,
						.continues = args->continues,
						.is_pack = args->is_pack};
	if (i == upload->appended && is_next(upload, &upload->writes[i])) {
		append_next(t, upload, args->data);
	} else {
		buffer_init(&upload->writes[i].data, FILE_CHUNK_MAX);
		must_ok(buffer_append(&upload->writes[i].data, args->data));
	}
	append_waiting(t, upload);
}

static struct upload *find_upload(struct transfer *t, uint64_t serial, uint32_t uid)
{
	for (uint32_t i = 0; i < t->upload_count; i++)
		if (t->uploads[i].serial == serial && t->uploads[i].writer->id.uid == uid)
			return &t->uploads[i];
	return NULL;
}

static bool takes_writes(const struct upload *upload)
{
	return upload->writer->phase == WRITER_OPEN || upload->writer->defers_sync;
}

static bool was_written(const struct upload *upload, const struct upload_write *args)
{
	if (args->index != upload->index)
		return args->index < upload->index;
	return upload->writer->phase != WRITER_OPEN || args->offset < upload->writer->id.size;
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

	if (!upload || !takes_writes(upload)) {
		caller_respond(caller, expired(), t->outbox);
	} else if (args.last && args.offset == 0 && args.data.len == 0) {
		end_upload(t, upload, expired());
		caller_send_status(caller, &(struct blob_status){.state = BLOB_MISSING}, t->outbox);
	} else if (was_written(upload, &args)) {
		caller_refuse(caller, EXIT_USAGE, "that offset has been written already",
			      t->outbox);
	} else if (upload->count == UPLOAD_WINDOW) {
		caller_refuse(caller, EXIT_USAGE, "too many parts of the upload are unanswered",
			      t->outbox);
	} else {
		upload->deadline_us = t->now_us + UPLOAD_IDLE_US;
		accept_write(t, upload, caller, &args);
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
	const bool is_complete = w->state != BLOB_PENDING || blob_writer_awaits_sync(w);

	while (upload->appended > 0) {
		const struct open_write *write = &upload->writes[0];
		struct blob_status status = {.state = BLOB_PENDING};

		if (!is_complete && (write->last || upload->appended <= w->unwritten))
			return;
		if (write->last)
			status.state = w->state;
		/* A pack that fails its CRC gets no id, which the client takes for a wrong one. */
		if (write->last && w->state != BLOB_DAMAGED)
			status.id = w->id;
		caller_send_status(&write->caller, &status, outbox);
		upload->appended--;
		REMOVE_AT(upload->writes, upload->count, 0);
	}
}

static void begin_next_blob(struct transfer *t, struct upload *upload)
{
	const struct blob_id id = upload->writer->id;

	staging_add(t, upload->writer);
	early_copies_add(t, &id);
	upload->writer = open_writer(t, ++t->last_serial, id.uid);
	upload->index++;
	upload->deadline_us = t->now_us + UPLOAD_IDLE_US;
	append_waiting(t, upload);
	t->turn_again = true; /* those writes may have failed already */
}

static void fail_upload(struct transfer *t, struct upload *upload)
{
	const enum blob_state state = upload->writer->state;
	char error[RPC_ERROR_MAX];

	if (state == BLOB_DISK_FAILED) {
		t->disk_failed_until_us = t->now_us + DISK_FAILED_US;
		t->turn_again = true; /* waiting copies may now go to the other schedulers */
	}
	/* Not when the session opens, because a client may discard one and open another. */
	if (upload->is_last_resort)
		redirects_end_search(t, upload->writer->id.uid);
	const bool can_move =
		state == BLOB_DISK_FAILED && !upload->is_last_resort && schedulers_store_instead(t);
	const char *cause =
		upload->writer->exceeds_share ? OVER_SHARE_TEXT : blob_state_text(state);

	snprintf(error, sizeof(error), "%s (node %s)%s", cause, schedulers_name(t, t->config.self),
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

		if (blob_state_is_storage_failure(w->state)) {
			fail_upload(t, upload);
			continue;
		}
		answer_written(upload, t->outbox);
		if (blob_writer_awaits_sync(w)) {
			begin_next_blob(t, upload);
			continue;
		}
		if (w->phase != WRITER_OPEN)
			upload->deadline_us = UINT64_MAX;
		if (w->state != BLOB_PENDING || t->now_us >= upload->deadline_us)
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
