/* The pinned files follow from the backup's own rows, so that it restores with all of them. Whether
 * the others are needed follows from the present state. */
#include "sched/director/control/role/backup_list.h"

#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/workers/scheduler_records.h"
#include "sched/shared/api/file_references.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/output_sources.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/job/records/result_sources.h"

static void add_line(struct buffer *list, enum backup_place place, const struct blob_id *id,
		     const char *needed_by)
{
	const struct backup_line line = {
		.place = place, .id = *id, .needed_by = bytes_str(needed_by)};

	if (id->size > 0 || place == BACKUP_ON_WORKER)
		backup_line_append(&line, list);
}

/* --- Files that are missing --- */

struct remedy {
	char s[NAME_MAX_LEN + 160];
};

static bool is_missing(const struct director *d, const struct blob_id *id)
{
	return d->config.is_unavailable && d->config.is_unavailable(d->config.context, id);
}

/* The command has the id, because a restored scheduler may have taken the name. */
static struct remedy remedy_for_down_node(const char *role, const char *name, struct id id)
{
	struct remedy remedy;

	snprintf(remedy.s, sizeof(remedy.s),
		 "%s %.*s is down, and may have a copy: start it, or if it will not return, run "
		 "`witan node remove --force %.8s`",
		 role, name[0] ? (int)NAME_MAX_LEN : 8, name[0] ? name : id_text(id).s,
		 id_text(id).s);
	return remedy;
}

static struct remedy remedy_for_lost_copy(const struct job *job)
{
	/* An element without result files cannot be asked to delete its output. */
	const bool is_arrays =
		job_is_element(job) && job->spec.exec_options.files.download.len == 0;
	struct remedy remedy;

	snprintf(remedy.s, sizeof(remedy.s),
		 "to give it up, save what is left once the %s has ended, and run `witan job "
		 "delete-results %s`",
		 is_arrays ? "array" : "job", id_text(is_arrays ? job->array_id : job->id).s);
	return remedy;
}

/* Nobody is advised to give up a file until its worker has been asked for the original, or was removed. */
static struct remedy remedy_for_copy(const struct director *d, const struct result_copy *copy,
				     const struct job *job)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, copy->worker);

	if (copy->state >= COPY_LOST || !worker || !worker->registered)
		return remedy_for_lost_copy(job);
	if (!worker_entry_is_attached(worker))
		return remedy_for_down_node("worker", worker->name, worker->id);
	struct remedy remedy;

	snprintf(remedy.s, sizeof(remedy.s),
		 "the director is asking worker %s for the original, so repeat the backup in a few "
		 "seconds",
		 worker->name);
	return remedy;
}

static struct remedy remedy_for_job(const struct job *job)
{
	struct remedy remedy;

	if (job_state_is_ended(job->state) && job_is_element(job))
		snprintf(remedy.s, sizeof(remedy.s),
			 "to give up a retry, run `witan job archive %s` once the array has ended",
			 id_text(job->array_id).s);
	else if (job_state_is_ended(job->state))
		snprintf(remedy.s, sizeof(remedy.s),
			 "to give up a retry, run `witan job archive %s`", id_text(job->id).s);
	else
		snprintf(remedy.s, sizeof(remedy.s),
			 "to give the job up before it ends, run `witan job cancel %s`",
			 id_text(job->id).s);
	return remedy;
}

static struct remedy remedy_for_stored_job(enum state_kind kind, struct bytes name)
{
	struct remedy remedy;

	snprintf(remedy.s, sizeof(remedy.s), "repeat the `witan %s put %.*s` that uploaded it",
		 kind == STATE_SERVICE ? "service" : "calendar", BYTES_ARG(name));
	return remedy;
}

/* The backup still asks for the file, in case a copy has turned up. */
static void add_missing(struct buffer *list, const struct blob_id *id, const char *needed_by,
			const char *remedy)
{
	backup_line_append(&(struct backup_line){.place = BACKUP_PINNED,
						 .id = *id,
						 .needed_by = bytes_str(needed_by),
						 .remedy = bytes_str(remedy)},
			   list);
}

/* Nobody is advised to give up a file that a scheduler may return with. */
static struct remedy unless_scheduler_is_down(const struct director *d, struct remedy remedy)
{
	struct scheduler_record down;

	if (scheduler_records_find_down(d, &down))
		return remedy_for_down_node("scheduler", down.name, down.id);
	for (uint32_t i = 0; i < standbys_count(d); i++)
		if (!standbys_at(d, i)->reachable)
			return remedy_for_down_node("scheduler", "", standbys_at(d, i)->node);
	return remedy;
}

static void add_missing_copy(const struct director *d, const struct result_copy *copy,
			     const char *needed_by, struct buffer *list)
{
	const struct job_entry *entry = job_index_find(&d->jobs, copy->attempt.job);
	struct job job;

	if (!entry || !job_record_read(d->map, entry->id, &job))
		return;
	const struct file_need need = file_need(d, entry, file_kind_of_copy(copy->attempt));

	/* The copy's record is released only some time after the remedy was followed. */
	if (need.verdict == FILE_NEEDED || need.is_pinned)
		add_missing(list, &copy->blob, needed_by,
			    unless_scheduler_is_down(d, remedy_for_copy(d, copy, &job)).s);
}

static void add_missing_of_job(const struct director *d, const struct job *job,
			       const struct blob_id *id, const char *needed_by, struct buffer *list)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);

	/* An element's record pins its checkpoint for some time after its array was archived. */
	if (job_state_is_ended(job->state) &&
	    (!entry || !file_is_needed(d, entry, FILE_CHECKPOINT)))
		return;
	add_missing(list, id, needed_by, unless_scheduler_is_down(d, remedy_for_job(job)).s);
}

static void add_missing_of_row(const struct director *d, struct bytes key, struct bytes record,
			       const struct blob_id *id, struct buffer *list)
{
	const struct holder_text holder = references_holder_text(key);
	struct result_copy copy;
	struct bytes name;
	struct job job;
	const enum state_kind kind = state_key_kind(key, &name);

	if (kind == STATE_RESULT_COPY && result_copy_decode(record, &copy) == OK)
		add_missing_copy(d, &copy, holder.s, list);
	else if (kind == STATE_JOB && job_decode(record, &job) == OK)
		add_missing_of_job(d, &job, id, holder.s, list);
	else
		add_missing(list, id, holder.s,
			    unless_scheduler_is_down(d, remedy_for_stored_job(kind, name)).s);
}

/* --- The list --- */

/* Pinned copies have rows of their own. */
static void add_unpinned_copies(const struct director *d, const struct result_source *sources,
				uint32_t count, const char *needed_by, struct buffer *list)
{
	for (uint32_t i = 0; i < count; i++) {
		struct result_copy copy = {0};

		(void)result_copy_find(d->map, sources[i].attempt, &copy);
		const bool is_lost = copy.state >= COPY_LOST && copy.blob.size > 0;
		const bool is_unreachable =
			copy.state == COPY_UNREACHABLE && result_copy_is_pinned(&copy);

		if (is_lost || (is_unreachable && is_missing(d, &copy.blob)))
			add_missing_copy(d, &copy, needed_by, list);
		else if (is_unreachable)
			add_line(list, BACKUP_PINNED, &copy.blob, needed_by);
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
		if (lists_all && is_missing(d, &reference->id))
			add_missing_of_row(d, key, record, &reference->id, list);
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
