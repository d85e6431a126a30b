/* Joins the records of jobs and copies with the schedulers' ledger. */
#include "sched/director/control/results/holders.h"

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/txn.h"
#include "sched/shared/api/sole_files.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/records/output_sources.h"
#include "sched/shared/proto/results/result_moves.h"

struct search {
	const struct director *d;
	const struct worker_entry *node;
	const struct principal *owner; /* NULL unless it is a search for that owner's quota */
	bool wants_inputs;
	struct id_map listed; /* the jobs in `found` */
	struct sole_files found;
};

static struct search begin_search(const struct director *d, const struct worker_entry *node)
{
	struct search search = {.d = d,
				.node = node,
				.found = {.jobs = BUFFER_INIT(HELD_RESULTS_MAX * sizeof(struct id)),
					  .states = BUFFER_INIT(HELD_RESULTS_MAX)}};

	id_map_init(&search.listed, HELD_RESULTS_MAX);
	return search;
}

static struct sole_files end_search(struct search *search)
{
	id_map_fini(&search->listed);
	return search->found;
}

static void add_job(struct search *search, struct id job, uint32_t state)
{
	const uint8_t byte = (uint8_t)state;

	if (state == MOVE_DONE || search->found.states.len == HELD_RESULTS_MAX)
		return;
	if (!id_is_none(job) && id_map_add(&search->listed, job, 0) == ERR_EXISTS)
		return;
	must_ok(buffer_append(&search->found.jobs, bytes_of(&job, sizeof(job))));
	must_ok(buffer_append(&search->found.states, bytes_of(&byte, 1)));
}

/* --- The worker's own files --- */

static bool is_lost(const struct result_source *source, const struct result_copy *copy)
{
	return source->was_lost || copy->state == COPY_LOST || copy->state == COPY_DAMAGED;
}

static bool is_stored(const struct result_copy *copy)
{
	return copy->needed && copy_state_is_stored(copy->state);
}

/* MOVE_DONE if the archive does not depend on the node's worker. */
static enum move_state state_of_source(const struct search *search, const struct job_entry *entry,
				       const struct result_source *source)
{
	struct result_copy copy = {.state = COPY_PENDING};

	(void)result_copy_find(search->d->map, source->attempt, &copy);
	if (!id_equal(source->worker, search->node->id) || is_lost(source, &copy))
		return MOVE_DONE;
	if (search->owner)
		return MOVE_NOT_BEGUN;
	if (is_stored(&copy))
		return MOVE_DONE;
	const bool awaits_pin =
		copy.is_spare && copy_state_is_stored(copy.state) &&
		file_need(search->d, entry, file_kind_of_copy(source->attempt)).is_spare &&
		!worker_entry_is_live(search->node);

	return awaits_pin ? MOVE_PENDING : MOVE_NOT_BEGUN;
}

/* id_none unless the job's checkpoint is only on a worker. */
static struct id find_checkpoint(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	if (!checkpoints_is_held(d, entry) || txn_read_job(d, entry, &job) != OK)
		return id_none;
	return checkpoints_lacks_copy(d, &job) ? checkpoint_holder(&job) : id_none;
}

static bool has_needed_results(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	if (entry->ended)
		return file_is_needed(d, entry, FILE_RESULTS) ||
		       file_is_needed(d, entry, FILE_UNPACKED);
	return entry->has_checkpoint && entry->attempt > 0 && txn_read_job(d, entry, &job) == OK &&
	       result_sources_await_attempt(&job);
}

/* Reads the job's record only if it has such output. Returns the number of sources. */
static uint32_t list_needed_output(const struct director *d, const struct job_entry *entry,
				   struct result_source out[STEPS_MAX])
{
	struct job job;

	if (!file_is_needed(d, entry, FILE_OUTPUT) || txn_read_job(d, entry, &job) != OK)
		return 0;
	return output_sources_list(&job, out);
}

static enum move_state state_of_sources(const struct search *search, const struct job_entry *entry,
					const struct result_source *sources, uint32_t count)
{
	for (uint32_t i = count; i-- > 0;) {
		const enum move_state state = state_of_source(search, entry, &sources[i]);

		if (state != MOVE_DONE)
			return state;
	}
	return MOVE_DONE;
}

static uint8_t state_of_output(const struct search *search, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	const uint32_t count = search->owner ? 0 : list_needed_output(search->d, entry, sources);
	const enum move_state state = state_of_sources(search, entry, sources, count);

	return (uint8_t)(state == MOVE_DONE || state == MOVE_PENDING ? state
								     : state | MOVE_OF_OUTPUT);
}

/* Leaves out the steps and tasks whose archives are empty or released. A dependent may want even those. */
static uint32_t list_kept_archives(const struct director *d, const struct job_entry *entry,
				   const struct job *job, struct result_source out[STEPS_MAX])
{
	const uint32_t count = result_sources_list(job, out);
	uint32_t kept = 0;

	if (file_need(d, entry, FILE_RESULTS).for_dependent)
		return count;
	for (uint32_t i = 0; i < count; i++)
		if (result_sources_is_kept(job, &out[i]))
			out[kept++] = out[i];
	return kept;
}

static enum move_state state_of_job(const struct search *search, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!search->owner && id_equal(find_checkpoint(search->d, entry), search->node->id))
		return MOVE_NO_QUOTA;
	if (!has_needed_results(search->d, entry) || txn_read_job(search->d, entry, &job) != OK ||
	    job_is_array(&job))
		return MOVE_DONE;
	if (search->owner &&
	    (!entry->ended || !owner_allows_job(search->d->map, &job, search->owner)))
		return MOVE_DONE;
	return state_of_sources(search, entry, sources,
				list_kept_archives(search->d, entry, &job, sources));
}

