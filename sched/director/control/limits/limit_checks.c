/* Admission under an owner's limits, and the messages that name a limit. */
#include "sched/director/control/limits/limit_checks.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/arrays/elements.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/placement/always_limits.h"
#include "sched/director/placement/placement.h"
#include "sched/shared/job/arrays/row_files.h"

static const char *refuse(const struct director *d, const struct owner *owner,
			  const struct limit_excess *excess, const char *what,
			  char text[REASON_TEXT_MAX])
{
	snprintf(text, REASON_TEXT_MAX,
		 "the job asks for %.27s=%.16s, but %.40s has the limit %.27s=%.16s: see `witan "
		 "limit show`",
		 what, limit_text(excess->unit, excess->needed).s, owner_text(d->map, owner).s,
		 excess->name, limit_text(excess->unit, excess->limit).s);
	return text;
}

static struct limit_excess compare(const struct owner_table *table, const struct owner_entry *entry,
				   enum limit_kind kind, uint64_t needed)
{
	return (struct limit_excess){.name = limit_infos[kind].name,
				     .unit = limit_infos[kind].unit,
				     .limit = owner_limit(table, entry, kind),
				     .needed = needed};
}

static bool is_exceeded(const struct limit_excess *excess)
{
	return limit_is_number(excess->limit) && excess->needed > excess->limit;
}

static uint64_t longest_timeout_ms(const struct job_spec *spec)
{
	uint64_t longest_ms = spec->timeout_ms;

	for (uint32_t i = 0; i < job_spec_step_count(spec); i++)
		longest_ms = max_u64(longest_ms, job_spec_step(spec, i).timeout_ms);
	return longest_ms;
}

void limit_checks_fill_defaults(const struct director *d, struct owner owner, struct job_spec *spec)
{
	const struct owner_table *table = &d->jobs.fair_queue.owners;
	const struct owner_entry *entry = owner_table_get(table, owner.key);
	const uint64_t default_ms = min_u64(owner_limit(table, entry, LIMIT_MAX_TIMEOUT),
					    owner_limit(table, entry, LIMIT_DEFAULT_TIMEOUT));
	const uint64_t default_memory = owner_limit(table, entry, LIMIT_DEFAULT_MEMORY);

	if (spec->timeout_ms == 0 && limit_is_number(default_ms))
		spec->timeout_ms = default_ms;
	/* An exclusive job has its worker's memory to itself. */
	if (spec->exec_options.limits.memory == 0 && !spec->exclusive && !job_spec_is_exec(spec) &&
	    limit_is_number(default_memory))
		spec->exec_options.limits.memory = min_u64(
			default_memory, max_u64(owner_limit(table, entry, LIMIT_MEMORY), 1));
}

/* A job that runs alone is refused if every worker that could run it is over a limit. */
static const char *check_whole_worker(const struct director *d, const struct owner *owner,
				      const struct job_spec *spec, const struct job_size *size,
				      char text[REASON_TEXT_MAX])
{
	const struct owner_table *table = &d->jobs.fair_queue.owners;
	const struct owner_entry *entry = owner_table_get(table, owner->key);
	struct resource_set named;
	struct placement_requirements req = {.group = worker_group_find(&d->workers, spec->group),
					     .constraints = spec->constraints,
					     .need.size = job_size_per_node(size, &named)};

	if (!req.group)
		return NULL;
	req.need = placement_find_need(&d->workers, req);
	const struct worker_entry *worker =
		req.need.alone ? placement_find_within_limits(&d->workers, req, table, entry)
			       : NULL;

	if (!worker || announce_awaits_any_worker(d))
		return NULL;
	const struct job_size whole = job_size_of_worker(size, &worker->capacity);
	const struct limit_excess excess = owner_find_excess(table, entry, NULL, &whole);
	char what[48];

	if (excess.bound == BOUND_NONE)
		return NULL;
	snprintf(what, sizeof(what), "%s with %s",
		 size->nodes > 1 ? "whole workers" : "a whole worker", excess.name);
	return refuse(d, owner, &excess, what, text);
}

