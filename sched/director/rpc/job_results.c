/* Tells a client where to read a job's result files, and lets it confirm or delete them. */
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/arrays/array_readers.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/control/results/unread_output.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/files.h"
#include "sched/shared/job/records/result_copy.h"

/* Indexes examined for one page, which bounds the time that it takes. */
#define INDEXES_PER_PAGE 2048u

#define ERROR_NOT_ENDED  "the job has not ended; `witan job wait` waits for it"
#define ERROR_STOPPED                                                                              \
	"the job is stopped; `witan job resume` continues it, and `witan job cancel` ends it"

/* Set the nodes from which a client should read the archive. Its worker comes first, because only that
 * notes who has received it. */
static void choose_nodes(const struct director *d, struct result_source *source)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, source->worker);
	struct result_copy copy;

	if (!result_copy_find(d->map, source->attempt, &copy) || !copy_state_is_stored(copy.state))
		return;
	source->copy_node = d->config.self;
	if (!worker || !worker_entry_is_attached(worker))
		source->worker = d->config.self;
}

static void name_worker(const struct director *d, struct result_source *source)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, source->worker);

	if (worker)
		memcpy(source->worker_name, worker->name, sizeof(source->worker_name));
}

static void add_job(const struct director *d, struct results_page *page, const struct job *job,
		    bool confirms)
{
	struct result_source *source = &page->sources[page->count];

	if (page->directory == DIRECTORY_NONE && page->receipt != 0) {
		page->directory = job_directories_find(d, job);
		page->directory_index = page->directory != DIRECTORY_NONE ? job->array_index : 0;
	}
	page->count += result_sources_list(job, source);
	if (result_sources_find_unsaved(job, &page->sources[page->count]))
		page->count++;
	for (; source < &page->sources[page->count]; source++) {
		choose_nodes(d, source);
		source->is_no_confirmation = confirms;
		source->worker_is_removed = id_is_none(source->copy_node) &&
					    worker_table_is_removed(&d->workers, source->worker);
		source->may_have_saved = confirms && !source->succeeded && job->results.bytes > 0;
		source->has_saved = source->may_have_saved && job_spec_step_count(&job->spec) == 1;
		source->job_has_failed = !job_succeeded(job);
		source->job_end_reason = job->end_reason;
		name_worker(d, source);
	}
}

/* An array can be fetched in rounds: while some of its results await their owner, those that the
 * owner has released may be absent. A client that does not confirm cannot be told of them. */
static void add_elements(struct director *d, struct results_page *page, const struct job *array,
			 uint32_t cursor, bool confirms)
{
	const struct job_entry *array_entry = job_index_find(&d->jobs, array->id);
	const uint32_t highest_index = job_index_as_array(&d->jobs, array_entry)->highest_index;
	const bool is_unclaimed = results_fate(d, array_entry) == RESULTS_UNCLAIMED;
	const struct job_array *range = &array->spec.array;
	uint32_t index = job_array_contains(range, cursor) ? cursor : range->first;
	struct job element;

	for (uint32_t n = 0; n < INDEXES_PER_PAGE && index <= range->last &&
			     page->count + STEPS_MAX <= RESULT_SOURCES_MAX;
	     n++) {
		struct job_entry *entry =
			job_index_find(&d->jobs, job_array_element_id(array->id, index));
		const uint32_t earlier_count = page->count;
		const enum results_fate fate = entry ? results_fate(d, entry) : RESULTS_ABSENT;
		const bool is_pruned = !entry && index < array->progress.next_index;
		const bool is_deleted = confirms && fate == RESULTS_DELETED;

		if (entry && !is_deleted && txn_read_job(d, entry, &element) == OK)
			add_job(d, page, &element, confirms);
		for (uint32_t i = earlier_count; i < page->count; i++)
			page->sources[i].was_confirmed = is_unclaimed && fate == RESULTS_CONFIRMED;
		if (is_pruned || is_deleted)
			page->released++;
		else if (page->count == earlier_count)
			page->not_run++;
		index = job_array_next(range, index);
	}
	/* The rest of a cancelled array never started. */
	if (index <= range->last && (index <= highest_index || index <= array->progress.next_index))
		page->cursor = index;
	else if (index <= range->last)
		page->not_run += job_array_count(range) - job_array_position(range, index);
	page->forgotten = array->progress.succeeded + array->progress.failed;
	if (confirms && is_unclaimed)
		page->forgotten -= array->results.released_count;
	if (page->forgotten > 0) /* they cannot be told apart, and the download fails anyway */
		page->not_run = page->released = 0;
}

