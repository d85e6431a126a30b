/* Derives from the records of jobs and copies which results only one node has. */
#include "sched/director/control/results/sole_copies.h"

#include "core/base/minmax.h"
#include "sched/auth/owner.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoints.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_originals.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/txn.h"
#include "sched/job/records/result_sources.h"
#include "sched/proto/results/held_results.h"
#include "sched/proto/results/result_moves.h"

enum search_kind { SEARCH_REMOVAL, SEARCH_LEAVE, SEARCH_QUOTA };

struct search {
	const struct director *d;
	const struct worker_entry *node;
	const struct principal *owner; /* for SEARCH_QUOTA */
	enum search_kind kind;
	bool is_scheduler;
	bool awaits_audit;
};

/* The director's copy does not count once it is leaving. */
static bool is_on_director(const struct director *d, const struct result_copy *copy)
{
	return !d->config.has_blob || d->config.has_blob(d->config.context, &copy->blob);
}

/* An audit has found the holders that stay. The node knows whether it is among the others. */
static enum move_state state_for_leave(const struct search *search, const struct result_copy *copy)
{
	if (search->awaits_audit)
		return MOVE_PENDING;
	if (copy->state == COPY_REPLICATED)
		return MOVE_DONE;
	if (!id_equal(search->node->id, search->d->config.self) && is_on_director(search->d, copy))
		return MOVE_DONE;
	return MOVE_NO_SCHEDULER;
}

/* An unreachable copy is on a scheduler that is down. If the director has no room for a single copy,
 * any other scheduler may be the one that has it. */
static enum move_state state_for_removal(const struct search *search,
					 const struct result_copy *copy)
{
	const bool is_director = id_equal(search->node->id, search->d->config.self);

	if (copy->state == COPY_UNREACHABLE)
		return worker_entry_is_live(search->node) ? MOVE_DONE : MOVE_NOT_BEGUN;
	if (search->awaits_audit)
		return MOVE_PENDING;
	if (copy->state == COPY_SINGLE && is_on_director(search->d, copy) == is_director)
		return MOVE_NO_SCHEDULER;
	return MOVE_DONE;
}

static bool is_lost(const struct result_source *source, const struct result_copy *copy)
{
	return source->was_lost || copy->state == COPY_LOST || copy->state == COPY_DAMAGED;
}

static bool is_stored(const struct result_copy *copy)
{
	return copy->needed && copy_state_is_stored(copy->state);
}

/* MOVE_DONE if the archive does not depend on the node. */
static enum move_state state_of_source(const struct search *search, const struct job_entry *entry,
				       const struct result_source *source)
{
	const bool was_saved_here = id_equal(source->worker, search->node->id);
	struct result_copy copy = {.state = COPY_PENDING};

	(void)result_copy_find(search->d->map, source->attempt, &copy);
	/* A new copy may count on the node. The audit does not end before its record is committed. */
	if (search->kind == SEARCH_LEAVE && search->awaits_audit &&
	    result_copies_may_be_staged(search->d, entry->id))
		return MOVE_PENDING;
	if (is_lost(source, &copy))
		return MOVE_DONE;
	if (search->kind == SEARCH_QUOTA)
		return was_saved_here && !original_is_replaced(search->d, entry, source->attempt)
			       ? MOVE_NOT_BEGUN
			       : MOVE_DONE;
	if (search->kind == SEARCH_REMOVAL && was_saved_here && !is_stored(&copy))
		return MOVE_NOT_BEGUN;
	if (!search->is_scheduler || !result_copy_is_pinned(&copy))
		return MOVE_DONE;
	return search->kind == SEARCH_LEAVE ? state_for_leave(search, &copy)
					    : state_for_removal(search, &copy);
}

/* id_none unless the job's checkpoint is only on a worker. */
static struct id find_checkpoint(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	if (!checkpoints_await_room(d, entry) || txn_read_job(d, entry, &job) != OK)
		return id_none;
	return checkpoint_holder(&job);
}

static bool has_promised_results(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	if (entry->ended)
		return file_is_needed(d, entry, FILE_RESULTS) ||
		       file_is_needed(d, entry, FILE_UNPACKED);
	return entry->has_checkpoint && entry->attempt > 0 && txn_read_job(d, entry, &job) == OK &&
	       result_sources_await_attempt(&job);
}

static enum move_state state_of_job(const struct search *search, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (search->kind == SEARCH_REMOVAL &&
	    id_equal(find_checkpoint(search->d, entry), search->node->id))
		return MOVE_NO_QUOTA;
	if (!has_promised_results(search->d, entry) || txn_read_job(search->d, entry, &job) != OK ||
	    job_is_array(&job))
		return MOVE_DONE;
	if (search->kind == SEARCH_QUOTA &&
	    (!entry->ended || !owner_allows_job(search->d->map, &job, search->owner)))
		return MOVE_DONE;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0;) {
		const enum move_state state = state_of_source(search, entry, &sources[i]);

		if (state != MOVE_DONE)
			return state;
	}
	return MOVE_DONE;
}