static const char *check_spec(const struct director *d, struct owner owner, struct job_spec *spec,
			      bool allows_any_timeout, char text[REASON_TEXT_MAX])
{
	const struct owner_table *table = &d->jobs.fair_queue.owners;
	const struct owner_entry *entry = owner_table_get(table, owner.key);
	struct resource_set named;

	if (!owner_has_limits(table, entry))
		return NULL;
	struct limit_excess excess = compare(table, entry, LIMIT_PRIORITY, spec->priority);
	if (is_exceeded(&excess))
		return refuse(d, &owner, &excess, excess.name, text);

	excess = compare(table, entry, LIMIT_MAX_TIMEOUT, longest_timeout_ms(spec));
	if (!allows_any_timeout && is_exceeded(&excess))
		return refuse(d, &owner, &excess, "timeout", text);
	limit_checks_fill_defaults(d, owner, spec);

	const struct job_size size = job_size_of_whole(spec, &named);
	if (spec->always && job_size_any(&size) &&
	    limit_is_number(owner_limit(table, entry, LIMIT_PRIORITY))) {
		snprintf(text, REASON_TEXT_MAX,
			 "with `always` and reserved resources it would go before all priorities, "
			 "but %.40s has a limit on priority: see `witan limit show`",
			 owner_text(d->map, &owner).s);
		return text;
	}
	excess = owner_find_excess(table, entry, NULL, &size);
	if (excess.bound != BOUND_NONE)
		return refuse(d, &owner, &excess, excess.name, text);
	return check_whole_worker(d, &owner, spec, &size, text);
}

const char *limit_checks_spec(const struct director *d, struct owner owner, struct job_spec *spec,
			      char text[REASON_TEXT_MAX])
{
	return check_spec(d, owner, spec, false, text);
}

static const char *check_queued(const struct director *d, struct owner owner,
				char text[REASON_TEXT_MAX])
{
	const struct owner_table *table = &d->jobs.fair_queue.owners;
	const struct owner_entry *entry = owner_table_get(table, owner.key);
	const uint64_t limit = owner_limit(table, entry, LIMIT_QUEUED);

	if (entry->queued < limit)
		return NULL;
	snprintf(text, REASON_TEXT_MAX,
		 "%.40s is at the limit queued=%" PRIu64 ", with %" PRIu32
		 " waiting: see `witan limit show`",
		 owner_text(d->map, &owner).s, limit, entry->queued);
	return text;
}

const char *limit_checks_admit(const struct director *d, struct owner owner, struct job_spec *spec,
			       char text[REASON_TEXT_MAX])
{
	return limit_checks_spec(d, owner, spec, text) ? text : check_queued(d, owner, text);
}

const char *limit_checks_change(const struct director *d, const struct job *job,
				const struct job_spec *changed, const struct principal *caller,
				char text[REASON_TEXT_MAX])
{
	const struct owner owner = OWNER_OF(d->map, job);
	const struct owner_table *table = &d->jobs.fair_queue.owners;
	const struct owner_entry *entry = owner_table_get(table, owner.key);
	struct limit_excess excess = compare(table, entry, LIMIT_PRIORITY, changed->priority);

	if (changed->priority > job->spec.priority && is_exceeded(&excess))
		return refuse(d, &owner, &excess, excess.name, text);
	excess = compare(table, entry, LIMIT_MAX_TIMEOUT, changed->timeout_ms);
	if (changed->timeout_ms > job->spec.timeout_ms && is_exceeded(&excess) &&
	    authorize_job_extension(caller) != NULL)
		return refuse(d, &owner, &excess, "timeout", text);
	return NULL;
}