static bool is_owner(const struct director *d, const struct job *job,
		     const struct reply_target *reply)
{
	const struct owner owner = OWNER_OF(d->map, job);

	return owner_is_caller(&owner, &reply->caller);
}

static void send_page(struct director *d, const struct job *job, const struct results_request *args,
		      const struct reply_target *reply)
{
	struct results_page page = {.job = job->id,
				    .download = job->spec.exec_options.files.download,
				    .optional_count = job->spec.optional_downloads};

	page.records_reads = schema_upgrade_committed(d) >= SCHEMA_TERMS;
	if (d->wall_us > job->submitted_us)
		page.age_us = d->wall_us - job->submitted_us;
	if (args->confirms && is_owner(d, job, reply))
		page.receipt = job->ended_us;
	if (page.download.len > 0 && job_is_array(job))
		add_elements(d, &page, job, args->cursor, args->confirms);
	else if (page.download.len > 0)
		add_job(d, &page, job, args->confirms);
	reply_body(reply, ENCODE_BODY(d, results_page_encode, &page), d->outbox);
}

static void note_gathering(struct director *d, const struct job_view *view,
			   const struct results_request *args, const struct reply_target *reply)
{
	if (job_is_array(&view->job) && is_owner(d, &view->job, reply)) {
		struct array_state *array = job_index_as_array(&d->jobs, view->entry);

		array->awaited_end = args->awaited_end;
		array->awaited_us = d->now_us;
		if (args->awaited_output != 0)
			array_readers_note_position(d, array, args->awaited_output - 1,
						    args->has_missed_output);
		else
			array_readers_remove(d, array);
	}
	reply_ok(reply, d->outbox);
}

void rpc_handle_job_results(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply)
{
	struct results_request args;
	AUTO_JOB_VIEW view = {0};

	if (!DECODE_OR_REFUSE(d, request, reply, results_request_decode, &args))
		return;
	if (!job_lookup_view(d, args.prefix, &view, reply) ||
	    !authorize_own_job(d, &view.job, reply))
		return;
	if (args.awaited_end != 0)
		note_gathering(d, &view, &args, reply);
	else if (view.job.state == JOB_STOPPED)
		reply_conflict(d, reply, ERROR_STOPPED);
	else if (!job_state_is_ended(view.job.state) && job_is_array(&view.job))
		reply_conflict(d, reply,
			       ERROR_NOT_ENDED ", and `witan job fetch --results DIRECTORY` "
					       "gathers each element when it ends");
	else if (!job_state_is_ended(view.job.state))
		reply_conflict(d, reply, ERROR_NOT_ENDED);
	else if (results_fate(d, view.entry) == RESULTS_DELETED)
		reply_not_found(d, reply, "the results of job %.8s were deleted",
				id_text(view.job.id).s);
	else
		send_page(d, &view.job, &args, reply);
}

/* A running array is released by a client that discards its output. Any other release was meant for an
 * end that a retry has undone since. */
static bool may_predate_retry(const struct job *array)
{
	return !job_state_is_ended(array->state) &&
	       (array->progress.has_reader || array->progress.retried_us != 0);
}

