/* The pinned files follow from the backup's own rows, so that it restores with all of them. Whether
 * the others are needed follows from the present state. */
#include "sched/director/control/role/backup_list.h"

#include <stdio.h>

#include "sched/api/file_references.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/job/records/codec.h"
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

static void add_files(struct buffer *list, enum backup_place place, const struct job_files *files,
		      const char *needed_by)
{
	add_line(list, place, &files->upload, needed_by);
	add_line(list, place, &files->input, needed_by);
	add_line(list, place, &files->checkpoint.blob, needed_by);
}

/* Pinned copies have rows of their own. */
static void add_unpinned_results(const struct director *d, const struct job *job,
				 struct buffer *list)
{
	struct result_source sources[STEPS_MAX];
	const uint32_t count = result_sources_list(job, sources);
	char needed_by[64];

	snprintf(needed_by, sizeof(needed_by), "the results of job %.8s", id_text(job->id).s);
	for (uint32_t i = 0; i < count; i++) {
		struct result_copy copy = {0};

		if (!result_copy_find(d->map, sources[i].attempt, &copy) ||
		    !copy_state_is_stored(copy.state))
			add_line(list, BACKUP_ON_WORKER, &copy.blob, needed_by);
		else if (!result_copy_is_pinned(&copy))
			add_line(list, BACKUP_SPARE, &copy.blob, needed_by);
	}
}

static void add_unpinned_files(const struct director *d, struct bytes record, struct buffer *list)
{
	struct job job;

	if (job_decode(record, &job) != OK)
		return;
	const struct job_entry *entry = job_index_find(&d->jobs, job.id);
	char needed_by[64];

	if (!entry)
		return;
	if (job.spec.exec_options.files.download.len > 0 && file_is_needed(d, entry, FILE_RESULTS))
		add_unpinned_results(d, &job, list);
	if (entry->has_checkpoint_holder && file_is_needed(d, entry, FILE_CHECKPOINT)) {
		snprintf(needed_by, sizeof(needed_by), "the checkpoint of job %.8s",
			 id_text(job.id).s);
		add_line(list, BACKUP_ON_WORKER, &job.checkpoint.blob, needed_by);
	}
}

void backup_list_add_row(const struct director *d, struct bytes key, struct bytes record,
			 bool lists_all, struct buffer *list)
{
	struct job_files files;
	struct bytes name;
	const enum blob_need need = references_to_restore(key, record, &files);

	if (need == NEED_ACTIVE && references_any(&files))
		add_files(list, BACKUP_PINNED, &files, references_holder_text(key).s);
	if (!lists_all || state_key_kind(key, &name) != STATE_JOB)
		return;
	/* A retry continues from the checkpoint, and needs the job's upload for that. */
	if (need == NEED_RETRY && files.checkpoint.blob.size > 0)
		add_files(list, BACKUP_SPARE, &files, references_holder_text(key).s);
	add_unpinned_files(d, record, list);
}
