/* Confirmations and deletions of result files, and the workers' questions about them. */
#include "sched/director/control/results/result_retention.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/copy_records.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/control/results/keep_requests.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/control/results/result_usage.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/shared/api/results_reader.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/shared/proto/results/result_checks.h"

/* For an array with more elements, every worker checks its archives instead. */
#define NOTIFIED_ELEMENTS_MAX 64u
/* A release beyond these is forgotten, and its archive still counts towards the quota. */
#define WAITING_RELEASES_MAX OWNER_ATTEMPTS_MAX

struct release {
	struct attempt attempt;
	struct id worker;
};

struct result_retention_state {
	/* Dependents that have ended, and whose inputs are yet to be confirmed or released. A
	 * failover forgets them, which only keeps the inputs for longer. */
	struct id *dependents;
	uint32_t count, capacity;
	/* Archives that their workers have released, and whose records could not be changed yet. */
	struct release *releases;
	uint32_t release_count, release_capacity;
};

/* --- Records --- */

static void record_saving_attempt(struct job_checkpoint *checkpoint,
				  const struct attempt_report *report)
{
	if (report->results_bytes > 0) {
		checkpoint->results_attempt = report->attempt.number;
		checkpoint->has_no_results = false;
		return;
	}
	/* A first checkpoint may be stored later, without another report. */
	if (checkpoint->attempt != report->attempt.number && checkpoint->attempt > 0)
		return;
	if (report->results_keep_s == 0) { /* an older spool entry does not say if it saved any */
		checkpoint->results_attempt = 0;
		checkpoint->has_no_results = false;
	} else if (checkpoint->results_attempt == 0) {
		checkpoint->has_no_results = true;
	}
}

void result_retention_record_report(struct job *job, const struct attempt_report *report)
{
	struct job_results *results = &job->results;

	if (job->spec.exec_options.files.download.len == 0)
		return;
	job->tracks_results = true;
	results->keep_s = (uint32_t)max_u64(results->keep_s, report->results_keep_s);
	if (report->results_keep_s > 0 && job_spec_step_count(&job->spec) == 1)
		results->bytes = 0; /* the attempt replaces the only archive */
	results->bytes = max_u64(results->bytes, report->results_bytes);
	unpacked_files_remove(&results->unpacked, report->attempt.step);
	if (report->unpacked_directory.len > 0)
		unpacked_files_add(&results->unpacked, report->attempt.step,
				   report->unpacked_directory);
	if (job->spec.checkpoint[0] != '\0')
		record_saving_attempt(&job->checkpoint, report);
}

void result_retention_record_retry(const struct director *d, struct job *job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job->id);

	if (entry && job->checkpoint.checked_attempt > 0 && results_are_settled(d, entry))
		job->checkpoint.has_no_results = true;
}

struct pending_batch *result_retention_stage(struct director *d, struct job_entry *entry,
					     struct job *job, enum results_fate fate)
{
	must(entry->ended && (fate == RESULTS_CONFIRMED || fate == RESULTS_DELETED));
	uint64_t *covered_us =
		fate == RESULTS_DELETED ? &job->results.deleted_us : &job->results.confirmed_us;

	*covered_us = max_u64(*covered_us, job->ended_us);
	job->results.released_count = job->progress.succeeded + job->progress.failed;
	struct pending_batch *batch = txn_stage_job(d, entry, job);

	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_RELEASE_RESULTS,
							       .subject = job->id});
	return batch;
}

static bool may_stage(const struct director *d, const struct job_entry *entry)
{
	return job_entry_is_committed(entry) && txn_has_capacity(d) && failover_may_commit(d);
}

/* --- The workers --- */

/* The state that one of an ended job's archives is to have on its worker. */
static enum result_state wanted_state(const struct director *d, const struct job_entry *entry,
				      struct attempt attempt, bool was_sent)
{
	const enum results_fate fate = results_fate(d, entry);
	const bool has_expired = result_terms_have_expired(d, entry);
	/* The copy that --replicate asks for outlives a download, and needs the archive first. */
	const bool awaits_copy =
		entry->replicate && fate != RESULTS_ABSENT && !result_copy_is_kept(d->map, attempt);

