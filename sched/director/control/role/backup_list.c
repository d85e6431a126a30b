/* The pinned files follow from the backup's own rows, so that it restores with all of them. Whether
 * the others are needed follows from the present state. */
#include "sched/director/control/role/backup_list.h"

#include <stdio.h>

#include "sched/api/file_references.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/job/records/codec.h"
#include "sched/job/records/output_sources.h"
#include "sched/job/records/result_copy.h"
#include "sched/job/records/result_sources.h"

static void add_line(struct buffer *list, enum backup_place place, const struct blob_id *id,
		     const char *needed_by)
{
	const struct backup_line line = {
		.place = place, .id = *id, .needed_by = bytes_str(needed_by)};

	if (id->size > 0 || place == BACKUP_ON_WORKER)
		backup_line_append(&line, list);
}

/* The backup still asks for it, in case a copy has turned up. */
static void add_lost(struct buffer *list, const struct blob_id *id, const char *needed_by)
{
	backup_line_append(&(struct backup_line){.place = BACKUP_SPARE,
						 .is_lost = true,
						 .id = *id,
						 .needed_by = bytes_str(needed_by)},
			   list);
}

static bool is_any_scheduler_down(const struct director *d)
{
	for (uint32_t i = 0; i < standbys_count(d); i++)
		if (!standbys_at(d, i)->reachable)
			return true;
	return scheduler_records_any_down(d);
}

/* Whether every scheduler has said that it lacks the pinned file, so that waiting would not help. */
static bool is_lost(const struct director *d, const struct blob_id *id)
{
	return d->config.is_unavailable && d->config.is_unavailable(d->config.context, id) &&
	       !is_any_scheduler_down(d);
}

static void add_pinned(const struct director *d, struct buffer *list, const struct blob_id *id,
		       const char *needed_by)
{
	if (is_lost(d, id))
		add_lost(list, id, needed_by);
	else
		add_line(list, BACKUP_PINNED, id, needed_by);
}

/* Pinned copies have rows of their own. */
static void add_unpinned_copies(const struct director *d, const struct result_source *sources,
				uint32_t count, const char *needed_by, struct buffer *list)
{
	for (uint32_t i = 0; i < count; i++) {
		struct result_copy copy = {0};

		(void)result_copy_find(d->map, sources[i].attempt, &copy);
		if (copy.state >= COPY_LOST && copy.blob.size > 0)
			add_lost(list, &copy.blob, needed_by);
		else if (copy.state == COPY_UNREACHABLE && result_copy_is_pinned(&copy))
			add_pinned(d, list, &copy.blob, needed_by);
		else if (!copy_state_is_stored(copy.state))
			add_line(list, BACKUP_ON_WORKER, &copy.blob, needed_by);
		else if (!result_copy_is_pinned(&copy))
			add_line(list, BACKUP_SPARE, &copy.blob, needed_by);
	}
}

static void add_unpinned_results(const struct director *d, const struct job_entry *entry,
				 const struct job *job, struct buffer *list)
{
	struct result_source sources[STEPS_MAX];
	char needed_by[64];

	snprintf(needed_by, sizeof(needed_by), "the results of job %.8s", id_text(job->id).s);
	if (file_is_needed(d, entry, FILE_UNPACKED))
		add_line(list, BACKUP_ON_WORKER, &(struct blob_id){0}, needed_by);
	if (file_is_needed(d, entry, FILE_RESULTS))
		add_unpinned_copies(d, sources, result_sources_list(job, sources), needed_by, list);
}

static void add_unpinned_output(const struct director *d, const struct job *job,
				struct buffer *list)
{
	struct result_source sources[STEPS_MAX];
	char needed_by[64];

	snprintf(needed_by, sizeof(needed_by), "the output of job %.8s", id_text(job->id).s);
	add_unpinned_copies(d, sources, output_sources_list(job, sources), needed_by, list);
}

/* A retry continues from the checkpoint, and needs the job's upload for that. */
static void add_unpinned_checkpoint(const struct job *job,
				    const struct record_references *references, struct buffer *list)
{
	const bool is_on_worker = job->checkpoint.copy != CHECKPOINT_COPY_SPARE &&
				  !id_is_none(checkpoint_holder(job));
	char needed_by[64];

	for (uint32_t i = 0; i < REFERENCE_COUNT; i++) {
		const struct file_reference *reference = &references->items[i];

		if (reference->need != NEED_RETRY ||
		    (i == REFERENCE_SPARE_CHECKPOINT && is_on_worker))
			continue;
		snprintf(needed_by, sizeof(needed_by), "the %s of job %.8s",
			 i < REFERENCE_CHECKPOINT ? "upload" : "checkpoint", id_text(job->id).s);
		add_line(list, BACKUP_SPARE, &reference->id, needed_by);
	}
	snprintf(needed_by, sizeof(needed_by), "the checkpoint of job %.8s", id_text(job->id).s);
	if (is_on_worker)
		add_line(list, BACKUP_ON_WORKER, &job->checkpoint.blob, needed_by);
}

void backup_list_add_row(const struct director *d, struct bytes key, struct bytes record,
			 bool lists_all, struct buffer *list)
{
	const struct record_references references = references_to_restore(key, record);
	struct bytes name;
	struct job job;

	for (uint32_t i = 0; i < REFERENCE_COUNT; i++) {
		const struct file_reference *reference = &references.items[i];

		if (!reference_is_pinned(reference))
			continue;
		if (lists_all)
			add_pinned(d, list, &reference->id, references_holder_text(key).s);
		else
			add_line(list, BACKUP_PINNED, &reference->id,
				 references_holder_text(key).s);
	}
	if (!lists_all || state_key_kind(key, &name) != STATE_JOB || job_decode(record, &job) != OK)
		return;
	const struct job_entry *entry = job_index_find(&d->jobs, job.id);

	if (!entry)
		return;
	if (job.spec.exec_options.files.download.len > 0)
		add_unpinned_results(d, entry, &job, list);
	if (file_is_needed(d, entry, FILE_OUTPUT))
		add_unpinned_output(d, &job, list);
	if (job.checkpoint.checked_attempt > 0 && file_is_needed(d, entry, FILE_CHECKPOINT))
		add_unpinned_checkpoint(&job, &references, list);
}
