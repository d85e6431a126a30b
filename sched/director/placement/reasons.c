/* Explains why a worker cannot take a job, and why a job waits. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/model/constraint.h"
#include "sched/director/placement/avoidance.h"
#include "sched/director/placement/isolation_fit.h"
#include "sched/director/placement/placement.h"
#include "sched/director/placement/result_room.h"
#include "sched/director/placement/window_fit.h"
#include "sched/shared/state/schema_version.h"

struct reason_buffer {
	char *out; /* PLACEMENT_REASON_MAX bytes; longer text is truncated */
	size_t len;
};

__attribute__((format(printf, 2, 3))) static void append(struct reason_buffer *text,
							 const char *format, ...)
{
	va_list args;
	int len;

	if (text->len >= PLACEMENT_REASON_MAX - 1)
		return;
	va_start(args, format);
	len = vsnprintf(text->out + text->len, PLACEMENT_REASON_MAX - text->len, format, args);
	va_end(args);
	must(len >= 0);
	text->len += (size_t)len;
	if (text->len >= PLACEMENT_REASON_MAX)
		text_sanitize(text->out, false); /* it may have been cut within a character */
}

static bool is_computed(const struct selector *constraint)
{
	return bytes_equal(constraint->name, BYTES(SELECTOR_ANY)) ||
	       bytes_equal(constraint->name, BYTES(SELECTOR_GPU_TYPE));
}

static void append_constraint(struct reason_buffer *text, const struct selector *constraint)
{
	const char *relation = constraint->negated ? "!=" : "=";

	append(text, "%s%.*s%s%.*s", constraint->certified && constraint->negated ? "not-" : "",
	       BYTES_ARG(constraint->name), constraint->certified ? ":" : relation,
	       BYTES_ARG(constraint->value));
}

/* The size that the user gave, even for a job that is larger than every worker. */
static const struct job_size *requested_size(const struct placement_requirements *req)
{
	return req->flow ? &req->flow->job_class->node_size : &req->need.size;
}

/* NULL if the worker only fails to enforce a limit. */
static const char *missing_feature(const struct worker_entry *worker,
				   const struct placement_requirements *req)
{
	const uint32_t missing = exec_capabilities_missing(req->required_capabilities,
							   worker->capabilities | RESULT_ROOM_BITS);

	if (missing == 0) /* see isolation_fit_lacks_image_tools() */
		return LACKS_ISOLATED_IMAGE;
	if (missing & EXEC_CAP_FILES)
		return "lacks witan-files";
	if (missing & EXEC_CAPS_IMAGE)
		return missing & EXEC_CAP_IMAGE_TOOLS ? LACKS_IMAGE_TOOLS : LACKS_IMAGE_KERNEL;
	if (missing & EXEC_NO_IMAGE_WITH_FILES)
		return LACKS_IMAGE_WITH_FILES;
	if (missing & EXEC_CAP_SUPERVISION)
		return "lacks witan-image";
	/* UPGRADE_FROM(0.6.0): only its workers are below this level. */
	if ((missing & (EXEC_CAP_INPUT | EXEC_CAP_OWN_LEASE | EXEC_CAP_HERE)) &&
	    worker->schema_version < SCHEMA_STANDARD_INPUT)
		return "runs a witan version that is too old for this cluster: upgrade it";
	if (missing & EXEC_CAP_INPUT)
		return LACKS_INPUT;
	if (missing & EXEC_CAP_HERE)
		return LACKS_HERE;
	return missing & EXEC_CAP_OWN_LEASE ? LACKS_OWN_LEASE : NULL;
}

static struct fit_text no_room_reason(const struct worker_entry *worker,
				      const struct placement_requirements *req)
{
	const struct id keeper = placement_find_keeper(req, worker);

	if (!id_is_none(keeper))
		return fit_held_reason(keeper);
	return fit_reason(worker, requested_size(req), fit_check(worker, &req->need, req->flow));
}