	if (checkpoints_is_held_for(d, entry, attempt))
		return RESULT_NEEDED;
	if (fate == RESULTS_DELETED)
		return RESULT_NONE;
	if (file_need(d, entry, FILE_RESULTS).for_dependent)
		return RESULT_NEEDED;
	if (has_expired)
		return RESULT_CACHE;
	return awaits_copy || (fate == RESULTS_UNCLAIMED && !was_sent) ? RESULT_NEEDED
								       : RESULT_CACHE;
}

static bool may_have_released_source(const struct job *job, const struct result_source *sources,
				     uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		const struct step_result result =
			step_results_at(job->step_results, sources[i].attempt.step);

		if (sources[i].was_lost || result.saved_nothing || result.state == STEP_SKIPPED)
			return true;
	}
	return false;
}

/* A worker may have released an archive that turns out to be the job's result after all:
 *  - for a drain, if the job then ends in the queue, or is resumed and saves nothing;
 *  - for that of a later step, if that step is then retried, and is lost or saves nothing;
 *  - for a later attempt that was lost, if its step is then skipped. */
static void keep_replaced_archives(struct director *d, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!entry->ended || results_are_in_last_attempt(entry) ||
	    !file_need(d, entry, FILE_RESULTS).for_owner || txn_read_job(d, entry, &job) != OK)
		return;
	const uint32_t count = result_sources_list(&job, sources);

	if (entry->has_steps && !may_have_released_source(&job, sources, count))
		return;
	for (uint32_t i = 0; i < count; i++)
		if (!step_results_at(job.step_results, sources[i].attempt.step).archive_is_cache &&
		    wanted_state(d, entry, sources[i].attempt, false) == RESULT_NEEDED)
			keep_requests_send(d, &sources[i]);
}

/* Whether the worker keeps the attempt only for a checkpoint that has since been pinned, replaced or
 * given up. */
static bool is_needless_checkpoint(const struct director *d, const struct job_entry *entry,
				   struct attempt attempt)
{
	struct job job;

	if (!entry->has_checkpoint || checkpoints_is_held_for(d, entry, attempt) ||
	    !job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
		return false;
	const bool saved_no_results = attempt.number == job.attempt &&
				      !job_state_is_assigned(job.state) && job.results.keep_s > 0 &&
				      job.results.bytes == 0;
	const bool is_replaced =
		attempt.number < job.attempt && !result_sources_may_include(&job, attempt);

	return job.spec.exec_options.files.download.len == 0 || saved_no_results || is_replaced;
}

/* --- Files that could not be packed --- */

static enum result_state check_unpacked(struct director *d, const struct job_entry *entry,
					const struct result_check *check)
{
	struct job job;
	const struct job_entry *step = job_index_find_step(&d->jobs, check->attempt);
	const struct attempt latest = job_entry_attempt(step);
	const bool is_current = attempt_equal(latest, check->attempt);

	if (!job_entry_is_committed(entry) || (is_current && job_state_is_assigned(step->state)))
		return check->state; /* its report is on the way */
	/* Once such a job has ended, its one entry has the highest number of any step. */
	const bool has_own_entry =
		latest.step == check->attempt.step && !(entry->ended && entry->has_steps);
	const bool runs_again =
		has_own_entry && (latest.number > check->attempt.number ||
				  step->state == JOB_QUEUED || step->state == JOB_SCHEDULED);

	if (runs_again || !file_is_needed(d, entry, FILE_UNPACKED))
		return RESULT_CACHE;
	if (txn_read_job(d, entry, &job) != OK)
		return check->state;
	return unpacked_files_include(&job.results.unpacked, check->attempt.step) ? check->state
										  : RESULT_CACHE;
}

/* --- Archives --- */

bool result_retention_record_return(struct director *d, struct job_entry *entry,
				    struct attempt attempt, struct id worker)
{
	struct job job;

