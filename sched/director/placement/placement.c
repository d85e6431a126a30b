/* Filters and scores workers for a job, and explains why a job is pending. */
#include "sched/director/placement/placement.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/constraint.h"

/* --- filtering --- */

struct placement_requirements placement_class_requirements(const struct job_class *job_class)
{
	return (struct placement_requirements){.group = job_class->group,
					       .constraints = job_class->constraints,
					       .required_capabilities =
						       job_class->required_capabilities,
					       .allow_preassign = true};
}

/* With a long queue most workers are full, so both predicates test the slot count first. */
enum worker_availability placement_availability(const struct worker_table *table,
						const struct worker_entry *worker)
{
	if (worker_entry_has_free_slot(table, worker))
		return AVAILABLE_SLOT;
	return worker_entry_can_preassign(table, worker) ? AVAILABLE_PREASSIGN : AVAILABLE_NONE;
}

/* The capabilities of a detached worker are unknown, so it is not ruled out. */
static bool has_capabilities(const struct worker_entry *worker,
			     const struct placement_requirements *req)
{
	return !worker->attached || (req->required_capabilities & ~worker->capabilities) == 0;
}

enum placement_reject placement_check(const struct worker_table *table,
				      const struct worker_entry *worker,
				      const struct placement_requirements *req)
{
	struct selector failed;

	if (req->group != table->groups[0] && !worker_group_find_member(table, req->group, worker))
		return PLACEMENT_NOT_IN_GROUP;
	if (constraint_find_unmet(worker, req->constraints, &failed))
		return PLACEMENT_CONSTRAINT_FAILED;
	if (!has_capabilities(worker, req))
		return PLACEMENT_MISSING_CAPABILITY;
	return placement_availability(table, worker) >
			       (req->allow_preassign ? AVAILABLE_NONE : AVAILABLE_PREASSIGN)
		       ? PLACEMENT_OK
		       : PLACEMENT_WORKER_UNAVAILABLE;
}

/* --- selection --- */

/* The index after the last selected member. If that worker has left a group ordered by id, the
 * index of its successor. */
static uint32_t round_robin_start(struct worker_group *group)
{
	bool listed = group->record.members.len > 1;

	if (group->last_selected_index < group->member_count &&
	    id_equal(group->members[group->last_selected_index].worker->id, group->last_selected))
		return group->last_selected_index + 1;
	for (group->last_selected_index = 0; group->last_selected_index < group->member_count;
	     group->last_selected_index++) {
		int order = id_cmp(group->members[group->last_selected_index].worker->id,
				   group->last_selected);

		if (order == 0)
			return group->last_selected_index + 1;
		if (order > 0 && !listed)
			return group->last_selected_index;
	}
	return 0;
}

/* Rendezvous hashing: the worker with the highest hash gets the key. Adding or removing a worker
 * moves only the keys that it wins or had. */