/* A retry of an array keeps the priorities and timeouts that its failed elements were given. */
static const char *check_failed_elements(const struct director *d, const struct job_entry *entry,
					 const struct job *array, const struct principal *caller,
					 char text[RPC_ERROR_MAX])
{
	const struct array_state *elements = job_index_as_array(&d->jobs, entry);
	const struct job_entry *failed;
	char reason[REASON_TEXT_MAX];
	struct job element;

	TAILQ_FOREACH (failed, &elements->ended[ELEMENT_FAILED].entries, link) {
		if (failed->state == JOB_CANCELLED || txn_read_job(d, failed, &element) != OK)
			continue;
		elements_inherit_settings(&element, array);
		if (limit_checks_change(d, array, &element.spec, caller, reason)) {
			snprintf(text, RPC_ERROR_MAX, "element %" PRIu32 ": %s",
				 element.array_index, reason);
			return text;
		}
	}
	return NULL;
}

uint8_t limit_checks_retry(const struct director *d, const struct job_entry *entry, struct job *job,
			   const struct principal *caller, char text[RPC_ERROR_MAX])
{
	const struct owner owner = OWNER_OF(d->map, job);

	if (check_spec(d, owner, &job->spec, authorize_job_extension(caller) == NULL, text))
		return EXIT_DENIED;
	if (job_is_array(job) && check_failed_elements(d, entry, job, caller, text))
		return EXIT_DENIED;
	if (entry->ended && !job_is_element(job) && check_queued(d, owner, text))
		return EXIT_DENIED;
	const uint64_t limit = owner_limits_stored_files(d->map, &owner);
	struct job_files files = job->spec.exec_options.files;

	if (limit == UINT64_MAX || !d->config.admit_files)
		return EXIT_OK;
	files.upload = row_files_stored_upload(&job->spec);
	files.checkpoint.blob = checkpoint_pinned_blob(&job->checkpoint);
	return d->config.admit_files(d->config.context, job->uid, limit, &files, text);
}

/* NULL unless the last plan kept room within a group's limit, which the job would have otherwise. */
static const char *group_wait_reason(const struct director *d, const struct job_flow *flow,
				     char text[REASON_TEXT_MAX])
{
	const enum limit_scope scope = flow->limit_wait.scope;
	const struct id holder = job_flow_limit_holder(&d->jobs.fair_queue, flow, scope);
	const struct worker_group *group =
		scope == SCOPE_GROUP ? flow->job_class->group : d->workers.groups[0];

	if (id_is_none(holder) || job_flow_full_group(&d->workers, flow))
		return NULL;
	snprintf(text, REASON_TEXT_MAX,
		 "group %s allows %u active jobs or tasks, and has %u; keeping room for job %.8s",
		 group->name, group->record.max_active, group->active_jobs, id_text(holder).s);
	return text;
}

static enum wait_cause wait_cause_of(enum owner_bound bound)
{
	if (bound == BOUND_CPU)
		return WAIT_CAUSE_OWNER_CPU;
	if (bound == BOUND_MEMORY)
		return WAIT_CAUSE_OWNER_MEMORY;
	return bound >= BOUND_NAMED ? WAIT_CAUSE_OWNER_RESOURCE : WAIT_CAUSE_OWNER_JOBS;
}

static enum wait_cause always_wait_reason(const struct director *d, const struct job_flow *flow,
					  char text[REASON_TEXT_MAX])
{
	const struct always_excess exceeded = always_limits_check_start(
		&d->jobs, flow, always_limits_find_placed(&d->jobs, flow));
	const struct limit_excess excess = exceeded.owner;
	const struct worker_group *group = exceeded.group;
	struct owner owner;

	if (excess.bound != BOUND_NONE &&
	    owner_parse(d->map, flow->submitter->owner->key, &owner)) {
		snprintf(text, REASON_TEXT_MAX,
			 "%.40s is at the limit %.27s=%.16s, with %.16s taken by jobs with "
			 "`always`; the job needs %.16s",
			 owner_text(d->map, &owner).s, excess.name,
			 limit_text(excess.unit, excess.limit).s,
			 limit_text(excess.unit, excess.used).s,
			 limit_text(excess.unit, excess.needed).s);
		return wait_cause_of(excess.bound);
	}
	if (!group)
		return WAIT_CAUSE_NONE;
	snprintf(text, REASON_TEXT_MAX,
		 "group %s is at its limit of active jobs: %" PRIu32 ", all with `always`",
		 group->name, group->record.max_active);
	return WAIT_CAUSE_GROUP_LIMIT;
}