	if (!entry->ended || !entry->has_checkpoint || txn_read_job(d, entry, &job) != OK)
		return false;
	if (!attempt_equal(attempt, job_attempt(&job)) || !id_equal(worker, job.worker) ||
	    !result_sources_omit_lost_attempt(&job))
		return false;
	if (may_stage(d, entry)) {
		job.checkpoint.results_attempt = job.attempt;
		(void)txn_stage_job(d, entry, &job);
	}
	return true;
}

static bool keeps_other_archive(const struct job *job, struct attempt attempt)
{
	struct result_source sources[STEPS_MAX];

	for (uint32_t i = result_sources_list(job, sources); i-- > 0;)
		if (!attempt_equal(sources[i].attempt, attempt) &&
		    result_sources_is_kept(job, &sources[i]))
			return true;
	return false;
}

/* An admin has released the archive, or a client that cannot confirm has downloaded it. That confirms the
 * job's results if no other archive remains. Returns false if it has to be tried again. */
static bool record_release(struct director *d, struct release release)
{
	const struct attempt attempt = release.attempt;
	struct job_entry *entry = job_index_find(&d->jobs, attempt.job);
	struct job job;

	if (!entry || !entry->ended || results_fate(d, entry) != RESULTS_UNCLAIMED)
		return true;
	if (!may_stage(d, entry))
		return false;
	if (txn_read_job(d, entry, &job) != OK ||
	    !result_sources_include(&job, attempt, release.worker))
		return true;
	if (!keeps_other_archive(&job, attempt)) {
		(void)result_retention_stage(d, entry, &job, RESULTS_CONFIRMED);
		return true;
	}
	struct step_result result = step_results_at(job.step_results, attempt.step);

	if (result.attempt != attempt.number || result.archive_is_cache ||
	    !schema_upgrade_reached(d, SCHEMA_TERMS))
		return true;
	result.archive_is_cache = true;
	job.step_results =
		step_results_set(job.step_results, attempt.step, &result, &d->scratch.step_results);
	(void)txn_stage_job(d, entry, &job);
	return true;
}

/* A worker names a released archive only once, and often with others of the same job. */
static void defer_release(struct director *d, struct release release)
{
	struct result_retention_state *state = d->result_retention;

	if (state->release_count == WAITING_RELEASES_MAX)
		return;
	GROW(state->releases, state->release_capacity, state->release_count + 1, 16);
	state->releases[state->release_count++] = release;
}

/* Returns the archive's next state. */
static enum result_state check_archive(struct director *d, const struct worker_entry *worker,
				       const struct result_check *check)
{
	struct job_entry *entry = job_index_find(&d->jobs, check->attempt.job);
	const bool was_sent = check->state == RESULT_SENT;
	struct job job;

	if (!entry)
		return RESULT_CACHE;
	if (check->is_unpacked && !checkpoints_is_held_for(d, entry, check->attempt))
		return check_unpacked(d, entry, check);
	if (!entry->ended)
		return is_needless_checkpoint(d, entry, check->attempt) ? RESULT_CACHE
									: check->state;
	const enum results_fate fate = results_fate(d, entry);

	if (fate == RESULTS_UNCLAIMED && check->state != RESULT_CACHE &&
	    result_retention_record_return(d, entry, check->attempt, worker->id))
		return check->state;
	/* Most checks are about a job's last attempt, and need not read its record. */
	if (fate == RESULTS_DELETED ||
	    (!was_sent && attempt_equal(check->attempt, job_entry_attempt(entry))))
		return wanted_state(d, entry, check->attempt, was_sent);
	if (was_sent && fate == RESULTS_UNCLAIMED && !may_stage(d, entry)) {
		defer_release(d, (struct release){check->attempt, worker->id});
		return check->state;
	}
	if (!job_entry_is_committed(entry) || txn_read_job(d, entry, &job) != OK)
		return check->state;
	if (!result_sources_include(&job, check->attempt, worker->id)) {
		/* A later attempt or step has replaced it. The worker may have been away when the
		 * job ended. */
		if (check->state != RESULT_CACHE)
			keep_replaced_archives(d, entry);
		return checkpoints_is_held_for(d, entry, check->attempt) ? check->state
									 : RESULT_CACHE;
	}
	if (fate != RESULTS_UNCLAIMED)
		return wanted_state(d, entry, check->attempt, was_sent);
	const bool confirms = was_sent && !keeps_other_archive(&job, check->attempt);

	if (was_sent)
		(void)record_release(d, (struct release){check->attempt, worker->id});
	const enum result_state next = wanted_state(d, entry, check->attempt, was_sent);

	/* Until the results are confirmed, only that state makes the worker ask again. */
	return next == RESULT_NEEDED && !confirms ? check->state : next;
}

/* The record of a job with one step accounts only for the last attempt's output. */
static enum result_state check_output(const struct director *d, const struct result_check *check)
{
	const struct job_entry *entry = job_index_find(&d->jobs, check->attempt.job);