static uint64_t rendezvous_hash(struct bytes key, struct id id)
{
	uint64_t hash = 0xcbf29ce484222325u ^ id_hash(id);

	for (size_t i = 0; i < key.len; i++)
		hash = (hash ^ key.data[i]) * 0x100000001b3u;
	hash = (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93u;
	hash = (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93u;
	return hash ^ (hash >> 32);
}

/* Higher is better. Ties are broken round-robin. */
static uint64_t score_worker(const struct placement_requirements *req,
			     const struct worker_entry *worker)
{
	if (req->affinity_key.len)
		return rendezvous_hash(req->affinity_key, worker->id);
	return req->group->record.policy == POLICY_LEAST_LOADED ? 1000 - worker_entry_load(worker)
								: 0;
}

static struct worker_entry *select_worker(const struct worker_table *table,
					  const struct placement_requirements *req,
					  enum worker_availability min_availability)
{
	struct worker_group *group = req->group;
	bool round_robin = !req->affinity_key.len && group->record.policy != POLICY_LEAST_LOADED;
	const struct group_member *best = NULL;
	struct selector failed;
	uint64_t best_score = 0;
	uint32_t start;

	worker_group_refresh(table, group);
	start = round_robin_start(group);
	for (uint32_t i = 0; i < group->member_count; i++) {
		const struct group_member *member =
			&group->members[(start + i) % group->member_count];
		uint64_t score;

		if (best && member->priority < best->priority)
			continue;
		if (placement_availability(table, member->worker) < min_availability ||
		    !has_capabilities(member->worker, req) ||
		    constraint_find_unmet(member->worker, req->constraints, &failed))
			continue; /* the tests of placement_check, cheapest first */
		score = score_worker(req, member->worker);
		if (best && member->priority == best->priority && score <= best_score)
			continue;
		best = member;
		best_score = score;
		if (round_robin && member->priority == group->max_priority)
			break; /* no later member can rank higher */
	}
	return best ? best->worker : NULL;
}

/* Preassigns only if no worker has a free slot. */
struct worker_entry *placement_select(const struct worker_table *table,
				      const struct placement_requirements *req)
{
	struct worker_entry *worker = select_worker(table, req, AVAILABLE_SLOT);

	return worker || !req->allow_preassign ? worker
					       : select_worker(table, req, AVAILABLE_PREASSIGN);
}

void placement_record_choice(struct worker_group *group, const struct worker_entry *worker)
{
	group->last_selected = worker->id;
	group->last_selected_dirty = true;
}

uint32_t placement_unblock(const struct worker_table *table, struct fair_queue *queue)
{
	uint32_t available_count = 0;

	if (queue->table_version != table->version)
		fair_queue_unblock_all(queue);
	queue->table_version = table->version;
	for (struct job_class *job_class = LIST_FIRST(&queue->blocked), *next; job_class;
	     job_class = next) {
		next = LIST_NEXT(job_class, blocked_link);
		if (job_class->group_full && !worker_group_is_full(job_class->group))
			fair_queue_unblock(queue, job_class);
	}
	for (uint32_t i = 0; i < table->count; i++) {
		struct worker_entry *worker = table->entries[i];
		enum worker_availability previous = worker->last_availability,
					 current = placement_availability(table, worker);

		worker->last_availability = (uint8_t)current;
		available_count += current != AVAILABLE_NONE;
		if (current <= previous)
			continue;
		for (struct job_class *job_class = LIST_FIRST(&queue->blocked), *next; job_class;
		     job_class = next) {
			struct placement_requirements req = placement_class_requirements(job_class);

			next = LIST_NEXT(job_class, blocked_link);
			if (!job_class->group_full &&
			    placement_check(table, worker, &req) == PLACEMENT_OK)
				fair_queue_unblock(queue, job_class);
		}
	}
	return available_count;
}

/* --- explanations --- */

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
}

static void append_constraint(struct reason_buffer *text, const struct selector *constraint)
{
	append(text, "%.*s%s%.*s", (int)constraint->name.len, (const char *)constraint->name.data,
	       constraint->negated ? "!=" : "=", (int)constraint->value.len,
	       (const char *)constraint->value.data);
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
		else if (constraint_attribute(worker, constraint.name, &value))
			append(&text, "%.*s is %.*s", (int)constraint.name.len,
			       (const char *)constraint.name.data, (int)value.len,
			       (const char *)value.data);
		else
			append(&text, "has no %.*s", (int)constraint.name.len,
			       (const char *)constraint.name.data);
		break;
	case PLACEMENT_MISSING_CAPABILITY:
		append(&text, "cannot enforce the job's limits");
		break;
	case PLACEMENT_WORKER_UNAVAILABLE:
		append(&text, "%s", worker_entry_reject_reason(table, worker));
		break;
	}
	return out;
}

/* How many workers pass each filter, and why the capable ones are unavailable. */
struct worker_counts {
	uint32_t in_group;
	uint32_t matching; /* of those, meeting the constraints */
	uint32_t capable;  /* of those, having the required capabilities */
	uint32_t free, full;
	uint32_t used, slots;
	const char *reasons[8];
	uint32_t reason_workers[8];
	uint32_t reason_count;
};