static enum wait_cause kept_place_reason(const struct director *d, const struct job_flow *flow,
					 char text[REASON_TEXT_MAX])
{
	const struct job_entry *keeper;

	if (!job_flow_has_limits(&d->workers, flow))
		return WAIT_CAUSE_NONE;
	const struct always_excess excess = always_limits_check_other(&d->jobs, flow, &keeper);

	if (always_excess_is_none(&excess) || job_flow_full_group(&d->workers, flow))
		return WAIT_CAUSE_NONE;
	snprintf(text, REASON_TEXT_MAX,
		 "the limit of %s%s keeps a place for job %.8s, which has `always`",
		 excess.group ? "group " : "its owner", excess.group ? excess.group->name : "",
		 id_text(keeper->id).s);
	return excess.group ? WAIT_CAUSE_GROUP_LIMIT : wait_cause_of(excess.owner.bound);
}

enum wait_cause limit_checks_wait_reason(const struct director *d, const struct job_flow *flow,
					 char text[REASON_TEXT_MAX])
{
	const struct fair_queue *queue = &d->jobs.fair_queue;
	const struct owner_entry *entry = flow->submitter->owner;
	struct limit_excess excess =
		owner_find_excess(&queue->owners, entry, NULL, &flow->job_class->size);
	const bool is_too_large = excess.bound != BOUND_NONE;
	const struct id holder = job_flow_limit_holder(queue, flow, SCOPE_OWNER);
	struct owner owner;

	if (!is_too_large && flow->job_class->size.is_always)
		return always_wait_reason(d, flow, text);
	if (!is_too_large)
		excess = job_flow_find_excess(flow);
	if (excess.bound == BOUND_NONE && id_is_none(holder))
		return group_wait_reason(d, flow, text) ? WAIT_CAUSE_GROUP_LIMIT
							: kept_place_reason(d, flow, text);
	const bool is_held = excess.bound == BOUND_NONE;

	if (is_held)
		excess = owner_describe_bound(&queue->owners, entry, flow->limit_wait.bound);
	if (!owner_parse(d->map, entry->key, &owner))
		return WAIT_CAUSE_NONE;
	const struct owner_text name = owner_text(d->map, &owner);
	const struct text_short limit = limit_text(excess.unit, excess.limit),
				used = limit_text(excess.unit, excess.used),
				needed = limit_text(excess.unit, excess.needed);

	if (is_too_large)
		snprintf(
			text, REASON_TEXT_MAX,
			"%.40s has the limit %.27s=%.16s, and the job needs %.16s; it cannot start "
			"until an admin raises the limit",
			name.s, excess.name, limit.s, needed.s);
	else if (is_held)
		snprintf(text, REASON_TEXT_MAX,
			 "%.40s has the limit %.27s=%.16s, with %.16s in use; keeping room for job "
			 "%.8s",
			 name.s, excess.name, limit.s, used.s, id_text(holder).s);
	else if (excess.bound == BOUND_RUNNING && excess.needed == 1)
		snprintf(text, REASON_TEXT_MAX, "%.40s is at the limit running=%s, with %s running",
			 name.s, limit.s, used.s);
	else
		snprintf(
			text, REASON_TEXT_MAX,
			"%.40s is at the limit %.27s=%.16s, with %.16s in use; the job needs %.16s",
			name.s, excess.name, limit.s, used.s, needed.s);
	return wait_cause_of(excess.bound);
}