const char *placement_warning(const struct placement_requirements *req,
			      char out[PLACEMENT_REASON_MAX])
{
	const struct job_size *asked = requested_size(req), *largest = &req->need.size;
	struct reason_buffer text = {.out = out};

	out[0] = '\0';
	if (asked->memory <= largest->memory && asked->cpu_percent <= largest->cpu_percent)
		return out;
	if (asked->memory > largest->memory)
		append(&text,
		       "the job asks for %s of memory, but the largest eligible worker has %s",
		       resources_memory_text((uint64_t)asked->memory).s,
		       resources_memory_text((uint64_t)largest->memory).s);
	else
		append(&text, "the job asks for %s CPU, but the largest eligible worker has %s",
		       resources_cpu_text((uint64_t)asked->cpu_percent).s,
		       resources_cpu_text((uint64_t)largest->cpu_percent).s);
	append(&text, "; it runs there alone");
	return out;
}

static const char *out_of_service_name(const struct worker_table *table,
				       const struct worker_entry *worker)
{
	const enum worker_status status = worker_entry_status(table, worker);

	return status == WORKER_STATUS_CONNECTED ? "disabled" : worker_status_name(status);
}

/* NULL if the worker takes the job once it has room. A job with `always` needs no slot. */
static const char *unavailable_reason(const struct worker_table *table,
				      const struct worker_entry *worker,
				      const struct placement_requirements *req)
{
	if (!req->need.size.is_always || worker->slots == 0 ||
	    !worker_entry_is_schedulable(table, worker))
		return worker_entry_reject_reason(table, worker);
	return worker->always_count >= WORKER_ALWAYS_JOBS_MAX ? "at the limit of jobs with `always`"
							      : NULL;
}

const char *placement_reject_reason(const struct worker_table *table,
				    const struct worker_entry *worker,
				    const struct placement_requirements *req,
				    char out[PLACEMENT_REASON_MAX])
{
	struct reason_buffer text = {.out = out};
	struct bytes value;
	struct selector constraint;

	out[0] = '\0';
	switch (placement_check(table, worker, req)) {
	case PLACEMENT_OK:
		break;
	case PLACEMENT_NOT_IN_GROUP:
		append(&text, "not in group %s", req->group->name);
		break;
	case PLACEMENT_CONSTRAINT_FAILED:
		if (!constraint_find_unmet(worker, req->constraints, &constraint))
			break;
		if (!worker->has_node_info)
			append(&text, "its labels are not known yet");
		else if (is_computed(&constraint))
			append(&text, "is ruled out by %.*s", BYTES_ARG(constraint.name));
		else if (constraint_attribute(worker, &constraint, &value))
			append(&text, "%.*s is %.*s", BYTES_ARG(constraint.name), BYTES_ARG(value));
		else
			append(&text, "has no %.*s", BYTES_ARG(constraint.name));
		break;
	case PLACEMENT_MISSING_CAPABILITY:
		append(&text, "%s",
		       missing_feature(worker, req) ? missing_feature(worker, req)
						    : "cannot enforce the job's limits");
		break;
	case PLACEMENT_CANNOT_ISOLATE:
		append(&text, "%s", worker->own_jobs_only->cause);
		break;
	case PLACEMENT_NOT_SCHEDULER:
		append(&text, SCHEDULERS_ONLY_REASON);
		break;
	case PLACEMENT_GPU_ONLY:
		append(&text, GPU_ONLY_REASON);
		break;
	case PLACEMENT_TOO_SMALL:
		append(&text, "%s", fit_too_small_reason(worker, requested_size(req)).s);
		break;
	case PLACEMENT_OVER_LIMIT:
		append(&text, "%s", fit_reason(worker, requested_size(req), FIT_LIMIT).s);
		break;
	case PLACEMENT_AVOIDED:
		append(&text, "%s", placement_avoidance_reason(req, worker));
		break;
	case PLACEMENT_NO_RESULT_ROOM:
		append(&text, "%s",
		       result_shortage_text(result_room_check(table, worker, req->flow)));
		break;
	case PLACEMENT_IN_WINDOW:
		return window_wait_reason(table, window_find_obstacle(table, worker, req->flow),
					  out);
	case PLACEMENT_NO_ROOM:
		append(&text, "%s", no_room_reason(worker, req).s);
		break;
	case PLACEMENT_WORKER_UNAVAILABLE:
		if (worker_entry_reject_detail(worker))
			append(&text, "%s: %s", out_of_service_name(table, worker),
			       worker_entry_reject_detail(worker));
		else
			append(&text, "%s", unavailable_reason(table, worker, req));
		break;
	}
	return out;
}

