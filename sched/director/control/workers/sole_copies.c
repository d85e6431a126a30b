/* Derives from the records of jobs and copies which results only one node has. */
#include "sched/director/control/workers/sole_copies.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/result_retention.h"
#include "sched/job/result_sources.h"
#include "sched/proto/held_results.h"
#include "sched/proto/result_moves.h"

struct search {
	const struct director *d;
	const struct worker_entry *node;
	bool with_originals;
	bool is_scheduler;
	bool is_auditing;
};

/* After a change among the schedulers, the records of copies are outdated until the audit ends. */
static bool is_auditing(const struct director *d)
{
	const struct result_copies_state *copies = &d->result_copies;

	for (uint32_t i = 0; i < copies->task_count; i++)
		if (copies->tasks[i].copy.needed &&
		    copy_state_is_stored(copies->tasks[i].copy.state))
			return true;
	return copies->audit.count > 0 ||
	       copies->audit_us <= max_u64(d->now_us, copies->next_sweep_us);
}

static bool has_staged_copy(const struct director *d, struct id job)
{
	const struct pending_batch *oldest = TAILQ_FIRST(&d->batches.list);

	return oldest &&
	       oldest->token <= d->result_copies.batch_tokens[id_hash(job) % COPY_TOKEN_SLOTS];
}

/* If the director has no room for a single copy, any other scheduler may be the one that has it. */
static bool may_have_single_copy(const struct search *search, const struct result_copy *copy)
{
	const struct director_config *config = &search->d->config;
	const bool is_on_director =
		!config->has_blob || config->has_blob(config->context, &copy->blob);

	return is_on_director == id_equal(search->node->id, config->self);
}

/* An unreachable copy is on a scheduler that is down. */
static enum move_state state_of_pinned(const struct search *search, const struct result_copy *copy)
{
	if (copy->state == COPY_UNREACHABLE)
		return worker_entry_is_live(search->node) ? MOVE_DONE : MOVE_NOT_BEGUN;
	if (search->is_auditing || has_staged_copy(search->d, copy->attempt.job))
		return MOVE_PENDING;
	if (copy->state == COPY_SINGLE && may_have_single_copy(search, copy))
		return MOVE_NO_SCHEDULER;
	return MOVE_DONE;
}

/* MOVE_DONE if the archive does not depend on the node. */
static enum move_state state_of_source(const struct search *search,
				       const struct result_source *source)
{
	struct result_copy copy = {.state = COPY_PENDING};

	(void)result_copy_find(search->d->map, source->attempt, &copy);
	if (source->was_lost || copy.state == COPY_LOST || copy.state == COPY_DAMAGED)
		return MOVE_DONE;
	if (search->with_originals && id_equal(source->worker, search->node->id) &&
	    !(copy.needed && copy_state_is_stored(copy.state)))
		return MOVE_NOT_BEGUN;
	if (search->is_scheduler && result_copy_is_pinned(&copy))
		return state_of_pinned(search, &copy);
	return MOVE_DONE;
}

static enum move_state state_of_job(const struct search *search, const struct job_entry *entry)
{
	struct result_source sources[STEPS_MAX];
	struct job job;

	if (!entry->ended || !results_are_promised(search->d, entry) ||
	    txn_read_job(search->d, entry, &job) != OK || job_is_array(&job))
		return MOVE_DONE;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0;) {
		const enum move_state state = state_of_source(search, &sources[i]);

		if (state != MOVE_DONE)
			return state;
	}
	return MOVE_DONE;
}

struct sole_copies sole_copies_find(const struct director *d, const struct worker_entry *node,
				    bool with_originals)
{
	const struct search search = {.d = d,
				      .node = node,
				      .with_originals = with_originals,
				      .is_scheduler = standbys_is_scheduler(d, node),
				      .is_auditing = is_auditing(d)};
	struct sole_copies found = {.jobs = BUFFER_INIT(UNFETCHED_MAX * sizeof(struct id)),
				    .states = BUFFER_INIT(UNFETCHED_MAX)};

	for (uint32_t i = 0; i < d->jobs.order.count && found.states.len < UNFETCHED_MAX; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;
		const uint8_t state = (uint8_t)(entry ? state_of_job(&search, entry) : MOVE_DONE);

		if (state == MOVE_DONE)
			continue;
		must_ok(buffer_append(&found.jobs, bytes_of(&entry->id, sizeof(entry->id))));
		must_ok(buffer_append(&found.states, bytes_of(&state, 1)));
	}
	return found;
}

void sole_copies_fini(struct sole_copies *found)
{
	buffer_fini(&found->jobs);
	buffer_fini(&found->states);
}