	if (!entry)
		return RESULT_CACHE;
	if (!job_entry_is_committed(entry))
		return check->state;
	const bool is_replaced = !entry->has_steps && check->attempt.number < entry->attempt;

	return !is_replaced && file_is_needed(d, entry, FILE_MARKED_OUTPUT) ? check->state
									    : RESULT_CACHE;
}

static enum result_state check_file(struct director *d, const struct worker_entry *worker,
				    const struct result_check *check)
{
	if (check->is_directory)
		return job_directories_is_wanted(d, check->attempt) ? check->state : RESULT_NONE;
	return check->is_output ? check_output(d, check) : check_archive(d, worker, check);
}

static void send_states(struct director *d, const struct worker_entry *worker,
			struct result_checks *states)
{
	states->fence = d->fence;
	outbox_frame(d->outbox, &worker->peer, PURPOSE_RPC, FRAME_RESULT_STATES, 0,
		     ENCODE_BODY(d, result_checks_encode, states));
}

static void log_if_expired(struct director *d, const struct result_check *check,
			   enum result_state next)
{
	if (check->is_output || check->state != RESULT_NEEDED || next != RESULT_CACHE)
		return;
	const struct job_entry *entry = job_index_find(&d->jobs, check->attempt.job);

	if (entry && results_fate(d, entry) == RESULTS_UNCLAIMED &&
	    result_terms_have_expired(d, entry))
		outbox_log(d->outbox, LOG_LEVEL_WARN,
			   "result files expired without being fetched: job=%s",
			   id_text(entry->id).s);
}

static void note_receipt(struct director *d, const struct result_check *check)
{
	struct job_entry *entry = job_index_find(&d->jobs, check->attempt.job);

	if (!entry || !entry->ended || entry->results_were_received)
		return;
	entry->results_were_received = true;
	result_quota_job_changed(d, entry);
}

void result_retention_handle_checks(struct director *d, const struct event *event)
{
	struct worker_entry *worker = worker_table_find(&d->workers, event->frame.peer.id);
	struct result_checks checks, answer = {.is_answer = true};

	if (!worker || !worker_entry_is_accepted(worker) ||
	    result_checks_decode(event->frame.body, &checks) != OK)
		return;
	result_quota_set_room(d, worker, &checks.room);
	for (uint32_t i = 0; i < checks.count; i++) {
		const struct result_check *check = &checks.items[i];
		struct result_check next = {.attempt = check->attempt,
					    .state = check_file(d, worker, check),
					    .is_output = check->is_output,
					    .is_directory = check->is_directory};

		log_if_expired(d, check, next.state);
		if (next.state == RESULT_NEEDED && check->was_received)
			note_receipt(d, check);
		if (next.state != check->state)
			answer.items[answer.count++] = next;
	}
	if (checks.count > 0)
		send_states(d, worker, &answer);
}

static void notify_source(struct director *d, const struct job_entry *entry,
			  const struct result_source *source)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, source->worker);
	const enum result_state state = wanted_state(d, entry, source->attempt, false);

	if (!worker || !worker_entry_is_accepted(worker) || state == RESULT_NEEDED)
		return;
	send_states(d, worker,
		    &(struct result_checks){
			    .count = 1, .items = {{.attempt = source->attempt, .state = state}}});
}