/* How many workers pass each filter, and why the capable ones are unavailable. */
struct worker_counts {
	uint32_t avoided, failed_prologs; /* the first includes the second */
	uint32_t in_group;
	uint32_t matching;  /* of those, meeting the constraints */
	uint32_t capable;   /* of those, able to run the job when idle */
	uint32_t incapable; /* lacking a capability */
	uint32_t not_isolating;
	/* The last worker that was rejected for each reason, or NULL. */
	const struct worker_entry *example[PLACEMENT_WORKER_UNAVAILABLE];
	const struct worker_entry *explained; /* one that is out of service for a known reason */
	const struct window *window;          /* one that keeps the job from a capable worker */
	uint32_t free, full;
	uint32_t used, slots;
	const char *reasons[8];
	uint32_t reason_workers[8];
	uint32_t reason_count;
};

static void count_capable_worker(const struct worker_table *table,
				 const struct worker_entry *worker,
				 const struct placement_requirements *req,
				 struct worker_counts *counts)
{
	const struct window *window = window_find_obstacle(table, worker, req->flow);
	const char *reason =
		window ? "kept for maintenance" : unavailable_reason(table, worker, req);
	uint32_t i = 0;

	if (window)
		counts->window = window;
	if (!reason && fit_check(worker, &req->need, req->flow) != FIT_OK) {
		reason = "without room";
		if (!counts->example[PLACEMENT_NO_ROOM] ||
		    fit_check(worker, &req->need, req->flow) >= FIT_HELD)
			counts->example[PLACEMENT_NO_ROOM] = worker;
	}
	if (worker_entry_reject_detail(worker))
		counts->explained = worker;
	counts->capable++;
	counts->used += worker->used_slots - worker->preassigned;
	counts->slots += worker->slots;
	counts->free += reason == NULL;
	counts->full += !window && !req->need.size.is_always && worker_entry_is_full(table, worker);
	while (reason && i < counts->reason_count && strcmp(counts->reasons[i], reason) != 0)
		i++;
	if (!reason || i == sizeof(counts->reasons) / sizeof(*counts->reasons))
		return;
	counts->reasons[i] = reason;
	counts->reason_workers[i]++;
	counts->reason_count += i == counts->reason_count;
}

static struct worker_counts count_workers(const struct worker_table *table,
					  const struct placement_requirements *req)
{
	struct worker_counts counts = {0};

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (!worker_entry_is_listed(worker))
			continue;
		counts.in_group++;
		const enum placement_reject reject = placement_check_attributes(table, worker, req);
		counts.example[reject] = worker;
		counts.matching += reject != PLACEMENT_CONSTRAINT_FAILED;
		counts.incapable += reject == PLACEMENT_MISSING_CAPABILITY;
		counts.not_isolating += reject == PLACEMENT_CANNOT_ISOLATE;
		counts.avoided += reject == PLACEMENT_AVOIDED;
		counts.failed_prologs +=
			reject == PLACEMENT_AVOIDED && avoidance_prolog_fails(req->flow, worker);
		if (reject == PLACEMENT_OK)
			count_capable_worker(table, worker, req, &counts);
	}
	return counts;
}