void rpc_handle_array_reader(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply)
{
	struct array_reader_request args;
	AUTO_JOB_VIEW view = {0};

	if (!DECODE_OR_REFUSE(d, request, reply, array_reader_request_decode, &args))
		return;
	if (!job_lookup_view(d, args.prefix, &view, reply) ||
	    !authorize_own_job(d, &view.job, reply))
		return;
	if (!job_is_array(&view.job)) {
		reply_conflict(d, reply, "the job is not an array");
		return;
	}
	if (!job_view_is_committed(d, &view) || !failover_may_commit(d)) {
		reply_error(reply, EXIT_NO_DIRECTOR, "the job is being changed; try again",
			    d->outbox);
		return;
	}
	struct job_entry *entry = job_index_find(&d->jobs, view.job.id);
	const bool releases = !args.has_reader && !args.is_unfinished &&
			      is_owner(d, &view.job, reply) && !may_predate_retry(&view.job);

	view.job.progress.has_reader = args.has_reader;
	if (releases)
		reply_ok_on_commit(unread_output_stage_release(d, entry, &view.job), reply);
	else
		reply_ok_on_commit(txn_stage_job(d, entry, &view.job), reply);
}

/* --- Confirming and deleting --- */

/* Returns the entry of an ended job that can be changed now, or NULL after responding. With
 * `takes_unpacked`, a job that has unpacked files need not have ended. */
static struct job_entry *find_ended(struct director *d, const char *prefix, bool takes_unpacked,
				    struct job *job, const struct reply_target *reply)
{
	struct job_entry *entry = NULL;
	AUTO_JOB_VIEW view = {0};

	if (!job_lookup_view(d, prefix, &view, reply) || !authorize_own_job(d, &view.job, reply))
		return NULL;
	const bool must_have_ended =
		!takes_unpacked || unpacked_files_count(&view.job.results.unpacked) == 0;

	if (must_have_ended && view.job.state == JOB_STOPPED)
		reply_conflict(d, reply, ERROR_STOPPED);
	else if (must_have_ended && !job_state_is_ended(view.job.state))
		reply_conflict(d, reply, ERROR_NOT_ENDED);
	else if (!job_view_is_committed(d, &view) || !failover_may_commit(d))
		reply_error(reply, EXIT_NO_DIRECTOR, "the job is being changed; try again",
			    d->outbox);
	else if (job_view_is_derived(&view))
		reply_ok(reply, d->outbox); /* it never ran, so it has no results */
	else
		entry = job_index_find(&d->jobs, view.job.id);
	if (entry)
		*job = view.job;
	return entry;
}

static void confirm(struct director *d, struct job_entry *entry, struct job *job,
		    const struct reply_target *reply)
{
	if (results_fate(d, entry) == RESULTS_UNCLAIMED)
		reply_ok_on_commit(result_retention_stage(d, entry, job, RESULTS_CONFIRMED), reply);
	else
		reply_ok(reply, d->outbox);
}

static void record_read(struct director *d, struct job_entry *entry, struct job *job,
			enum results_read read, const struct reply_target *reply)
{
	if (results_fate(d, entry) != RESULTS_UNCLAIMED ||
	    !result_terms_change_with_read(d, entry, read)) {
		reply_ok(reply, d->outbox);
		return;
	}
	result_terms_begin_with_read(d, job, read);
	reply_ok_on_commit(txn_stage_job(d, entry, job), reply);
}

void rpc_handle_results_confirm(struct director *d, const struct rpc_request *request,
				const struct reply_target *reply)
{
	struct results_release_request args;
	struct job job;

	if (!DECODE_OR_REFUSE(d, request, reply, results_release_request_decode, &args))
		return;
	struct job_entry *entry = find_ended(d, args.prefix, false, &job, reply);

	if (!entry)
		return;
	if (!is_owner(d, &job, reply))
		reply_conflict(d, reply, "only the job's owner can confirm its results");
	else if (args.receipt != 0 && args.receipt != job.ended_us)
		reply_conflict(d, reply, "the job has run again since that download");
	else if (args.read == RESULTS_STORED || schema_upgrade_committed(d) < SCHEMA_TERMS)
		confirm(d, entry, &job, reply);
	else
		record_read(d, entry, &job, args.read, reply);
}

