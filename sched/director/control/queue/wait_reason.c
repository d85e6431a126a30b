/* Explanations of why a job is not making progress. */
#include "sched/director/control/queue/wait_reason.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/limits/limit_checks.h"
#include "sched/director/control/queue/plan_request.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/model/role_monitor.h"
#include "sched/director/placement/gang_fit.h"
#include "sched/director/placement/isolation_fit.h"
#include "sched/director/placement/planner.h"
#include "sched/director/placement/window_fit.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/proto/end_reason.h"

#define FORECAST_KEEP_US UINT64_C(1000000)

/* The last placement explanation. Computing one scans all workers, and a listing needs the same
 * one for every job of a flow. */
struct wait_reason_cache {
	uint64_t flow_serial; /* 0 if empty */
	uint64_t computed_us;
	uint64_t workers_version, plan_serial;
	char reason[REASON_TEXT_MAX];
	const struct window *window; /* see placement_find_window() */

	struct forecast forecast;
	uint64_t forecast_version, forecast_made_us;
};

static void wait_reason_fini(struct director *d)
{
	forecast_fini(&d->wait_reason_cache->forecast);
}

void wait_reason_invalidate(struct director *d)
{
	d->wait_reason_cache->flow_serial = 0;
	d->wait_reason_cache->forecast_made_us = 0;
}

static const char *pinned_reason(const struct director *d, const struct job_entry *entry,
				 char out[REASON_TEXT_MAX])
{
	const struct worker_entry *worker = worker_table_find(&d->workers, entry->worker_id);
	const char *obstacle =
		worker ? worker_entry_reject_reason(&d->workers, worker) : "not known";
	char name[NAME_MAX_LEN + 1];
	enum fit fit = FIT_OK;

	if (worker && isolation_fit_fails(&d->workers, worker, entry->flow)) {
		snprintf(out, REASON_TEXT_MAX,
			 "the worker with its working directory cannot isolate it: %.134s",
			 isolation_fit_advice(&d->workers, worker, entry->flow).s);
		return out;
	}
	if (!obstacle) {
		const struct job_need need = fit_need_on(worker, &entry->flow->job_class->size);

		fit = fit_check(worker, &need, entry->flow);
	}
	if (fit != FIT_OK) {
		snprintf(out, REASON_TEXT_MAX,
			 "no room on %.40s, which has its working directory: %.70s",
			 worker_entry_name(worker, name),
			 fit_reason(worker, &entry->flow->job_class->size, fit).s);
		return out;
	}
	snprintf(out, REASON_TEXT_MAX, "worker %s, which has its working directory, is %s",
		 worker ? worker_entry_name(worker, name) : "",
		 obstacle ? obstacle : "available; the job starts next");
	return out;
}

/* NULL unless the job has had its turn, and waits only for preemptible jobs to exit. */
static const char *preempting_reason(const struct director *d, const struct job_entry *entry,
				     char out[REASON_TEXT_MAX])
{
	const struct postponed_starts *postponed = &d->jobs.fair_queue.postponed;
	char name[NAME_MAX_LEN + 1];

	if (entry->flow->postponed_count == 0)
		return NULL;
	for (uint32_t i = 0; i < postponed->count; i++) {
		const struct postponed_start *start = &postponed->items[i];

		if (start->flow != entry->flow || !id_equal(start->job, entry->id))
			continue;
		const struct worker_entry *worker =
			worker_table_find(&d->workers, start->workers[0]);

		if (!start->awaits_room || !worker)
			continue;
		snprintf(out, REASON_TEXT_MAX, "room is being made for it on %s",
			 worker_entry_name(worker, name));
		if (start->nodes > 1)
			text_append(out, REASON_TEXT_MAX, " and %u more", start->nodes - 1);
		return out;
	}
	return NULL;
}

/* The reason describes only the job's fewest nodes. */
static void append_layouts(const struct job_layouts *layouts, char reason[PLACEMENT_REASON_MAX])
{
	const size_t len = strlen(reason);

	if (layouts->processes > 0)
		snprintf(reason + len, PLACEMENT_REASON_MAX - len,
			 "; may spread over up to %u workers", layouts->max_nodes);
}

static const struct wait_reason_cache *explain_flow(const struct director *d,
						    const struct job_flow *flow)
{
	struct wait_reason_cache *cache = d->wait_reason_cache;

	if (cache->flow_serial == flow->serial && cache->computed_us == d->now_us &&
	    cache->plan_serial == d->jobs.fair_queue.plan_serial &&
	    cache->workers_version == d->workers.version)
		return cache;
	const struct placement_requirements requirements =
		placement_flow_requirements(&d->workers, flow);

	if (flow->job_class->size.nodes > 0)
		gang_pending_reason(&d->workers, &requirements, cache->reason);
	else
		placement_pending_reason(&d->workers, &requirements, cache->reason);
	append_layouts(&flow->job_class->size.layouts, cache->reason);
	cache->window =
		d->workers.windows ? placement_find_window(&d->workers, &requirements) : NULL;
	cache->flow_serial = flow->serial;
	cache->plan_serial = d->jobs.fair_queue.plan_serial;
	cache->computed_us = d->now_us;
	cache->workers_version = d->workers.version;
	return cache;
}