/* List the distinct values that the members have for an attribute, to help spot a typo. */
static void append_seen_values(const struct placement_requirements *req,
			       const struct selector *constraint, struct reason_buffer *text)
{
	struct bytes seen[8], value;
	uint32_t count = 0;

	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;
		bool skip = !worker_entry_is_listed(worker) ||
			    !constraint_attribute(worker, constraint, &value);

		for (uint32_t k = 0; k < count && !skip; k++)
			skip = bytes_equal(seen[k], value);
		if (skip)
			continue;
		if (count == sizeof(seen) / sizeof(*seen)) {
			append(text, ", …");
			return;
		}
		seen[count] = value;
		append(text, "%s%.*s", count ? ", " : "; seen: ", BYTES_ARG(value));
		count++;
	}
	if (count == 0 && constraint->certified)
		append(text, "; see `witan invite --certify-label`");
	else if (count == 0 && !is_computed(constraint))
		append(text, "; no worker sets %.*s", BYTES_ARG(constraint->name));
	else if (count > 0 && bytes_equal(constraint->name, BYTES("gpu_memory")))
		append(text, " (usable memory, matched exactly: a 48 GB card can be 45G)");
}

static bool any_member_matches(const struct placement_requirements *req,
			       const struct selector *constraint)
{
	for (uint32_t i = 0; i < req->group->member_count; i++)
		if (worker_entry_is_listed(req->group->members[i].worker) &&
		    constraint_matches(req->group->members[i].worker, constraint))
			return true;
	return false;
}

static void append_unmet_constraint(const struct worker_table *table,
				    const struct placement_requirements *req,
				    struct reason_buffer *text)
{
	struct constraint_reader reader;
	const char *separator = "";
	struct selector constraint;

	append(text, "no worker ");
	if (req->group != table->groups[0])
		append(text, "in group %s ", req->group->name);
	append(text, "has ");
	for (constraint_reader_init(&reader, req->constraints);
	     constraint_reader_next(&reader, &constraint);)
		if (!any_member_matches(req, &constraint)) {
			append_constraint(text, &constraint);
			append_seen_values(req, &constraint, text);
			return;
		}
	for (constraint_reader_init(&reader, req->constraints);
	     constraint_reader_next(&reader, &constraint); separator = " and ") {
		append(text, "%s", separator);
		append_constraint(text, &constraint);
	}
}

static void append_incapable(const struct placement_requirements *req,
			     const struct worker_counts *counts, struct reason_buffer *text)
{
	const struct worker_entry *example = counts->example[PLACEMENT_MISSING_CAPABILITY];
	char name[NAME_MAX_LEN + 1];

	if (counts->not_isolating > 0)
		append(text, ", %u unable to isolate it", counts->not_isolating);
	if (!example)
		return;
	if (missing_feature(example, req))
		append(text, ", %u unable to run it (%s %s)", counts->incapable,
		       worker_entry_name(example, name), missing_feature(example, req));
	else
		append(text, ", %u unable to enforce its limits", counts->incapable);
}

static void append_availability(const struct placement_requirements *req,
				const struct worker_counts *counts, bool unconstrained,
				struct reason_buffer *text)
{
	const char *qualifier = unconstrained ? "" : " eligible";
	char name[NAME_MAX_LEN + 1];

	if (counts->free > 0) {
		append(text, "a worker is free; waiting for its turn in the queue");
	} else if (counts->full == counts->capable) {
		append(text, "every%s worker is full: %u of %u slots used", qualifier, counts->used,
		       counts->slots);
	} else {
		for (uint32_t i = 0; i < counts->reason_count; i++)
			append(text, "%s%u %s", i ? ", " : "", counts->reason_workers[i],
			       counts->reasons[i]);
		append_incapable(req, counts, text);
		append(text, "; no%s worker is free", qualifier);
		if (counts->explained)
			append(text, " (%s: %s)", worker_entry_name(counts->explained, name),
			       worker_entry_reject_detail(counts->explained));
	}
}