/* Returns the reason to refuse, or NULL. */
static const char *check_output_release(const struct director *d, const struct job *array,
					uint64_t receipt, const struct reply_target *reply)
{
	if (!job_is_array(array))
		return "the job is not an array";
	if (!is_owner(d, array, reply))
		return "only the job's owner can confirm its output";
	if (receipt != job_ended_us(array))
		return "the job has run again since that read";
	return NULL;
}

void rpc_handle_output_release(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply)
{
	struct results_release_request args;
	struct job job;

	if (!DECODE_OR_REFUSE(d, request, reply, results_release_request_decode, &args))
		return;
	struct job_entry *entry = find_ended(d, args.prefix, false, &job, reply);

	if (!entry)
		return;
	const char *refusal = check_output_release(d, &job, args.receipt, reply);

	/* UPGRADE_FROM(0.6.0): refuse RESULTS_STORED too. The CLI takes that refusal for one of the
	 * level, and then releases the output without a receipt. */
	if (refusal && args.read == RESULTS_STORED) {
		reply_ok(reply, d->outbox);
	} else if (refusal) {
		reply_conflict(d, reply, refusal);
	} else if (args.read == RESULTS_STORED) {
		job.progress.has_reader = false;
		reply_ok_on_commit(unread_output_stage_release(d, entry, &job), reply);
	} else if (file_is_needed(d, entry, FILE_UNREAD_OUTPUT)) {
		reply_ok_on_commit(unread_output_stage_read(d, entry, &job), reply);
	} else {
		reply_ok(reply, d->outbox);
	}
}

static bool has_dependents(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (inputs_has_dependents(d, entry))
		return true;
	for (entry = array ? job_list_first(&array->ended[ELEMENT_SUCCEEDED]) : NULL; entry;
	     entry = job_list_next(entry))
		if (inputs_has_dependents(d, entry))
			return true;
	return false;
}

void rpc_handle_results_delete(struct director *d, const struct rpc_request *request,
			       const struct reply_target *reply)
{
	struct results_release_request args;
	struct job job;

	if (!DECODE_OR_REFUSE(d, request, reply, results_release_request_decode, &args))
		return;
	struct job_entry *entry = find_ended(d, args.prefix, true, &job, reply);

	if (!entry)
		return;
	const bool saves_files = job.spec.exec_options.files.download.len > 0;

	if (!saves_files && job_is_array(&job) && file_is_needed(d, entry, FILE_UNREAD_OUTPUT)) {
		struct pending_batch *batch = unread_output_stage_release(d, entry, &job);

		reply_ok_on_commit(batch, reply);
		if (!is_owner(d, &job, reply))
			txn_audit(d, batch, reply, "job delete-results", id_text(job.id).s);
	} else if (!saves_files) {
		reply_conflict(d, reply, "the job kept no files");
	} else if (!entry->ended) { /* its other steps may be waiting for the room */
		job.results.unpacked = (struct unpacked_files){0};
		reply_ok_on_commit(txn_stage_job(d, entry, &job), reply);
	} else if (results_fate(d, entry) == RESULTS_DELETED) {
		reply_ok(reply, d->outbox);
	} else if (has_dependents(d, entry)) {
		reply_conflict(d, reply,
			       "another job has these results as an input; wait until it has "
			       "succeeded, or cancel or archive it");
	} else {
		struct pending_batch *batch =
			result_retention_stage(d, entry, &job, RESULTS_DELETED);

		reply_ok_on_commit(batch, reply);
		if (!is_owner(d, &job, reply))
			txn_audit(d, batch, reply, "job delete-results", id_text(job.id).s);
	}
}
