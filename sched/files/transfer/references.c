/* Finds the blobs that requests and stored records refer to. */
#include "sched/files/transfer/checkpoint_relay.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/job_rerun.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/file/stored_upload.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/spec/submit_request.h"

/* The original has succeeded, so its files may have lost copies. The director takes only a full id. */
static struct job_files references_of_repetition(const struct kv *map,
						 const struct job_rerun_request *repeat)
{
	struct job original;
	struct id id;

	if (!map || id_parse(repeat->prefix, &id) != OK || !job_record_read(map, id, &original))
		return (struct job_files){.upload = repeat->upload};
	const struct job_files *stored = &original.spec.exec_options.files;

	return (struct job_files){.upload =
					  repeat->upload.size > 0 ? repeat->upload : stored->upload,
				  .input = stored->input};
}

struct job_files references_in_request(const struct kv *map, const struct rpc_request *request)
{
	const struct bytes body = request->arguments;
	struct submit_request submit;
	struct job_rerun_request rerun;
	struct service_request service;
	struct calendar_put_request entry;

	if (request->method == RPC_SUBMIT && submit_request_decode(body, &submit) == OK)
		return submit.spec.exec_options.files;
	if (request->method == RPC_JOB_REPEAT && job_rerun_request_decode(body, &rerun) == OK)
		return references_of_repetition(map, &rerun);
	if (rpc_is_job_rerun(request->method) && job_rerun_request_decode(body, &rerun) == OK)
		return (struct job_files){.upload = rerun.upload};
	if (request->method == RPC_SERVICE_PUT && service_request_decode(body, &service) == OK)
		return (struct job_files){.upload = stored_upload_find(service.text)};
	if (request->method == RPC_CALENDAR_PUT && calendar_put_request_decode(body, &entry) == OK)
		return (struct job_files){.upload = stored_upload_find(entry.record.text)};
	return (struct job_files){0};
}

static bool is_assigned_to(const struct job *job, struct id worker)
{
	struct parallel_step steps[STEPS_MAX];
	const uint32_t count = job->parallel_steps.len > 0 ? parallel_steps_list(job, steps) : 0;

	for (uint32_t i = 0; i < count; i++)
		if (id_equal(steps[i].worker, worker) && job_state_is_assigned(steps[i].state))
			return true;
	return id_equal(job->worker, worker) && job_state_is_assigned(job->state);
}

bool references_of_assignment(const struct kv *map, struct id worker, struct id job,
			      struct job_files *out, struct blob_id *stored_upload)
{
	struct job decoded;

	if (!job_record_read(map, job, &decoded))
		return false;
	*out = decoded.spec.exec_options.files;
	*stored_upload = row_files_stored_upload(&decoded.spec);
	out->checkpoint.blob = decoded.checkpoint.blob;
	return is_assigned_to(&decoded, worker);
}

bool checkpoint_relay_find(const struct transfer *t, struct id job, const struct blob_id *id,
			   struct result_copy *out)
{
	struct job decoded;

	if (!t->config.map || id_is_none(job) || !job_record_read(t->config.map, job, &decoded))
		return false;
	const struct job_checkpoint *checkpoint = &decoded.checkpoint;
	struct past_attempt saver = {.worker = checkpoint->worker};

	if (checkpoint->copy == CHECKPOINT_COPY_PINNED || !blob_id_equal(&checkpoint->blob, id))
		return false;
	/* If its job has failed with it, the worker may still have an older checkpoint as cache. */
	if (checkpoint->copy == CHECKPOINT_COPY_OLD &&
	    !attempt_history_find(decoded.history, checkpoint->attempt, &saver))
		return false;
	*out = (struct result_copy){
		.attempt = {.job = job, .step = ATTEMPT_CHECKPOINT, .number = checkpoint->attempt},
		.worker = saver.worker,
		.blob = *id,
		.state = COPY_NO_QUOTA};
	return true;
}