static void append_unsuitable(const struct worker_table *table,
			      const struct placement_requirements *req,
			      const struct worker_counts *counts, struct reason_buffer *text)
{
	const struct worker_entry *incapable = counts->example[PLACEMENT_MISSING_CAPABILITY];
	const struct worker_entry *without_room = counts->example[PLACEMENT_NO_RESULT_ROOM];
	const struct worker_entry *not_isolating = counts->example[PLACEMENT_CANNOT_ISOLATE];
	const struct resource_set *named = req->need.size.named;
	char name[NAME_MAX_LEN + 1];

	if (without_room) {
		append(text, "on %s: %s", worker_entry_name(without_room, name),
		       result_shortage_text(result_room_check(table, without_room, req->flow)));
	} else if (not_isolating) {
		append(text, "no eligible worker can isolate it: %s",
		       isolation_fit_advice(table, not_isolating, req->flow).s);
	} else if (counts->example[PLACEMENT_OVER_LIMIT]) {
		append(text, "it counts as a whole worker, and every eligible one is over its "
			     "owner's limits: see `witan limit show`");
	} else if (counts->example[PLACEMENT_TOO_SMALL] && named) {
		append(text, "no eligible worker offers ");
		for (uint32_t i = 0; i < named->count; i++)
			append(text, "%s%s=%u", i ? " and " : "", named->items[i].name,
			       named->items[i].count);
		append(text, " (see the `resources` setting)");
	} else if (counts->example[PLACEMENT_TOO_SMALL]) {
		append(text, "waiting for a worker that is large enough to reconnect");
	} else if (!incapable && counts->example[PLACEMENT_GPU_ONLY]) {
		append(text, "every eligible worker is " GPU_ONLY_REASON);
	} else if (!incapable) {
		append(text, SCHEDULERS_ONLY_REASON ", and none is eligible");
	} else if (missing_feature(incapable, req)) {
		append(text, "every eligible worker %s", missing_feature(incapable, req));
	} else {
		append(text, "no eligible worker can enforce the job's limits (needs cgroup "
			     "delegation; see job_cgroup)");
		if (req->required_capabilities & ~incapable->capabilities & EXEC_CAP_CPU)
			append(text, "; use --reserve-cpu instead of --cpu to run without a limit");
	}
}

static void append_no_room(const struct worker_table *table, const struct worker_entry *worker,
			   const struct placement_requirements *req, struct reason_buffer *text)
{
	char name[NAME_MAX_LEN + 1], reason[PLACEMENT_REASON_MAX];

	append(text, "no worker has room; on %s: ", worker_entry_name(worker, name));
	/* placement_check() leaves kept room to the caller if the job has `always`. */
	if (fit_check(worker, &req->need, req->flow) == FIT_HELD && req->need.size.is_always)
		append(text, "%s", fit_reason(worker, requested_size(req), FIT_HELD).s);
	else
		append(text, "%s", placement_reject_reason(table, worker, req, reason));
}

static void append_avoided(const struct worker_entry *worker,
			   const struct placement_requirements *req, struct reason_buffer *text)
{
	char name[NAME_MAX_LEN + 1];

	append(text, "it avoids %.24s, because %s; ", worker_entry_name(worker, name),
	       placement_avoidance_reason(req, worker));
}

static void append_failed_prologs(const struct worker_entry *worker, struct reason_buffer *text)
{
	const char *detail = worker_entry_reject_detail(worker);
	char name[NAME_MAX_LEN + 1];

	append(text, "it waits until its prolog passes, which fails on every eligible worker");
	if (detail)
		append(text, " (%.24s: %s)", worker_entry_name(worker, name), detail);
}