static void count_capable_worker(const struct worker_table *table,
				 const struct worker_entry *worker, struct worker_counts *counts)
{
	const char *reason = worker_entry_reject_reason(table, worker);
	uint32_t i = 0;

	counts->capable++;
	counts->used += worker->used_slots;
	counts->slots += worker->slots;
	counts->free += reason == NULL;
	counts->full += worker_entry_is_full(table, worker);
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
	struct selector failed;

	worker_group_refresh(table, req->group);
	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;

		if (!worker_entry_is_listed(worker))
			continue;
		counts.in_group++;
		if (constraint_find_unmet(worker, req->constraints, &failed))
			continue;
		counts.matching++;
		if (has_capabilities(worker, req))
			count_capable_worker(table, worker, &counts);
	}
	return counts;
}

/* List the distinct values that the members have for an attribute, to help spot a typo. */
static void append_seen_values(const struct placement_requirements *req, struct bytes name,
			       struct reason_buffer *text)
{
	struct bytes seen[8], value;
	uint32_t count = 0;

	for (uint32_t i = 0; i < req->group->member_count; i++) {
		const struct worker_entry *worker = req->group->members[i].worker;
		bool skip = !worker_entry_is_listed(worker) ||
			    !constraint_attribute(worker, name, &value);

		for (uint32_t k = 0; k < count && !skip; k++)
			skip = bytes_equal(seen[k], value);
		if (skip)
			continue;
		if (count == sizeof(seen) / sizeof(*seen)) {
			append(text, ", …");
			return;
		}
		seen[count] = value;
		append(text, "%s%.*s", count ? ", " : "; seen: ", (int)value.len,
		       (const char *)value.data);
		count++;
	}
	if (count == 0)
		append(text, "; no worker sets %.*s", (int)name.len, (const char *)name.data);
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
			append_seen_values(req, constraint.name, text);
			return;
		}
	for (constraint_reader_init(&reader, req->constraints);
	     constraint_reader_next(&reader, &constraint); separator = " and ") {
		append(text, "%s", separator);
		append_constraint(text, &constraint);
	}
}

static void append_availability(const struct worker_counts *counts, bool unconstrained,
				struct reason_buffer *text)
{
	const char *qualifier = unconstrained ? "" : " eligible";

	if (counts->free > 0) {
		append(text, "a worker is free; waiting for its turn in the queue");
	} else if (counts->full == counts->capable) {
		append(text, "every%s worker is full: %u of %u slots used", qualifier, counts->used,
		       counts->slots);
	} else {
		for (uint32_t i = 0; i < counts->reason_count; i++)
			append(text, "%s%u %s", i ? ", " : "", counts->reason_workers[i],
			       counts->reasons[i]);
		if (counts->matching > counts->capable)
			append(text, ", %u unable to enforce its limits",
			       counts->matching - counts->capable);
		append(text, "; no%s worker is free", qualifier);
	}
}

const char *placement_pending_reason(const struct worker_table *table,
				     const struct placement_requirements *req,
				     char out[PLACEMENT_REASON_MAX])
{
	const struct worker_group *group = req->group, *all = table->groups[0];
	struct reason_buffer text = {.out = out};
	struct worker_counts counts = count_workers(table, req);

	out[0] = '\0';
	if (group != all && !group->has_record)
		append(&text, "there is no group %s", group->name);
	else if (worker_group_is_full(all))
		append(&text, "the cluster is at its limit of active jobs: %" PRIu32,
		       all->record.max_active);
	else if (worker_group_is_full(group))
		append(&text, "group %s is at its limit of active jobs: %" PRIu32, group->name,
		       group->record.max_active);
	else if (counts.in_group == 0 && group == all)
		append(&text, "no worker has registered yet");
	else if (counts.in_group == 0)
		append(&text, "no worker is in group %s", group->name);
	else if (counts.matching == 0)
		append_unmet_constraint(table, req, &text);
	else if (counts.capable == 0)
		append(&text, "no eligible worker can enforce the job's limits (needs cgroup "
			      "delegation; see job_cgroup)");
	else
		append_availability(&counts, group == all && req->constraints.len == 0, &text);
	return out;
}