static void release_checkpoints(struct director *d, const struct job_entry *entry)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	struct job job;

	if (!entry->has_checkpoint || txn_read_job(d, entry, &job) != OK)
		return;
	for (uint32_t i = attempt_history_list(job.history, attempts); i-- > 0;) {
		const struct worker_entry *worker =
			worker_table_find(&d->workers, attempts[i].worker);
		const struct result_check release = {
			.attempt = {.job = job.id, .number = attempts[i].number},
			.state = RESULT_CACHE};

		if (worker && worker_entry_is_accepted(worker) &&
		    is_needless_checkpoint(d, entry, release.attempt))
			send_states(d, worker,
				    &(struct result_checks){.count = 1, .items = {release}});
	}
}

static void notify_job(struct director *d, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (entry->had_checkpoint_holder)
		release_checkpoints(d, entry);
	if (!entry->ended || txn_read_job(d, entry, &job) != OK)
		return;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0;)
		notify_source(d, entry, &sources[i]);
}

static void notify_all_workers(struct director *d, enum check_scope scope)
{
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];

		if (worker_entry_is_accepted(worker))
			send_states(d, worker, &(struct result_checks){.check_again = scope});
	}
}

void result_retention_notify(struct director *d, struct id job)
{
	const struct job_entry *entry = job_index_find(&d->jobs, job);

	if (!entry)
		return;
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (array || entry->has_copy || entry->replicate)
		copy_records_sweep_soon(d);
	if (!array) {
		notify_job(d, entry);
	} else if (results_element_count(array) > NOTIFIED_ELEMENTS_MAX ||
		   array->last_output_us > 0) {
		notify_all_workers(d, entry->results_fate == RESULTS_DELETED ? CHECK_STORED
									     : CHECK_NEEDED);
	} else {
		for (uint32_t i = 0; i < RESULTS_ELEMENT_LISTS; i++)
			for (entry = job_list_first(results_element_list(array, i)); entry;
			     entry = job_list_next(entry))
				notify_job(d, entry);
	}
}

void result_retention_copy_applied(struct director *d, struct bytes record)
{
	struct result_copy copy;

	if (!d->serving || result_copy_decode(record, &copy) != OK || !copy.needed ||
	    !copy_state_is_stored(copy.state))
		return;
	const struct job_entry *entry = job_index_find(&d->jobs, copy.attempt.job);

	if (entry && results_fate(d, entry) == RESULTS_CONFIRMED)
		result_retention_notify(d, entry->id);
}

/* --- Dependents --- */

void result_retention_job_committed(struct director *d, const struct job_entry *entry)
{
	struct result_retention_state *state = d->result_retention;

	keep_replaced_archives(d, entry);
	if (entry->had_checkpoint_holder)
		notify_job(d, entry);
	if (!entry->has_inputs || !entry->ended || job_index_parent_array(&d->jobs, entry))
		return;
	GROW(state->dependents, state->capacity, state->count + 1, 16);
	state->dependents[state->count++] = entry->id;
}

/* A job also succeeds if its steps are skipped, perhaps because it could not unpack its inputs. */
static bool has_succeeded_by_itself(const struct job *job)
{
	for (uint32_t i = 0; i < job_spec_step_count(&job->spec); i++)
		if (step_results_at(job->step_results, i).state != STEP_SKIPPED)
			return job_succeeded(job);
	return false;
}

static bool has_received_inputs(const struct job *dependent)
{
	return has_succeeded_by_itself(dependent) &&
	       !job_inputs_are_pending(&dependent->spec.exec_options.files.inputs);
}

struct source_list {
	struct result_source *items;
	uint32_t count, capacity;
};

static void add_originals(const struct director *d, const struct job_entry *entry,
			  struct source_list *list)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!entry->ended || txn_read_job(d, entry, &job) != OK)
		return;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0;) {
		GROW(list->items, list->capacity, list->count + 1, 16);
		list->items[list->count++] = sources[i];
	}
}

static int compare_workers(const void *a, const void *b)
{
	const struct result_source *x = a, *y = b;

	return id_compare(&x->worker, &y->worker);
}

