/* Request handlers for worker groups. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/director/control/access/certified_labels.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/group_records.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/worker_listing.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/spec/certified_label.h"

/* Write the group's record, or delete it if `record` is empty. Responds after the commit. */
static void stage_change(struct director *d, const char *name, struct bytes record,
			 const struct reply_target *reply)
{
	struct state_key key = state_key_named(STATE_GROUP, name);
	const char *refusal = failover_check_writable(d);

	if (refusal) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, refusal);
		return;
	}
	struct pending_batch *batch = pending_batches_current(&d->batches);
	if (record.len) {
		stage_put(d, batch, key, record);
	} else {
		stage_delete(d, batch, key);
		if (strcmp(name, GROUP_ALL) != 0)
			stage_delete(d, batch, state_key_round_robin(name));
	}
	txn_audit(d, batch, reply, record.len ? "group set" : "group remove", name);
	reply_ok_on_commit(batch, reply);
}

/* Fill in the fields that the update omits from `current`. Returns NULL or an error message. */
static const char *merge_update(const struct group_record *current, uint32_t fields,
				struct group_record *record)
{
	const bool was_fixed = current->policy == POLICY_FIXED_PRIORITY;
	const bool will_be_fixed =
		fields & GROUP_FIELD_POLICY ? record->policy == POLICY_FIXED_PRIORITY : was_fixed;

	/* The client derives priorities from the policy, so it needs policy and members
	 * together. */
	if (will_be_fixed &&
	    ((fields & GROUP_FIELD_MEMBERS) ? !(fields & GROUP_FIELD_POLICY) : !was_fixed))
		return "fixed-priority ranks members in the order given; specify policy and "
		       "members together";
	if (!(fields & GROUP_FIELD_POLICY))
		record->policy = current->policy;
	if (!(fields & GROUP_FIELD_MEMBERS)) {
		record->members = current->members;
		record->constraints = current->constraints;
	}
	if (!(fields & GROUP_FIELD_MAX_ACTIVE))
		record->max_active = current->max_active;
	return NULL;
}

void rpc_handle_group_set(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct group_set_request args;
	const char *error = NULL;
	uint8_t code = EXIT_USAGE;
	struct group_record record;

	if (!DECODE_OR_REFUSE(d, request, reply, group_set_request_decode, &args))
		return;
	if (group_record_decode(args.record, &record) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "cannot decode the group definition");
		return;
	}
	const struct worker_group *current = worker_group_find(&d->workers, args.name);
	const bool exists = current && current->has_record;

	if ((args.fields & GROUP_FIELD_DEFAULT_POLICY) ||
	    (!exists && !(args.fields & GROUP_FIELD_POLICY)))
		record.policy = POLICY_PACK_GPUS;
	if (args.fields != GROUP_FIELDS_ALL) {
		error = exists ? merge_update(&current->record, args.fields, &record) : NULL;
		buffer_clear(&d->scratch.record);
		/* The merged record can outgrow the limit that worker_group_set() relies on. */
		if (!error && (group_record_encode(&record, &d->scratch.record) != OK ||
			       d->scratch.record.len > JOB_TEXT_MAX))
			error = "the group definition is too large";
		args.record = buffer_bytes(&d->scratch.record);
	}
	error = error ? error : group_record_validate(args.name, &record);
	if (!error && !current && d->workers.group_count > WORKER_GROUPS_MAX)
		error = "there are too many groups";
	if (!error && certified_constraints_exist(record.constraints))
		error = certified_labels_check_available(d, &code);
	if (error)
		reply_refuse(d, reply, code, error);
	else
		stage_change(d, args.name, args.record, reply);
}

/* The group must exist. */
static void list_workers(struct director *d, const struct rpc_request *request, const char *name,
			 const struct reply_target *reply)
{
	struct worker_group *group = worker_group_find(&d->workers, name);
	struct placement_requirements requirements = {.group = group};
	char summary[REASON_TEXT_MAX];

	snprintf(summary, sizeof(summary), "%s, %" PRIu32 " active jobs",
		 group_policy_names[group->record.policy], group->active_jobs);
	if (group->record.max_active)
		text_append(summary, sizeof(summary), " of %" PRIu32, group->record.max_active);
	const bool may_start = failover_may_assign(d) && !worker_group_is_full(group) &&
			       !worker_group_is_full(d->workers.groups[0]);

	d->searched_count += d->workers.count; /* so that a list of these requests is bounded */
	rpc_list_candidates(d, request, &requirements,
			    may_start ? placement_select(&d->workers, &requirements) : NULL,
			    summary, reply);
}

void rpc_handle_group(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	struct group_request args;

	if (group_request_decode(request->arguments, &args) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	else if (!group_records_exists(d, args.name))
		reply_refuse_as(d, reply, EXIT_USAGE, RPC_ERROR_NOT_FOUND,
				"there is no such group: see `witan group list`");
	else if (request->method == RPC_GROUP)
		list_workers(d, request, args.name, reply);
	else
		stage_change(d, args.name, (struct bytes){0}, reply);
}
