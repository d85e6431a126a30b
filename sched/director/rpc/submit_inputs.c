/* Resolves and authorizes the inputs of a new job. */
#include "sched/director/rpc/submit_inputs.h"

#include <stdio.h>

#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/result_records.h"
#include "sched/shared/proto/files/job_inputs.h"

/* Returns NULL if the results of `job` may still arrive. */
static const char *check_producer(const struct job *job)
{
	if (job->spec.exec_options.files.download.len == 0)
		return "keeps no files; submit it with --download PATH";
	if (job->state == JOB_CANCELLED || job->archived_unsuccessful)
		return "did not succeed, and cannot be retried";
	if (job->progress.succeeded > 0)
		return "has elements that have left the job history";
	return NULL;
}

/* An element that has failed runs again before a dependent starts, so its results do not count. */
static bool has_deleted_results(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (results_fate(d, entry) == RESULTS_DELETED)
		return true;
	for (entry = array ? job_list_first(&array->ended[ELEMENT_SUCCEEDED]) : NULL; entry;
	     entry = job_list_next(entry))
		if (results_fate(d, entry) == RESULTS_DELETED)
			return true;
	return false;
}

static bool append_input(struct buffer *text, struct id job, struct bytes path)
{
	return buffer_append(text, bytes_str(id_text(job).s)) == OK &&
	       buffer_append(text, path.len > 0 ? BYTES(":") : BYTES("")) == OK &&
	       buffer_append(text, path) == OK && buffer_append(text, BYTES("\n")) == OK;
}

const char *submit_inputs_check_replicate(const struct job_spec *spec)
{
	if (spec->replicate && spec->exec_options.files.download.len == 0)
		return "there is nothing to replicate; add --download PATH";
	return NULL;
}

bool submit_inputs_resolve(struct director *d, struct job_spec *spec, struct buffer *text,
			   const struct reply_target *reply)
{
	struct job_files *files = &spec->exec_options.files;
	struct bytes rest = files->inputs.text;
	char error[REASON_TEXT_MAX] = "";
	uint64_t count = 0;

	if (submit_inputs_check_replicate(spec))
		snprintf(error, sizeof(error), "%s", submit_inputs_check_replicate(spec));
	for (struct job_input input; !error[0] && job_inputs_next(&rest, &input);) {
		AUTO_JOB_VIEW view = {0};

		if (!job_lookup_view(d, input.job, &view, reply) ||
		    !authorize_own_job(d, &view.job, reply))
			return false;
		const struct job job = view.job;
		const char *problem = has_deleted_results(d, view.entry)
					      ? "has had its results deleted"
					      : check_producer(&job);

		count += job_is_array(&job) ? job_array_count(&job.spec.array) : 1;
		if (problem)
			snprintf(error, sizeof(error), "input job %.8s %s", id_text(job.id).s,
				 problem);
		else if (count > INPUT_JOBS_MAX)
			snprintf(error, sizeof(error),
				 "the inputs have more than %u jobs and elements; reduce them in "
				 "stages",
				 INPUT_JOBS_MAX);
		else if (!append_input(text, job.id, input.path))
			snprintf(error, sizeof(error),
				 "the inputs exceed 32 KiB with full job ids");
	}
	files->inputs = (struct job_inputs){.text = buffer_bytes(text)};
	if (error[0])
		reply_refuse(d, reply, EXIT_USAGE, error);
	return !error[0];
}
