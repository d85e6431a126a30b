/* Attempts that resolve an image's tag. */
#include "sched/director/control/jobs/image_pin.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/steps.h"
#include "sched/director/control/workers/worker_admin.h"

static struct bytes last_line(struct bytes text)
{
	struct bytes line = {0};

	while (text.len > 0)
		line = bytes_split(text, '\n', &text);
	return line;
}

/* The attempt counts as a failed try of its step. Its last message is the reason. */
static struct pending_batch *record_failure(struct director *d, struct job_entry *entry,
					    struct job *job, const struct attempt_report *report)
{
	struct attempt_report failure = *report;
	struct bytes message = last_line(report->err_tail);

	if (bytes_has_prefix(message, BYTES("witan: ")))
		(void)bytes_split(message, ' ', &message);
	failure.out_size = failure.out_tail.len = 0;
	if (failure.code == 0)
		failure.code = EXIT_RUN_FAILED;
	if ((report->code == 0 && report->out_tail.len > 0) ||
	    (message.len == 0 && job->spec.exec_options.here.len > 0))
		message = BYTES("its command had not started");
	if (message.len == 0)
		message = BYTES("the job's image was not resolved");
	if (failure.end_reason == END_REASON_NONE) {
		failure.end_reason = END_REASON_OTHER;
		snprintf(failure.reason, sizeof(failure.reason), "%.*s", BYTES_ARG(message));
	}
	text_sanitize(failure.reason, false);
	return steps_finish_attempt(d, entry, job, &failure);
}

/* Parallel steps that are still resolving start now too. Their own results will be ignored. */
static struct pending_batch *stage_and_start(struct director *d, struct job_entry *root,
					     const struct job *job)
{
	struct pending_batch *batch = txn_stage_job(d, root, job);
	const struct commit_action start = {.kind = root->next_step ? ON_COMMIT_START_STEPS
								    : ON_COMMIT_START_ATTEMPT,
					    .attempt = job_entry_attempt(root)};

	pending_batch_on_commit(batch, &start);
	txn_end_attempts_on_commit(batch, root);
	return batch;
}

static bool may_start(const struct job *job)
{
	return job->state == JOB_EXECUTING || job->state == JOB_STOPPING;
}

static bool would_refuse(const struct director *d, const struct worker_entry *worker)
{
	return worker->slots == 0 || worker_admin_drain_expired(d, worker);
}

static bool is_ready(const struct director *d, const struct job_entry *task)
{
	return task->delivery == DELIVERY_PULLED && worker_entry_is_attached(task->worker) &&
	       !would_refuse(d, task->worker);
}

bool image_pin_intercept_report(struct director *d, struct job_entry *entry, struct job *job,
				const struct attempt_report *report, const struct peer *peer)
{
	if (!entry->resolves_image || !job->spec.exec_options.image.awaits_pulls)
		return false;
	if (report->code != 0 || !may_start(job))
		return false;
	if (would_refuse(d, entry->worker)) {
		job_requeue(job, "its worker stopped taking jobs before all tasks were ready");
		job_attempts_ack_on_commit(txn_stage_job(d, entry, job), report->attempt, peer);
		return true;
	}
	delivery_move(entry, DELIVERY_PULLED);
	for (const struct job_entry *task = job_entry_root(entry)->next_step; task;
	     task = task->next_step)
		if (task->worker && !is_ready(d, task))
			return true;
	return false;
}

/* Returns whether the image has a digest now. */
static bool pin(struct job_image *image, struct bytes digest, bool is_stale)
{
	image->awaits_pulls = false;
	if (!job_image_is_unpinned(image))
		return true;
	image->is_stale = is_stale;
	return image_digest_is_valid(digest) && job_image_pin(image, digest);
}

/* An agent may have restarted since it was asked for the image. The commands go to the present one. */
static void update_worker_boots(struct director *d, const struct job_entry *root, struct job *job)
{
	struct parallel_step steps[STEPS_MAX];

	if (!root->next_step) {
		job->worker_boot = root->worker->boot;
		return;
	}
	const uint32_t count = parallel_steps_list(job, steps);

	for (const struct job_entry *entry = root->next_step; entry; entry = entry->next_step)
		for (uint32_t i = 0; i < count; i++)
			if (steps[i].step == entry->step && entry->worker &&
			    worker_entry_is_attached(entry->worker))
				steps[i].worker_boot = entry->worker->boot;
	job->parallel_steps = parallel_steps_encode(job->restart_pending, steps, count,
						    txn_step_buffers(d).parallel_steps);
}

struct pending_batch *image_pin_record(struct director *d, struct job_entry *entry, struct job *job,
				       const struct attempt_report *report)
{
	struct job_entry *root = job_entry_root(entry);
	struct array_state *elements = job_index_parent_array(&d->jobs, root);
	const struct bytes output = report->code == 0 ? report->out_tail : BYTES("");
	struct bytes suffix, digest = bytes_split(output, ' ', &suffix);
	bool is_stale = suffix.len > 0;
	struct job whole, array;

	if (txn_read_job(d, root, &whole) != OK)
		return NULL;
	if (elements && !elements->entry)
		elements = NULL;
	if (elements && (!job_entry_is_committed(elements->entry) ||
			 txn_read_job(d, elements->entry, &array) != OK))
		return NULL;
	if (elements && !job_image_is_unpinned(&array.spec.exec_options.image)) {
		digest = job_image_digest(&array.spec.exec_options.image);
		is_stale = array.spec.exec_options.image.is_stale;
	}
	const bool has_failed_pull = job->spec.exec_options.image.awaits_pulls && output.len == 0;

	if (!may_start(job) || has_failed_pull ||
	    !pin(&whole.spec.exec_options.image, digest, is_stale))
		return record_failure(d, entry, job, report);
	if (elements && job_image_is_unpinned(&array.spec.exec_options.image) &&
	    pin(&array.spec.exec_options.image, digest, is_stale)) {
		(void)txn_stage_job(d, elements->entry, &array);
		job_index_requeue_array(&d->jobs, elements, elements->served_us);
	}
	update_worker_boots(d, root, &whole);
	return stage_and_start(d, root, &whole);
}