static struct sole_copies run_search(const struct director *d, const struct worker_entry *node,
				     enum search_kind kind, const struct principal *owner)
{
	const struct search search = {.d = d,
				      .node = node,
				      .owner = owner,
				      .kind = kind,
				      .is_scheduler = standbys_is_scheduler(d, node),
				      .awaits_audit = result_copies_await_audit(d)};
	struct sole_copies found = {.jobs = BUFFER_INIT(PROMISED_MAX * sizeof(struct id)),
				    .states = BUFFER_INIT(PROMISED_MAX)};

	for (uint32_t i = 0; i < d->jobs.order.count && found.states.len < PROMISED_MAX; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;
		const uint8_t state = (uint8_t)(entry ? state_of_job(&search, entry) : MOVE_DONE);

		if (state == MOVE_DONE)
			continue;
		must_ok(buffer_append(&found.jobs, bytes_of(&entry->id, sizeof(entry->id))));
		must_ok(buffer_append(&found.states, bytes_of(&state, 1)));
	}
	return found;
}

struct sole_copies sole_copies_find(const struct director *d, const struct worker_entry *node)
{
	return run_search(d, node, SEARCH_REMOVAL, NULL);
}

struct sole_copies sole_copies_find_for_leave(const struct director *d,
					      const struct worker_entry *node)
{
	return run_search(d, node, SEARCH_LEAVE, NULL);
}

struct sole_copies sole_copies_find_of_owner(const struct director *d,
					     const struct worker_entry *node,
					     const struct principal *owner)
{
	return run_search(d, node, SEARCH_QUOTA, owner);
}

void sole_copies_fini(struct sole_copies *found)
{
	buffer_fini(&found->jobs);
	buffer_fini(&found->states);
}

/* --- All workers at once --- */

static void mark_worker(struct worker_entry *worker, uint32_t keep_s)
{
	if (worker && worker->sole_copy_keep_s < keep_s)
		worker->sole_copy_keep_s = keep_s;
}

/* Reads the job's record only if it must. Returns the number of sources. */
static uint32_t list_sources(const struct director *d, const struct job_entry *entry,
			     struct result_source out[STEPS_MAX])
{
	struct job job;

	if (!results_are_in_last_attempt(entry))
		return txn_read_job(d, entry, &job) == OK ? result_sources_list(&job, out) : 0;
	out[0] = (struct result_source){.attempt = job_entry_attempt(entry),
					.worker = entry->worker_id};
	return 1;
}

/* Returns `keep_s` if one of the job's copies is on a scheduler that is down, and otherwise 0. */
static uint32_t mark_sources(struct director *d, const struct job_entry *entry, uint32_t keep_s)
{
	struct result_source sources[STEPS_MAX];
	bool is_unreachable = false;

	for (uint32_t i = list_sources(d, entry, sources); i-- > 0;) {
		struct result_copy copy = {.state = COPY_PENDING};

		(void)result_copy_find(d->map, sources[i].attempt, &copy);
		if (is_lost(&sources[i], &copy) || is_stored(&copy))
			continue;
		mark_worker(worker_table_find(&d->workers, sources[i].worker), keep_s);
		is_unreachable = is_unreachable || result_copy_is_pinned(&copy);
	}
	return is_unreachable ? keep_s : 0;
}

void sole_copies_mark_workers(struct director *d)
{
	uint32_t schedulers_keep_s = 0;

	for (uint32_t i = 0; i < d->workers.count; i++)
		d->workers.entries[i]->sole_copy_keep_s = 0;
	for (uint32_t i = 0; i < d->jobs.order.count; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;

		if (!entry)
			continue;
		const uint32_t keep_s = entry->results_keep_s ? entry->results_keep_s
							      : (uint32_t)d->config.output_keep_s;

		if (entry->has_checkpoint_holder)
			mark_worker(worker_table_find(&d->workers, find_checkpoint(d, entry)),
				    keep_s);
		if (job_index_as_array(&d->jobs, entry) || !has_promised_results(d, entry))
			continue;
		schedulers_keep_s =
			(uint32_t)max_u64(schedulers_keep_s, mark_sources(d, entry, keep_s));
	}
	for (uint32_t i = 0; i < d->workers.count; i++)
		if (standbys_is_scheduler(d, d->workers.entries[i]))
			mark_worker(d->workers.entries[i], schedulers_keep_s);
}