static void send_receipts(struct director *d, const struct source_list *list)
{
	for (uint32_t i = 0; i < list->count;) {
		const struct id id = list->items[i].worker;
		const struct worker_entry *worker = worker_table_find(&d->workers, id);
		struct result_checks states = {0};

		while (i < list->count && id_equal(list->items[i].worker, id) &&
		       states.count < RESULT_CHECKS_MAX)
			states.items[states.count++] = (struct result_check){
				.attempt = list->items[i++].attempt, .state = RESULT_SENT};
		if (worker && worker_entry_is_accepted(worker))
			send_states(d, worker, &states);
	}
}

/* A dependent receives whole archives, even if it takes only some files. Their workers cannot tell. */
static void notify_of_receipt(struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	struct source_list list = {0};

	if (!array)
		add_originals(d, entry, &list);
	for (entry = array ? job_list_first(&array->ended[ELEMENT_SUCCEEDED]) : NULL; entry;
	     entry = job_list_next(entry))
		add_originals(d, entry, &list);
	if (list.count > 0)
		qsort(list.items, list.count, sizeof(*list.items), compare_workers);
	send_receipts(d, &list);
	free(list.items);
}

/* Returns false if it has to be tried again. */
static bool release_input(struct director *d, const struct job *dependent,
			  const struct job_input *input)
{
	struct job_entry *entry = job_index_find(&d->jobs, job_input_id(input));
	struct job job;

	if (!entry || !entry->ended)
		return true;
	if (!file_need(d, entry, FILE_RESULTS).for_owner) {
		if (!file_need(d, entry, FILE_RESULTS).for_dependent)
			result_retention_notify(d, entry->id);
		return true;
	}
	if (!has_received_inputs(dependent))
		return true;
	const bool took_all_files = input->path.len == 0;

	if (took_all_files && !may_stage(d, entry))
		return false;
	if (took_all_files && txn_read_job(d, entry, &job) == OK &&
	    strcmp(OWNER_OF(d->map, &job).key, OWNER_OF(d->map, dependent).key) == 0)
		(void)result_retention_stage(d, entry, &job, RESULTS_CONFIRMED);
	else
		notify_of_receipt(d, entry);
	return true;
}

static bool release_inputs(struct director *d, struct id id)
{
	const struct job_entry *entry = job_index_find(&d->jobs, id);
	bool is_done = true;
	struct job dependent;

	if (!entry || txn_read_job(d, entry, &dependent) != OK)
		return true;
	struct bytes text = dependent.spec.exec_options.files.inputs.text;

	for (struct job_input input; job_inputs_next(&text, &input);)
		is_done = release_input(d, &dependent, &input) && is_done;
	return is_done;
}

/* Whatever has to wait does so for a commit, which causes another turn. */
void result_retention_turn(struct director *d)
{
	struct result_retention_state *state = d->result_retention;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < state->count; i++)
		if (!release_inputs(d, state->dependents[i]))
			state->dependents[kept++] = state->dependents[i];
	state->count = kept;
	kept = 0;
	for (uint32_t i = 0; i < state->release_count; i++)
		if (!record_release(d, state->releases[i]))
			state->releases[kept++] = state->releases[i];
	state->release_count = kept;
}

static void result_retention_fini(struct director *d)
{
	free(d->result_retention->dependents);
	free(d->result_retention->releases);
}

/* --- Queries --- */

bool result_retention_needs_record(const struct director *d, const struct job_entry *entry)
{
	return file_need(d, entry, FILE_RESULTS).for_owner ||
	       file_is_needed(d, entry, FILE_UNPACKED) ||
	       file_is_needed(d, entry, FILE_UNREAD_OUTPUT) || checkpoints_retain_job(d, entry);
}

bool result_retention_uses_quota(const struct director *d, const struct job_entry *entry)
{
	if (checkpoints_is_held(d, entry) || file_need(d, entry, FILE_UNPACKED).for_owner)
		return true;
	if (results_fate(d, entry) == RESULTS_ABSENT)
		return false;
	return file_need(d, entry, FILE_RESULTS).for_owner ||
	       wanted_state(d, entry, job_entry_attempt(entry), false) == RESULT_NEEDED;
}

const struct director_module result_retention_module = {
	.state = MODULE_STATE(result_retention),
	.close = result_retention_fini,
};
