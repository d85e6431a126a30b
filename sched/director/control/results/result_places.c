/* Joins the sources of a job's results with the records of their copies. */
#include "sched/director/control/results/result_places.h"

#include <stdio.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/job/records/result_sources.h"

struct places {
	struct id worker; /* the first */
	bool has_more_workers;
	bool has_schedulers;
	bool has_remaining_worker; /* one that is not removed */
};

static void add_archive(const struct director *d, const struct job_entry *entry,
			struct attempt attempt, struct id worker, struct places *places)
{
	struct result_copy copy;
	const bool has_copy = result_copy_find(d->map, attempt, &copy) &&
			      (entry->has_copy || copy.is_spare) && copy.needed &&
			      copy_state_is_stored(copy.state);
	const struct worker_entry *holder = worker_table_find(&d->workers, worker);
	/* Beside a copy, an original counts only while its worker is there and has to keep it. */
	const bool has_original = !has_copy || (holder && worker_entry_is_attached(holder) &&
						file_is_needed(d, entry, FILE_RESULTS));

	places->has_schedulers = places->has_schedulers || has_copy;
	if (!has_original || id_is_none(worker))
		return;
	if (id_is_none(places->worker))
		places->worker = worker;
	if (!worker_table_is_removed(&d->workers, worker))
		places->has_remaining_worker = true;
	places->has_more_workers = places->has_more_workers || !id_equal(worker, places->worker);
}

static void add_sources(const struct director *d, const struct job_entry *entry,
			const struct job *job, struct places *places)
{
	struct result_source sources[STEPS_MAX];

	for (uint32_t i = result_sources_list(job, sources); i-- > 0;)
		add_archive(d, entry, sources[i].attempt, sources[i].worker, places);
}

/* The last attempt stands for the element, unless it has a checkpoint or ended in the queue. */
static void add_element(const struct director *d, const struct job_entry *entry,
			struct places *places)
{
	struct job job;

	if (!id_is_none(entry->worker_id) && !entry->has_checkpoint)
		add_archive(d, entry, job_entry_attempt(entry), entry->worker_id, places);
	else if (entry->results_fate != RESULTS_ABSENT && txn_read_job(d, entry, &job) == OK)
		add_sources(d, entry, &job, places);
}

static struct places find_places(const struct director *d, const struct job_entry *entry,
				 const struct job *job)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	struct places places = {0};

	if (!array)
		add_sources(d, entry, job, &places);
	for (uint32_t i = 0; array && i < RESULTS_ELEMENT_LISTS; i++)
		for (entry = job_list_first(results_element_list(array, i)); entry;
		     entry = job_list_next(entry))
			add_element(d, entry, &places);
	return places;
}

bool result_places_remain(const struct director *d, const struct job_entry *entry,
			  const struct job *job)
{
	const struct places places = find_places(d, entry, job);

	return places.has_schedulers || places.has_remaining_worker;
}

#define EVICTED_TEXT "could not be packed, and were deleted when a later job needed the room"

static const char *describe_term(const struct director *d, const struct job_entry *entry,
				 bool has_copy)
{
	if (file_need(d, entry, FILE_RESULTS).for_dependent)
		return "; kept while a dependent needs them";
	if (file_need(d, entry, FILE_RESULTS).for_owner)
		return "";
	if (entry->replicate && has_copy)
		return "; kept while the job is in the history";
	return results_fate(d, entry) == RESULTS_CONFIRMED ? "; confirmed, and may be gone"
							   : "; expired, and may be gone";
}

static const char *describe_fetch(const struct director *d, const struct job *job)
{
	const enum job_directory directory = job_directories_find(d, job);

	if (directory == DIRECTORY_NONE)
		return "";
	return directory == DIRECTORY_UNPACKED ? "their owner can use job fetch ID, or "
					       : "their owner can use job fetch ID PATH, or ";
}

static const char *describe_unpacked(const struct director *d, const struct job *job,
				     char out[RESULTS_TEXT_MAX])
{
	const struct unpacked_files *files = &job->results.unpacked;
	const bool has_path = files->directory.len > 0;
	const bool lacks_paths = unpacked_files_count(files) > (has_path ? 1 : 0);
	/* Once the job has ended, the deletion takes the archives of its other steps too. */
	const bool has_archives = job_state_is_ended(job->state) && job->results.bytes > 0;

	snprintf(out, RESULTS_TEXT_MAX,
		 "could not be packed; %scopy them from %.*s%s%s%s, then: witan job "
		 "delete-results %.8s",
		 describe_fetch(d, job), BYTES_ARG(files->directory),
		 has_path && lacks_paths ? " and " : "",
		 lacks_paths ? "the paths in the workers' logs" : "",
		 has_archives ? ", fetch the others" : "", id_text(job->id).s);
	text_sanitize(out, false);
	return out;
}

const char *result_places_describe(const struct director *d, const struct job_entry *entry,
				   const struct job *job, char out[RESULTS_TEXT_MAX])
{
	const enum results_fate fate = results_fate(d, entry);
	char name[NAME_MAX_LEN + 1] = "";

	if (file_is_needed(d, entry, FILE_UNPACKED))
		return describe_unpacked(d, job, out);
	if (unpacked_files_were_evicted(&job->results.unpacked) && fate != RESULTS_DELETED)
		return job->results.bytes > 0 ? "some " EVICTED_TEXT : EVICTED_TEXT;
	if (fate == RESULTS_ABSENT || fate == RESULTS_DELETED)
		return fate == RESULTS_DELETED ? "deleted" : "";
	const struct places places = find_places(d, entry, job);
	const struct worker_entry *worker = worker_table_find(&d->workers, places.worker);
	const bool has_worker = !id_is_none(places.worker);

	if (!has_worker && !places.has_schedulers)
		return "";
	if (!worker_table_is_removed(&d->workers, places.worker))
		worker_entry_name(worker, name);
	else if (has_worker)
		snprintf(name, sizeof(name), "the removed node %.8s", id_text(places.worker).s);
	snprintf(out, RESULTS_TEXT_MAX, "on %s%s%s%s%s",
		 places.has_schedulers ? "the schedulers" : "",
		 places.has_schedulers && has_worker ? " and " : "", name,
		 places.has_more_workers ? " and other workers" : "",
		 describe_term(d, entry, places.has_schedulers));
	return out;
}
