/* Counts the records of a job's copies by their state, and reports the worst. */
#include "sched/director/control/results/replication.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/result_sources.h"

struct copy_tally {
	uint32_t counts[COPY_STATE_COUNT];
	uint32_t total;
};

static void tally_job(const struct director *d, const struct job_entry *entry,
		      struct copy_tally *tally)
{
	struct result_source sources[STEPS_MAX];
	struct result_copy copy;
	struct job job;

	if (!entry->ended || !file_need(d, entry, FILE_RESULTS).is_pinned ||
	    txn_read_job(d, entry, &job) != OK)
		return;
	for (uint32_t i = result_sources_list(&job, sources); i-- > 0; tally->total++)
		tally->counts[result_copy_find(d->map, sources[i].attempt, &copy) && copy.needed
				      ? copy.state
				      : COPY_PENDING]++;
}

/* Successful elements that have left the history before their owner released their results. */
static uint32_t count_forgotten(const struct director *d, const struct job_entry *entry)
{
	struct job array;

	if (txn_read_job(d, entry, &array) != OK)
		return 0;
	const uint32_t pruned = array.progress.succeeded + array.progress.failed;

	return (uint32_t)min_u64(array.progress.succeeded,
				 pruned - min_u64(pruned, array.results.released_count));
}

static struct copy_tally tally_copies(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	const uint32_t forgotten = array ? count_forgotten(d, entry) : 0;
	struct copy_tally tally = {.counts[COPY_LOST] = forgotten, .total = forgotten};

	tally_job(d, entry, &tally);
	for (uint32_t i = 0; array && i < RESULTS_ELEMENT_LISTS; i++)
		for (entry = job_list_first(results_element_list(array, i)); entry;
		     entry = job_list_next(entry))
			tally_job(d, entry, &tally);
	return tally;
}

struct replication replication_describe(const struct director *d, const struct job_entry *entry)
{
	struct replication out = {.state = ""};

	if (!entry->replicate && !entry->has_moved_results && !entry->has_copy &&
	    !inputs_has_dependents(d, entry))
		return out;
	const struct copy_tally tally = tally_copies(d, entry);
	enum copy_state worst = COPY_STATE_COUNT - 1;

	while (worst > COPY_PENDING && tally.counts[worst] == 0)
		worst--;
	if (worst <= COPY_SINGLE && (!entry->ended || tally.counts[COPY_PENDING] > 0))
		worst = COPY_PENDING;
	if (entry->ended && tally.total == 0)
		return out;
	out.has_pending = tally.counts[COPY_PENDING] > 0;
	out.has_failed = worst > COPY_SINGLE;
	out.is_lost = entry->ended && tally.counts[COPY_LOST] == tally.total;
	out.state = worst == COPY_PENDING      ? "pending"
		    : worst == COPY_REPLICATED ? "replicated"
		    : worst == COPY_SINGLE     ? "copied"
					       : "failed";
	if (worst == COPY_PENDING && !entry->ended)
		snprintf(out.reason, sizeof(out.reason), "the job has not ended");
	else if (worst != COPY_REPLICATED && tally.total > 1)
		snprintf(out.reason, sizeof(out.reason), "%u of %u: %s", tally.counts[worst],
			 tally.total, copy_state_reason(worst));
	else
		snprintf(out.reason, sizeof(out.reason), "%s", copy_state_reason(worst));
	return out;
}
