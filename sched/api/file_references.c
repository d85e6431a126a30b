/* Finds the blobs that stored records refer to. */
#include "sched/api/file_references.h"

#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "sched/api/calendar.h"
#include "sched/job/arrays/row_files.h"
#include "sched/job/file/service.h"
#include "sched/job/file/stored_upload.h"
#include "sched/job/records/codec.h"
#include "sched/job/records/result_copy.h"

static enum blob_need need_of(enum job_state state)
{
	if (!job_state_is_ended(state))
		return NEED_ACTIVE;
	return state == JOB_FAILED || state == JOB_ABORTED ? NEED_RETRY : NEED_NONE;
}

enum blob_need references_in_record(struct bytes key, struct bytes record, struct job_files *out)
{
	struct service_record service;
	struct calendar_record entry;
	struct result_copy copy;
	struct bytes name;
	struct job job;
	const enum state_kind kind = state_key_kind(key, &name);

	*out = (struct job_files){0};
	if (kind == STATE_JOB && job_decode(record, &job) == OK) {
		*out = job.spec.exec_options.files;
		out->upload = row_files_stored_upload(&job.spec);
		out->checkpoint.blob = job.checkpoint.blob;
		return need_of(job.state);
	}
	if (kind == STATE_RESULT_COPY && result_copy_decode(record, &copy) == OK) {
		out->input = copy.blob;
		return result_copy_is_pinned(&copy) ? NEED_ACTIVE : NEED_NONE;
	}
	if (kind == STATE_SERVICE && service_record_decode(record, &service) == OK)
		out->upload = stored_upload_find(service.text);
	if (kind == STATE_CALENDAR && calendar_record_decode(record, &entry) == OK)
		out->upload = stored_upload_find(entry.text);
	return NEED_ACTIVE;
}

enum blob_need references_to_restore(struct bytes key, struct bytes record, struct job_files *out)
{
	const enum blob_need need = references_in_record(key, record, out);
	struct result_copy copy;
	struct bytes name;

	if (state_key_kind(key, &name) != STATE_RESULT_COPY)
		return need;
	const bool is_stored =
		result_copy_decode(record, &copy) == OK && copy_state_is_stored(copy.state);

	return is_stored ? need : NEED_NONE;
}

bool references_any(const struct job_files *files)
{
	return files->upload.size > 0 || files->input.size > 0 || files->checkpoint.blob.size > 0;
}

struct holder_text references_holder_text(struct bytes key)
{
	struct holder_text text;
	struct bytes name;
	const enum state_kind kind = state_key_kind(key, &name);
	struct id job = id_none;

	if (kind == STATE_SERVICE || kind == STATE_CALENDAR) {
		snprintf(text.s, sizeof(text.s), "%s %.*s",
			 kind == STATE_SERVICE ? "service" : "calendar entry",
			 (int)min_u64(name.len, NAME_MAX_LEN), (const char *)name.data);
		return text;
	}
	memcpy(job.b, name.data, min_u64(name.len, sizeof(job.b)));
	snprintf(text.s, sizeof(text.s), "%sjob %.8s", kind == STATE_JOB ? "" : "the results of ",
		 id_text(job).s);
	return text;
}
