/* The operation that stores the input of jobs. */
#include <inttypes.h>
#include <stdio.h>

#include "core/base/text.h"
#include "net/http/api/call.h"
#include "net/http/api/value.h"
#include "sched/shared/api/files.h"

/* A session is written as NODE.SERIAL. */
#define SESSION_TEXT_MAX (ID_TEXT_LEN + 21u)

struct upload_call {
	struct upload_session session;
	uint64_t offset;
	struct bytes unsent;
	bool more;
};

static void on_confirmed(struct api_call *call, struct bytes body)
{
	struct blob_status status;

	if (blob_status_decode(body, &status) != OK) {
		api_fail_bad_response(call);
	} else if (status.state == BLOB_PENDING) {
		api_rpc(call, RPC_UPLOAD_CONFIRM, OK, on_confirmed);
	} else if (status.state == BLOB_READY) {
		api_respond(call, json_pack("{s:s,s:I}", "id", blob_id_text(&status.id).s, "size",
					    (json_int_t)status.id.size));
	} else {
		const struct rpc_response error = blob_state_error(status.state);

		api_fail_rpc(call, &error);
	}
}

static void write_next(struct api_call *call);

static void on_written(struct api_call *call, struct bytes body)
{
	const struct upload_call *u = call->state;
	char session[SESSION_TEXT_MAX + 1];
	struct blob_status status;

	if (blob_status_decode(body, &status) != OK) {
		api_fail_bad_response(call);
	} else if (u->unsent.len > 0) {
		write_next(call);
	} else if (u->more) {
		snprintf(session, sizeof(session), "%s.%" PRIu64, id_text(u->session.node).s,
			 u->session.serial);
		api_respond(call, json_pack("{s:s,s:I}", "session", session, "size",
					    (json_int_t)u->offset));
	} else {
		call->node = id_none;
		call->failed = NULL;
		call->repeatable = true;
		api_rpc(call, RPC_UPLOAD_CONFIRM,
			blob_request_encode(&(struct blob_request){.id = status.id},
					    api_arguments(call)),
			on_confirmed);
	}
}

/* A failed write ends its upload, so a retry would only hide the cause. */
static bool on_write_failure(struct api_call *call, const struct rpc_response *response)
{
	api_fail_rpc(call, response);
	return true;
}

static void write_next(struct api_call *call)
{
	struct upload_call *u = call->state;
	const size_t len = u->unsent.len < FILE_CHUNK_MAX ? u->unsent.len : FILE_CHUNK_MAX;
	const struct upload_write write = {.serial = u->session.serial,
					   .offset = u->offset,
					   .data = bytes_of(u->unsent.data, len),
					   .last = !u->more && len == u->unsent.len};

	if (len > 0)
		u->unsent = bytes_of(u->unsent.data + len, u->unsent.len - len);
	u->offset += len;
	call->node = u->session.node;
	call->failed = on_write_failure;
	api_rpc(call, RPC_UPLOAD_WRITE, upload_write_encode(&write, api_arguments(call)),
		on_written);
}

static void on_begun(struct api_call *call, struct bytes body)
{
	struct upload_call *u = call->state;

	if (upload_session_decode(body, &u->session) == OK)
		write_next(call);
	else
		api_fail_bad_response(call);
}

static bool parse_session(const char *text, struct upload_session *out)
{
	return strlen(text) > ID_TEXT_LEN && id_parse_start(text, &out->node) == OK &&
	       text_to_u64(text + ID_TEXT_LEN + 1, &out->serial) == OK;
}

static void upload(struct api_call *call)
{
	struct upload_call *u = api_state_new(call, sizeof(*u), NULL);

	u->unsent = call->x->body;
	u->offset = value_u64(call->input, "offset", 0);
	u->more = value_bool(call->input, "more");
	if (value_has(call->input, "session") != (u->offset > 0))
		api_fail(call, 400, "offset",
			 "every part but the first needs `session` and `offset`");
	else if (u->offset == 0 && u->unsent.len == 0)
		api_fail(call, 400, NULL, "the upload is empty");
	else if (u->offset == 0)
		api_rpc(call, RPC_UPLOAD_BEGIN, OK, on_begun);
	else if (parse_session(value_string(call->input, "session"), &u->session))
		write_next(call);
	else
		api_fail(call, 400, "session", "`session` is not one that a part has returned");
}

static API_SCHEMA(query_schema, NULL, NULL,
		  FIELD("more", BOOL, "Another part follows within a minute"),
		  FIELD("session", STRING, "From the previous part", .max = SESSION_TEXT_MAX),
		  FIELD("offset", INTEGER, "The `size` from the previous part",
			.max = BLOB_SIZE_MAX));

static API_SCHEMA(upload_schema, "Upload", NULL,
		  FIELD("id", STRING, "After the last part: a value for `upload_id` or `stdin_id`"),
		  FIELD("session", STRING, "After any other part"),
		  FIELD("size", INTEGER, "Bytes received so far", .required = true));

const struct api_operation api_upload = {
	.id = "upload",
	.summary = "Store the files or standard input of jobs",
	.description = "Files are a tar archive, which may be compressed with gzip. Send content "
		       "that exceeds the body limit in parts. Only the uploader can use the id.",
	.handler = upload,
	.rpc = RPC_UPLOAD_BEGIN,
	.query = &query_schema,
	.body_type = "application/octet-stream",
	.response = &upload_schema,
};