/* Appends nothing and returns false unless the job waits for a group's limit. */
static bool append_group_limit(const struct worker_table *table,
			       const struct placement_requirements *req, struct reason_buffer *text)
{
	const struct worker_group *group = req->group, *all = table->groups[0];

	if (req->need.size.is_always) /* see always_limits.h */
		return false;
	const struct worker_group *too_small =
		req->flow ? job_flow_full_group(table, req->flow) : NULL;

	if (worker_group_is_full(all))
		append(text, "the cluster is at its limit of active jobs: %" PRIu32,
		       all->record.max_active);
	else if (worker_group_is_full(group))
		append(text, "group %s is at its limit of active jobs: %" PRIu32, group->name,
		       group->record.max_active);
	else if (too_small)
		append(text,
		       "group %s allows %u active jobs or tasks, and has %u; the job has %u tasks",
		       too_small->name, too_small->record.max_active, too_small->active_jobs,
		       job_size_tasks(&req->flow->job_class->size));
	else
		return false;
	return true;
}

static void append_worker_reason(const struct worker_table *table,
				 const struct placement_requirements *req,
				 const struct worker_counts *counts, struct reason_buffer *text)
{
	const struct worker_group *group = req->group, *all = table->groups[0];

	if (counts->in_group == 0 && group == all)
		append(text, "no worker has registered yet");
	else if (counts->in_group == 0)
		append(text, "no worker is in group %s", group->name);
	else if (counts->matching == 0)
		append_unmet_constraint(table, req, text);
	else if (counts->capable == 0 && counts->example[PLACEMENT_AVOIDED])
		append(text, "waiting for another worker to reconnect");
	else if (counts->capable == 0)
		append_unsuitable(table, req, counts, text);
	else if (counts->free == 0 && counts->example[PLACEMENT_NO_ROOM])
		append_no_room(table, counts->example[PLACEMENT_NO_ROOM], req, text);
	else
		append_availability(req, counts,
				    group == all && req->constraints.len == 0 &&
					    !counts->example[PLACEMENT_GPU_ONLY] &&
					    !counts->example[PLACEMENT_CANNOT_ISOLATE] &&
					    !counts->example[PLACEMENT_TOO_SMALL] &&
					    !counts->example[PLACEMENT_AVOIDED],
				    text);
}

const char *placement_pending_reason(const struct worker_table *table,
				     const struct placement_requirements *req,
				     char out[PLACEMENT_REASON_MAX])
{
	const struct worker_group *group = req->group, *all = table->groups[0];
	struct reason_buffer text = {.out = out};
	struct worker_counts counts = count_workers(table, req);

	out[0] = '\0';
	if (counts.capable == 0 && counts.avoided > 0 && counts.failed_prologs == counts.avoided) {
		append_failed_prologs(counts.example[PLACEMENT_AVOIDED], &text);
		return out;
	}
	if (counts.example[PLACEMENT_AVOIDED] && counts.free == 0)
		append_avoided(counts.example[PLACEMENT_AVOIDED], req, &text);
	if (group != all && !group->has_record)
		append(&text, "there is no group %s", group->name);
	else if (!append_group_limit(table, req, &text))
		append_worker_reason(table, req, &counts, &text);
	if (counts.window && counts.free == 0)
		append(&text, "; see maintenance window %s", counts.window->name);
	return out;
}

const struct window *placement_find_window(const struct worker_table *table,
					   const struct placement_requirements *req)
{
	const struct job_size *size = &req->flow->job_class->size;
	const uint32_t needed = MAX(size->nodes, 1);
	const struct window *holder = NULL;
	uint32_t clear = 0, held = 0;

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count && clear < needed; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (!worker_entry_is_listed(worker) ||
		    placement_check_attributes(table, worker, req) != PLACEMENT_OK)
			continue;
		const struct window *obstacle = window_find_obstacle(table, worker, req->flow);

		holder = holder ? holder : obstacle;
		held += obstacle != NULL;
		clear += !obstacle && worker->planned.state & WORKER_IN_SERVICE &&
			 worker->slots >= size->tasks_per_node;
	}
	return clear < needed && clear + held >= needed ? holder : NULL;
}