static void search_worker(struct search *search)
{
	const struct job_order *order = &search->d->jobs.order;

	for (uint32_t i = 0; i < order->count && search->found.states.len < HELD_RESULTS_MAX; i++) {
		const struct job_entry *entry = order->slots[i].entry;

		if (!entry)
			continue;
		add_job(search, entry->id, state_of_job(search, entry));
		add_job(search, entry->id, state_of_output(search, entry));
	}
}

/* --- The scheduler's files --- */

/* With `replicate`, a copy stays pinned although its owner has confirmed the results. */
static bool is_needed(const struct search *search, const struct file_user *user)
{
	if (user->kind != STATE_RESULT_COPY)
		return search->wants_inputs;
	const struct job_entry *entry = job_index_find(&search->d->jobs, user->job);

	return entry && (has_needed_results(search->d, entry) ||
			 file_is_needed(search->d, entry, FILE_OUTPUT));
}

static void add_sole_file(void *context, const struct file_user *user, bool is_pending)
{
	struct search *search = context;
	char *definitions = search->found.definitions;
	const enum move_state state =
		user->kind == STATE_RESULT_COPY ? MOVE_NO_SCHEDULER : MOVE_SOLE_INPUT;

	if (!is_needed(search, user))
		return;
	add_job(search, user->job, is_pending ? MOVE_PENDING : state);
	if (id_is_none(user->job))
		text_append(definitions, HELD_DEFINITIONS_TEXT_MAX, "%s%s %s",
			    definitions[0] != '\0' ? ", " : "",
			    user->kind == STATE_SERVICE ? "service" : "calendar entry", user->name);
}

static void search_scheduler(struct search *search, bool is_new_leave)
{
	const struct director_config *config = &search->d->config;
	const struct sole_file_search question = {.node = search->node->id,
						  .is_new_leave = is_new_leave,
						  .visit = add_sole_file,
						  .context = search};

	if (!config->find_sole_files || config->find_sole_files(config->context, &question))
		return;
	if (search->wants_inputs)
		add_job(search, id_none, MOVE_PENDING);
}

struct sole_files holders_find(const struct director *d, const struct worker_entry *node,
			       enum holders_question question)
{
	const bool is_leave = question == HOLDERS_LEAVE || question == HOLDERS_NEW_LEAVE;
	struct search search = begin_search(d, node);

	search.wants_inputs = question != HOLDERS_DRAIN;
	if (!is_leave)
		search_worker(&search);
	if (is_leave || standbys_is_scheduler(d, node))
		search_scheduler(&search, question == HOLDERS_NEW_LEAVE);
	return end_search(&search);
}

struct sole_files holders_find_of_owner(const struct director *d, const struct worker_entry *node,
					const struct principal *owner)
{
	struct search search = begin_search(d, node);

	search.owner = owner;
	search_worker(&search);
	return end_search(&search);
}

void sole_files_fini(struct sole_files *found)
{
	buffer_fini(&found->jobs);
	buffer_fini(&found->states);
}

bool holders_lack_input(const struct director *d, const struct job *job)
{
	const struct blob_id blobs[] = {row_files_stored_upload(&job->spec),
					job->spec.exec_options.files.input, job->checkpoint.blob};

	for (size_t i = 0; d->config.is_unavailable && i < sizeof(blobs) / sizeof(*blobs); i++)
		if (blobs[i].size > 0 && d->config.is_unavailable(d->config.context, &blobs[i]))
			return true;
	return false;
}

/* --- All workers at once --- */

static void mark_worker(struct director *d, struct id id)
{
	struct worker_entry *worker = worker_table_find(&d->workers, id);

	if (worker)
		worker->has_sole_files = true;
}

/* Reads the job's record only if it must. Returns the number of sources. */
static uint32_t list_sources(const struct director *d, const struct job_entry *entry,
			     struct result_source out[STEPS_MAX])
{
	struct job job;

	if (!results_are_in_last_attempt(entry))
		return txn_read_job(d, entry, &job) == OK ? list_kept_archives(d, entry, &job, out)
							  : 0;
	out[0] = (struct result_source){.attempt = job_entry_attempt(entry),
					.worker = entry->worker_id};
	return 1;
}

static void mark_sources(struct director *d, const struct result_source *sources, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		struct result_copy copy = {.state = COPY_PENDING};

		(void)result_copy_find(d->map, sources[i].attempt, &copy);
		if (!is_lost(&sources[i], &copy) && !is_stored(&copy))
			mark_worker(d, sources[i].worker);
	}
}

static bool has_sole_pinned_files(const struct director *d, const struct worker_entry *node)
{
	struct search search = begin_search(d, node);

	search.wants_inputs = true;
	search_scheduler(&search, false);
	struct sole_files found = end_search(&search);
	const bool has_any = found.states.len > 0;

	sole_files_fini(&found);
	return has_any;
}

void holders_mark_workers(struct director *d)
{
	struct result_source sources[STEPS_MAX];

	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *node = d->workers.entries[i];

		node->has_sole_files = standbys_is_scheduler(d, node) &&
				       !worker_entry_is_live(node) &&
				       has_sole_pinned_files(d, node);
	}
	for (uint32_t i = 0; i < d->jobs.order.count; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;

		if (!entry)
			continue;
		if (entry->has_checkpoint_holder)
			mark_worker(d, find_checkpoint(d, entry));
		if (!job_index_as_array(&d->jobs, entry) && has_needed_results(d, entry))
			mark_sources(d, sources, list_sources(d, entry, sources));
		mark_sources(d, sources, list_needed_output(d, entry, sources));
	}
}