/* The maintenance window for which the job waits, whatever else is in its way, or NULL. */
static const struct window *find_holding_window(const struct director *d,
						const struct job_entry *entry)
{
	if (!d->workers.windows || !failover_may_assign(d))
		return NULL;
	if (!entry->pinned)
		return explain_flow(d, entry->flow)->window;
	const struct worker_entry *worker = worker_table_find(&d->workers, entry->worker_id);

	return worker ? window_find_obstacle(&d->workers, worker, entry->flow) : NULL;
}

/* WAIT_CAUSE_NONE unless the array's own rules keep it from starting an element. */
static enum wait_cause array_reason(const struct array_state *array, char out[REASON_TEXT_MAX])
{
	const uint32_t parallel_max = array_state_parallel_max(array);

	if (array_state_count_remaining(array) == 0)
		return WAIT_CAUSE_NONE;
	if (array->entry->awaits_reader) {
		snprintf(out, REASON_TEXT_MAX,
			 "waits for the command that follows the array to take its output; if that "
			 "is stopped or gone, `witan job fetch %.8s --results DIR` takes over",
			 id_text(array->job).s);
		return WAIT_CAUSE_OTHER;
	}
	if (array_state_count_startable(array) > 0) {
		if (parallel_max == 0 || array->active.count < parallel_max)
			return WAIT_CAUSE_NONE;
		snprintf(out, REASON_TEXT_MAX, REASON_ARRAY_FULL "%" PRIu32 " at a time",
			 parallel_max);
		return WAIT_CAUSE_ARRAY_FULL;
	}
	if (array_state_has_failed(array)) {
		snprintf(out, REASON_TEXT_MAX, "the array has reached its --max-failures");
		return WAIT_CAUSE_OTHER;
	}
	if (array->follows) {
		snprintf(out, REASON_TEXT_MAX, REASON_ARRAY_FOLLOWS);
		return WAIT_CAUSE_DEPENDENCY;
	}
	snprintf(out, REASON_TEXT_MAX,
		 "its remaining elements are stopped or pending: witan jobs --array %.8s",
		 id_text(array->job).s);
	return WAIT_CAUSE_OTHER;
}

/* For a job that is in the queue, while the director may assign jobs or is about to change. */
static enum wait_cause placement_reason(const struct director *d, const struct job_entry *entry,
					char out[REASON_TEXT_MAX])
{
	if (failover_may_assign(d) && preempting_reason(d, entry, out))
		return WAIT_CAUSE_OTHER;
	const struct window *window = find_holding_window(d, entry);

	if (window) {
		window_wait_reason(&d->workers, window, out);
		return WAIT_CAUSE_WINDOW;
	}
	const enum wait_cause limit = limit_checks_wait_reason(d, entry->flow, out);

	if (limit != WAIT_CAUSE_NONE)
		return limit;
	if (!failover_may_assign(d)) {
		snprintf(out, REASON_TEXT_MAX, "scheduling is paused while the director changes");
		return WAIT_CAUSE_OTHER;
	}
	if (entry->pinned) {
		pinned_reason(d, entry, out);
		return WAIT_CAUSE_OTHER;
	}
	if (result_quota_wait_reason(d, entry->flow, out))
		return WAIT_CAUSE_OTHER;
	memcpy(out, explain_flow(d, entry->flow)->reason, REASON_TEXT_MAX);
	if (!entry->is_always && job_flow_full_group(&d->workers, entry->flow))
		return WAIT_CAUSE_GROUP_LIMIT;
	return WAIT_CAUSE_OTHER;
}

enum wait_cause wait_reason_find(const struct director *d, const struct job_entry *entry,
				 char out[REASON_TEXT_MAX])
{
	if (elements_awaits_array(d, entry))
		entry = job_index_parent_array(&d->jobs, entry)->entry;
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	const enum wait_cause cause = array ? array_reason(array, out) : WAIT_CAUSE_NONE;

	if (cause != WAIT_CAUSE_NONE)
		return cause;
	entry = job_entry_queued_step(entry);
	if (!entry->flow) {
		snprintf(out, REASON_TEXT_MAX, "the job is ending");
		return WAIT_CAUSE_OTHER;
	}
	if (job_index_in_stopped_array(&d->jobs, entry)) {
		const struct job_entry *element = entry->parent ? entry->parent : entry;

		snprintf(out, REASON_TEXT_MAX, REASON_ARRAY_STOPPED "%.8s",
			 id_text(job_index_parent_array(&d->jobs, element)->job).s);
		return WAIT_CAUSE_ARRAY_STOPPED;
	}
	if (failover_has_split_brain(d)) {
		snprintf(out, REASON_TEXT_MAX, "%s", failover_check_writable(d));
		return WAIT_CAUSE_OTHER;
	}
	if (failover_hold(d)) {
		role_held_text(failover_hold(d), out);
		return WAIT_CAUSE_OTHER;
	}
	return placement_reason(d, entry, out);
}

const char *wait_reason_queued(const struct director *d, const struct job_entry *entry,
			       char out[REASON_TEXT_MAX])
{
	(void)wait_reason_find(d, entry, out);
	return out;
}

