/* Finds the blobs that stored records refer to. */
#include "sched/shared/api/file_references.h"

#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/file/stored_upload.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/result_copy.h"

static enum blob_need need_of(enum job_state state)
{
	if (!job_state_is_ended(state))
		return NEED_ACTIVE;
	return state == JOB_FAILED || state == JOB_ABORTED ? NEED_RETRY : NEED_NONE;
}

static enum blob_need need_of_copy(const struct result_copy *copy)
{
	if (result_copy_is_pinned(copy))
		return NEED_ACTIVE;
	if (copy->is_spare)
		return NEED_RETRY;
	return attempt_is_output(copy->attempt) ? NEED_CACHE : NEED_NONE;
}

static struct record_references references_of_job(const struct job *job)
{
	const struct job_checkpoint *checkpoint = &job->checkpoint;
	const enum blob_need need = need_of(job->state);
	const bool stays_pinned = need == NEED_RETRY && checkpoint->copy != CHECKPOINT_COPY_OLD;
	/* A checkpoint is of no use without them. */
	const enum blob_need input_need =
		stays_pinned && checkpoint->blob.size > 0 ? NEED_ACTIVE : need;
	struct record_references found = {
		.items = {[REFERENCE_UPLOAD] = {row_files_stored_upload(&job->spec), input_need},
			  [REFERENCE_INPUT] = {job->spec.exec_options.files.input, input_need},
			  [REFERENCE_CHECKPOINT] = {checkpoint_pinned_blob(checkpoint),
						    stays_pinned ? NEED_ACTIVE : need}}};

	found.is_unstored = need == NEED_ACTIVE && !id_is_none(checkpoint_holder(job)) &&
			    checkpoint->copy != CHECKPOINT_COPY_SPARE;
	if (need != NEED_NONE && checkpoint_is_relayed(checkpoint))
		found.items[REFERENCE_SPARE_CHECKPOINT] =
			(struct file_reference){checkpoint->blob, NEED_RETRY};
	return found;
}

static struct record_references references_of_copy(const struct result_copy *copy)
{
	return (struct record_references){
		.items[REFERENCE_INPUT] = {copy->blob, need_of_copy(copy)},
		.is_unstored = copy->needed && !result_copy_is_pinned(copy) &&
			       copy_state_is_outstanding(copy->state)};
}

struct record_references references_in_record(struct bytes key, struct bytes record)
{
	struct record_references found = {0};
	struct file_reference *upload = &found.items[REFERENCE_UPLOAD];
	struct service_record service;
	struct calendar_record entry;
	struct result_copy copy;
	struct bytes name;
	struct job job;
	const enum state_kind kind = state_key_kind(key, &name);

	if (kind == STATE_JOB && job_decode(record, &job) == OK)
		return references_of_job(&job);
	if (kind == STATE_RESULT_COPY && result_copy_decode(record, &copy) == OK)
		return references_of_copy(&copy);
	if (kind == STATE_SERVICE && service_record_decode(record, &service) == OK)
		*upload = (struct file_reference){stored_upload_find(service.text), NEED_ACTIVE};
	if (kind == STATE_CALENDAR && calendar_record_decode(record, &entry) == OK)
		*upload = (struct file_reference){stored_upload_find(entry.text), NEED_ACTIVE};
	return found;
}

struct record_references references_to_restore(struct bytes key, struct bytes record)
{
	struct result_copy copy;
	struct bytes name;

	if (state_key_kind(key, &name) == STATE_RESULT_COPY &&
	    (result_copy_decode(record, &copy) != OK || !copy_state_is_stored(copy.state)))
		return (struct record_references){0};
	return references_in_record(key, record);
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
	const bool is_output = name.len == sizeof(job.b) + sizeof(uint32_t) &&
			       (get_u32(name.data + sizeof(job.b)) & ATTEMPT_OUTPUT);
	const char *part = is_output ? "the output of " : "the results of ";

	snprintf(text.s, sizeof(text.s), "%sjob %.8s", kind == STATE_JOB ? "" : part,
		 id_text(job).s);
	return text;
}
