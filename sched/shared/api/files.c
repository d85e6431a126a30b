/* Codecs of the RPCs that move files. */
#include "sched/shared/api/files.h"

#include "core/base/codec.h"

CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));

CODEC(upload_session,
      FIELD_ID(node),
      FIELD_U64(serial),
      FIELD_BOOL(forwarded),
      FIELDS_OPTIONAL(FIELD_U64(size_max)));

static enum err check_root_size(const struct upload_write *write)
{
	return write->parts_size == 0 || write->offset + write->data.len <= BLOB_ROOT_SIZE_MAX
		       ? OK
		       : ERR_TOO_BIG;
}

CODEC_CHECKED(upload_write, check_root_size,
      FIELD_U64(serial),
      FIELD_U64_IN(offset, 0, BLOB_SIZE_MAX - FILE_CHUNK_MAX),
      FIELD_BOOL(last),
      FIELD_BIN(data, FILE_CHUNK_MAX),
      FIELDS_IF_SET(FIELD_U64_IN(parts_size, 0, BLOB_SIZE_MAX)),
      FIELDS_IF_SET(FIELD_U32(index), FIELD_BOOL(continues), FIELD_BOOL(is_pack)));

CODEC(upload_query,
      FIELD_BIN(parts, BLOB_ROOT_SIZE_MAX));

static enum err check_blob_offset(const struct blob_request *request)
{
	return request->offset < request->id.size ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(blob_request, check_blob_offset,
	      FIELD_CUSTOM(id, blob_id),
	      FIELD_ID(job),
	      FIELD_U64(offset),
	      FIELDS_IF_SET(FIELD_BOOL(was_damaged)),
	      FIELDS_IF_SET(FIELD_BOOL(is_early)),
	      FIELDS_IF_SET(FIELD_BOOL(is_strict)),
	      FIELDS_IF_SET(FIELD_BOOL(knows_heads)),
	      FIELDS_IF_SET(FIELD_U64(search_age_us)),
	      FIELDS_IF_SET(FIELD_ID(ticket)),
	      FIELDS_IF_SET(FIELD_BOOL(is_lacking)),
	      FIELDS_IF_SET(FIELD_BOOL(only_if_stored)));

static const struct {
	uint8_t code;
	const char *text;
} states[BLOB_STATE_COUNT] = {
	[BLOB_READY] = {EXIT_OK, "the upload is stored"},
	[BLOB_PENDING] = {EXIT_NO_DIRECTOR, "the upload is being copied between schedulers"},
	[BLOB_MISSING] = {EXIT_USAGE, "no running scheduler has the upload; send it again"},
	[BLOB_UNREACHABLE] = {EXIT_NO_DIRECTOR, "cannot reach a scheduler to copy the upload"},
	[BLOB_QUOTA_FULL] = {EXIT_NO_DIRECTOR,
			     "files_max is used up by uploads that are recent or still needed"},
	[BLOB_TOO_LARGE] = {EXIT_USAGE, "the upload is larger than the node's files_max setting"},
	[BLOB_DISK_FAILED] =
		{EXIT_ERROR,
		 "cannot store the upload: the node's disk is full, over quota or failing"},
	[BLOB_DAMAGED] = {EXIT_ERROR, "a scheduler's copy of the upload is damaged"},
	[BLOB_UNSUPPORTED] = {EXIT_ERROR, "the scheduler reports an unknown state of the upload"},
	[BLOB_INVALID] = {EXIT_USAGE, "the upload's list of parts is invalid"},
};

const char *blob_state_text(enum blob_state state)
{
	return states[state].text;
}

struct rpc_response blob_state_error(enum blob_state state)
{
	return (struct rpc_response){.code = states[state].code,
				     .error = bytes_str(states[state].text)};
}

static enum err replace_unknown_state(struct blob_status *status)
{
	if (status->state >= BLOB_STATE_COUNT)
		status->state = BLOB_UNSUPPORTED;
	return OK;
}

CODEC_CHECKED(blob_status, replace_unknown_state,
	      FIELD_U32(state),
	      FIELD_CUSTOM(id, blob_id),
	      FIELD_BOOL(degraded),
	      FIELDS_IF_SET(FIELD_BOOL(is_leaving)));

CODEC(results_request,
      FIELD_STR(prefix),
      FIELD_U32(cursor),
      FIELDS_IF_SET(FIELD_BOOL(confirms)),
      FIELDS_IF_SET(FIELD_U32(awaited_end)),
      FIELDS_IF_SET(FIELD_U32(awaited_output)),
      FIELDS_IF_SET(FIELD_BOOL(has_missed_output)));

CODEC_TABLE(result_source, result_source,
	    FIELD_ID(attempt.job),
	    FIELD_U32(attempt.step),
	    FIELD_U32(attempt.number),
	    FIELD_ID(worker),
	    FIELD_BOOL(succeeded),
	    FIELDS_OPTIONAL(FIELD_U32(index)),
	    FIELDS_IF_SET(FIELD_ID(copy_node)),
	    FIELDS_IF_SET(FIELD_BOOL(was_lost)),
	    FIELDS_IF_SET(FIELD_BOOL(is_no_confirmation)),
	    FIELDS_IF_SET(FIELD_BOOL(was_confirmed)),
	    FIELDS_IF_SET(FIELD_BOOL(worker_is_removed)),
	    FIELDS_IF_SET(FIELD_BOOL(may_have_saved), FIELD_BOOL(has_saved)),
	    FIELDS_IF_SET(FIELD_BOOL(job_has_failed), FIELD_U32(job_end_reason)),
	    FIELDS_IF_SET(FIELD_STR(worker_name)));

CODEC(results_page,
      FIELD_ID(job),
      FIELD_TEXT(download, DOWNLOAD_TEXT_MAX),
      FIELD_U32(cursor),
      FIELD_U32(forgotten),
      FIELD_LIST(sources, count, result_source),
      FIELDS_OPTIONAL(FIELD_U64(age_us)),
      FIELDS_IF_SET(FIELD_U32(not_run)),
      FIELDS_IF_SET(FIELD_U64(receipt)),
      FIELDS_IF_SET(FIELD_U32(released)),
      FIELDS_IF_SET(FIELD_U32(optional_count)),
      FIELDS_IF_SET(FIELD_BOOL(records_reads)),
      FIELDS_IF_SET(FIELD_ENUM(directory, DIRECTORY_KIND_COUNT), FIELD_U32(directory_index)));

CODEC(job_pack_request,
      FIELD_STR(prefix),
      FIELD_STR(key),
      FIELD_TEXT(download, DOWNLOAD_TEXT_MAX),
      FIELDS_IF_SET(FIELD_STR(step)),
      FIELDS_IF_SET(FIELD_BOOL(only_plans)));

CODEC_TABLE(planned_directory, planned_directory, FIELD_U32(step), FIELD_BOOL(is_kept));

CODEC(packing_plan, FIELD_BOOL(has_downloads), FIELD_LIST(directories, count, planned_directory));

CODEC(array_reader_request,
      FIELD_STR(prefix),
      FIELD_BOOL(has_reader),
      FIELDS_IF_SET(FIELD_BOOL(is_unfinished)));

CODEC(results_release_request,
      FIELD_STR(prefix),
      FIELD_U64(receipt),
      FIELDS_IF_SET(FIELD_ENUM(read, RESULTS_READ_COUNT)));
