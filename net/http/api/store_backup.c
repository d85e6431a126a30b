/* Streams a backup: the rows as the director sends them, and then the files. What has been sent cannot
 * be taken back, so each file is checked before its first byte goes out (backup_appender.h). */
#include "net/http/api/operations.h"
#include "net/http/api/value.h"
#include "sched/shared/api/backup_appender.h"

/* A line has about 150 bytes. */
#define FILE_LIST_MAX (256u << 20)

struct backup_download {
	struct backup_request next;
	struct buffer file_list;
	struct backup_appender *appender;
};

static void download_fini(void *state)
{
	struct backup_download *download = state;

	backup_appender_close(download->appender);
	buffer_fini(&download->file_list);
}

/* --- Files --- */

static void continue_files(struct exchange *x);

static void on_file_chunk(struct api_call *call, struct bytes body)
{
	struct backup_download *download = call->state;
	AUTO_BUFFER records = BUFFER_INIT(FRAME_MAX);

	if (backup_appender_take(download->appender, body, &records) != OK)
		api_fail_bad_response(call);
	else if (records.len > 0)
		exchange_stream_write(call->x, buffer_bytes(&records), continue_files);
	else
		continue_files(call->x);
}

static bool on_file_failure(struct api_call *call, const struct rpc_response *response)
{
	struct backup_download *download = call->state;

	if (!backup_appender_take_failure(download->appender, response->code, response->error))
		return false;
	exchange_after(call->x, 0, continue_files);
	return true;
}

static void finish_files(struct api_call *call)
{
	struct backup_download *download = call->state;
	AUTO_BUFFER record = BUFFER_INIT(FRAME_MAX);

	backup_appender_finish(download->appender, &record);
	exchange_stream_write(call->x, buffer_bytes(&record), NULL);
	exchange_stream_end(call->x, true);
}

static void continue_files(struct exchange *x)
{
	struct api_call *call = x->state;
	const struct backup_download *download = call->state;
	struct backup_appender *appender = download->appender;
	enum append_step step = backup_appender_next(appender);

	while (step == APPEND_LEFT_OUT &&
	       (!download->next.refuses_gaps || appender->line.place != BACKUP_PINNED))
		step = backup_appender_next(appender);
	switch (step) {
	case APPEND_READ:
		call->failed = on_file_failure;
		call->retry_window_ms = backup_read_patience_ms(&appender->request.id);
		api_rpc(call, RPC_BACKUP_READ,
			blob_request_encode(&appender->request, api_arguments(call)),
			on_file_chunk);
		break;
	case APPEND_LEFT_OUT:
		api_fail(call, 409, NULL, "%s", backup_appender_gap_text(appender).s);
		break;
	case APPEND_DISCARD:
		api_fail(call, 409, NULL, "a file was lost or damaged while it was being sent");
		break;
	case APPEND_AGAIN:
		exchange_after(x, 0, continue_files);
		break;
	case APPEND_DONE:
		finish_files(call);
		break;
	case APPEND_MALFORMED:
		api_fail_bad_response(call);
		break;
	}
}

/* --- Rows --- */

static void request_chunk(struct exchange *x);

static bool is_valid_chunk(const struct backup_request *request,
			   const struct backup_response *chunk)
{
	if (chunk->is_last && request->with_files && chunk->file_key.len != BACKUP_KEY_LEN)
		return false;
	return chunk->data.len + chunk->files.len > 0;
}

static bool on_refusal(struct api_call *call, const struct rpc_response *response)
{
	if (response->kind != RPC_ERROR_CONFLICT)
		return false;
	api_fail(call, 409, NULL,
		 "%.*s. Add warnings=true to get a backup of everything else; `witan store restore "
		 "--check` names all that it lacks",
		 BYTES_ARG(response->error));
	return true;
}

static void on_chunk(struct api_call *call, struct bytes body)
{
	struct backup_download *download = call->state;
	struct backup_request *next = &download->next;
	struct backup_response chunk;

	if (backup_response_decode(body, &chunk) != OK || !is_valid_chunk(next, &chunk) ||
	    buffer_append(&download->file_list, chunk.files) != OK) {
		api_fail_bad_response(call);
		return;
	}
	if (!call->streaming)
		exchange_add_header(call->x, "Content-Disposition",
				    "attachment; filename=\"witan.backup\"");
	if (!api_stream_begin(call))
		return;
	call->retry_window_ms = 0; /* the director sends each chunk once */
	next->session = chunk.session;
	next->offset += chunk.data.len;
	if (!chunk.is_last) {
		exchange_stream_write(call->x, chunk.data, request_chunk);
	} else if (next->with_files) {
		download->appender = backup_appender_open(buffer_bytes(&download->file_list),
							  chunk.file_key.data, BACKUP_TO_STREAM);
		exchange_stream_write(call->x, chunk.data, continue_files);
	} else {
		exchange_stream_write(call->x, chunk.data, NULL);
		exchange_stream_end(call->x, true);
	}
}

static void request_chunk(struct exchange *x)
{
	struct api_call *call = x->state;
	const struct backup_download *download = call->state;

	api_rpc(call, RPC_BACKUP, backup_request_encode(&download->next, api_arguments(call)),
		on_chunk);
}

static void start_backup(struct api_call *call)
{
	struct backup_download *download = api_state_new(call, sizeof(*download), download_fini);

	download->next.with_files = !value_bool(call->input, "without_files");
	download->next.lists_all = download->next.with_files;
	download->next.refuses_gaps =
		download->next.with_files && !value_bool(call->input, "warnings");
	call->failed = on_refusal;
	buffer_init(&download->file_list, FILE_LIST_MAX);
	request_chunk(call->x);
}

static API_SCHEMA(
	backup_query_schema, NULL, NULL,
	FIELD("without_files", BOOL,
	      "Leave out the stored files. Jobs and services that need them cannot run "
	      "after a restore"),
	FIELD("warnings", BOOL,
	      "If a needed file is missing, do not fail, but leave it out. `witan store "
	      "restore --check` names what the backup lacks. Keep the earlier backup, which "
	      "may have the last copy"));

const struct api_operation api_store_backup = {
	.id = "getBackup",
	.summary = "Download an encrypted backup of the cluster state and the schedulers' files",
	.description =
		"Fails with 409 if a file that the schedulers have to keep is known to be "
		"missing. Without `warnings`, the transfer breaks off if it is the first to find "
		"that a file has no intact copy. It also does if a file is lost while it is being "
		"sent, or if the director changes meanwhile.",
	.handler = start_backup,
	.rpc = RPC_BACKUP,
	.query = &backup_query_schema,
	.response_type = "application/octet-stream",
};