const char *wait_reason_pending(const struct director *d, const struct job *job,
				char out[REASON_TEXT_MAX])
{
	struct dependency_reader reader = dependencies_read(job->spec.dependencies);
	uint32_t count = 0, index;
	AUTO_JOB_VIEW view = {0};
	const struct job_entry *entry;
	struct job_dependency first, next;
	struct id id;

	out[0] = '\0';
	if (reader.left == 0)
		return inputs_wait_reason(d, job, out);
	if (end_reason_is_unmet_dependency(job->end_reason)) {
		snprintf(out, REASON_TEXT_MAX, "%s, so this job can never start", job->reason);
		return out;
	}
	first = dependencies_at(job->spec.dependencies, 0);
	while (dependencies_next(&reader, &next)) { /* a long list includes some that are met */
		if (id_parse(next.job, &id) != OK)
			continue;
		entry = job_index_find(&d->jobs, id);
		if ((entry ? !entry->ended : elements_find(d, id, &index) != NULL) && count++ == 0)
			first = next;
	}
	if (id_parse(first.job, &id) == OK && job_view_find(d, id, &view)) {
		job_view_present(d, &view);
		snprintf(out, REASON_TEXT_MAX, "waits for job %s (%s)", job_name_text(&view.job).s,
			 job_state_name(view.job.state));
	} else {
		snprintf(out, REASON_TEXT_MAX, "waits for job %.8s (gone)", first.job);
	}
	const size_t len = strlen(out);

	if (count > 1)
		snprintf(out + len, REASON_TEXT_MAX - len, " %s %u more",
			 first.is_alternative ? "or any of" : "and", count - 1);
	return out;
}

const char *wait_reason_unreachable(const struct director *d, const struct job_entry *entry,
				    char reason[REASON_TEXT_MAX])
{
	char name[NAME_MAX_LEN + 1];

	entry = job_entry_unreachable_step(entry);
	if (!entry)
		return NULL;
	if (!entry->worker) {
		snprintf(reason, REASON_TEXT_MAX,
			 "the job's worker is unreachable, so its state is unknown");
		return reason;
	}
	worker_entry_name(entry->worker, name);
	const uint64_t expiry_us = leases_attempt_expiry_us(d, entry);
	const char *problem = entry->worker->keeper_problem && worker_entry_is_live(entry->worker)
				      ? "cannot reach its keeper (see `witan workers`)"
				      : "is unreachable";

	if (job_entry_is_stale(entry))
		snprintf(reason, REASON_TEXT_MAX,
			 "worker %.64s was removed and came back with this job; run `witan node "
			 "restore` or `witan node discard`",
			 name);
	else if (worker_entry_is_too_old(entry->worker))
		snprintf(
			reason, REASON_TEXT_MAX,
			"worker %.64s runs a version that is refused, so its lease is not renewed; "
			"upgrade it at once to keep the job",
			name);
	else if (entry->on_lost == ON_LOST_HOLD || expiry_us <= d->now_us)
		snprintf(reason, REASON_TEXT_MAX,
			 "worker %.64s %s; the job's state is unknown until it returns", name,
			 problem);
	else
		snprintf(reason, REASON_TEXT_MAX,
			 "worker %.64s %s; the job will be marked lost in %" PRIu64 " s", name,
			 problem, (expiry_us - d->now_us) / 1000000 + 1);
	return reason;
}

enum forecast_result wait_reason_forecast(const struct director *d, const struct job_entry *entry,
					  uint64_t *start_us)
{
	struct wait_reason_cache *cache = d->wait_reason_cache;
	const uint64_t version = d->jobs.fair_queue.version + d->workers.version;
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	*start_us = 0;
	if (array && array->entry && entry->element_wait == ELEMENT_READY &&
	    id_equal(entry->id, job_array_element_id(array->job, array->next_index)))
		entry = array->entry; /* only the next element is planned */
	if (entry->state != JOB_QUEUED || !entry->flow || !failover_may_assign(d) ||
	    job_index_in_stopped_array(&d->jobs, entry))
		return FORECAST_NONE;
	const uint64_t reuse_us = cache->forecast.reuse_us;
	const uint64_t keep_us =
		cache->forecast_version == version ? max_u64(FORECAST_KEEP_US, reuse_us) : reuse_us;

	if (cache->forecast_made_us == 0 || d->now_us >= cache->forecast_made_us + keep_us) {
		struct plan_request request = plan_request_of(d);

		request.repeats_plan = planner_can_repeat(&d->planner, &d->jobs.fair_queue);
		forecast_make(&cache->forecast, &request);
		cache->forecast_version = version;
		cache->forecast_made_us = d->now_us;
	}
	const enum forecast_result result = forecast_find(&cache->forecast, entry, start_us);

	*start_us = (*start_us + 999999) / 1000000 * 1000000; /* it is shown in whole seconds */
	return result;
}

const struct director_module wait_reason_module = {
	.state = MODULE_STATE(wait_reason_cache),
	.close = wait_reason_fini,
	.load = wait_reason_invalidate,
};
