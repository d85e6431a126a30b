/* Request handlers for worker groups. */
#include "sched/director/rpc/groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/config/selector.h"
#include "sched/api/columns.h"
#include "sched/api/groups.h"
#include "sched/director/control/context.h"
#include "sched/director/control/failover.h"
#include "sched/director/control/group_records.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/director/model/constraint.h"
#include "sched/director/rpc/explain.h"
#include "sched/job/state_key.h"

/* The group's constraints, then its members as NAME:PRIORITY. */
static void add_members_cell(const struct worker_group *group, bool is_all,
			     struct listing_builder *listing)
{
	char text[1024] = "";
	size_t len = 0;
	struct unpack u;
	struct constraint_reader reader;
	struct selector constraint;

	if (is_all) {
		listing_text(listing, "all workers");
		return;
	}
	for (constraint_reader_init(&reader, group->record.constraints);
	     constraint_reader_next(&reader, &constraint) && len < sizeof(text);)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%.*s%s%.*s",
					len ? "," : "", (int)constraint.name.len,
					(const char *)constraint.name.data,
					constraint.negated ? "!=" : "=", (int)constraint.value.len,
					(const char *)constraint.value.data);
	unpack_init(&u, group->record.members);
	for (uint32_t n = group->record.members.len ? unpack_array(&u, 0) / 2 : 0;
	     n > 0 && len < sizeof(text); n--) {
		struct bytes name = unpack_text(&u, NAME_MAX_LEN);

		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%.*s:%" PRIu32,
					len ? "," : "", (int)name.len, (const char *)name.data,
					unpack_u32(&u));
	}
	listing_text(listing, text);
}

void rpc_handle_group_list(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox)
{
	char name[NAME_MAX_LEN + 1];
	struct listing_builder listing;

	(void)request;
	listing_init(&listing, group_list_columns, FRAME_MAX / 2);
	for (uint32_t i = 0; i < d->workers.group_count; i++) {
		struct worker_group *group = d->workers.groups[i];
		uint32_t workers = 0;

		if (i > 0 && !group->has_record)
			continue;
		worker_group_refresh(&d->workers, group);
		for (uint32_t k = 0; k < group->member_count; k++)
			workers += worker_entry_is_listed(group->members[k].worker);
		listing_text(&listing, group->name);
		listing_text(&listing, group_policy_name(group->record.policy));
		add_members_cell(group, i == 0, &listing);
		listing_u64(&listing, workers);
		listing_u64(&listing, group->active_jobs);
		if (group->record.max_active)
			listing_u64(&listing, group->record.max_active);
		else
			listing_nil(&listing);
		listing_text(&listing, failover_node_name(d, group->last_selected, name));
	}
	reply_listing(d, reply, &listing, outbox);
}

static void show_group(struct director *d, const char *name, const struct reply_target *reply,
		       struct outbox *outbox)
{
	struct worker_group *group = worker_group_find(&d->workers, name);
	struct placement_requirements requirements = {.group = group};
	char summary[REASON_TEXT_MAX];
	size_t len;

	len = (size_t)snprintf(summary, sizeof(summary), "%s, %" PRIu32 " active jobs",
			       group_policy_name(group->record.policy), group->active_jobs);
	if (group->record.max_active)
		snprintf(summary + len, sizeof(summary) - len, " of %" PRIu32,
			 group->record.max_active);
	rpc_explain_candidates(d, &requirements, summary, reply, outbox);
}

/* Write the group's record, or delete it if `record` is empty. Responds after the commit. */
static void stage_change(struct director *d, const char *name, struct bytes record,
			 const struct reply_target *reply, struct outbox *outbox)
{
	struct state_key key = state_key_group(name), cursor_key = state_key_round_robin(name);
	const char *refusal = failover_check_writable(d);
	struct pending_batch *batch;

	if (refusal) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, refusal, outbox);
		return;
	}
	batch = pending_batches_current(&d->batches);
	if (record.len) {
		pending_batch_put(&d->batches, batch, state_key_bytes(&key), record);
	} else {
		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		if (strcmp(name, GROUP_ALL) != 0)
			pending_batch_delete(&d->batches, batch, state_key_bytes(&cursor_key));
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
			  const struct reply_target *reply, struct outbox *outbox)
{
	const struct worker_group *current;
	struct group_set_request args;
	const char *error = NULL;
	struct group_record record;

	if (group_set_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
		return;
	}
	if (group_record_decode(args.record, &record) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "cannot decode the group definition", outbox);
		return;
	}
	current = worker_group_find(&d->workers, args.name);
	if (current && current->has_record && args.fields != GROUP_FIELDS_ALL) {
		error = merge_update(&current->record, args.fields, &record);
		buffer_clear(&d->scratch.record);
		/* The merged record can outgrow the limit that worker_group_set() relies on. */
		if (!error && (group_record_encode(&record, &d->scratch.record) != OK ||
			       d->scratch.record.len > JOB_TEXT_MAX))
			error = "the group definition is too large";
		args.record = buffer_bytes(&d->scratch.record);
	}
	error = error ? error : group_record_validate(args.name, &record);
	if (!error && d->workers.group_count > WORKER_GROUPS_MAX)
		error = "there are too many groups";
	if (error)
		reply_refuse(d, reply, EXIT_USAGE, error, outbox);
	else if (!schema_upgrade_reached(d, SCHEMA_GROUPS))
		reply_refuse(
			d, reply, EXIT_ERROR,
			"groups need a newer version on every scheduler: see `witan director -o "
			"wide`",
			outbox);
	else
		stage_change(d, args.name, args.record, reply, outbox);
}

void rpc_handle_group(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox)
{
	struct group_request args;

	if (group_request_decode(request->arguments, &args) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, outbox);
	else if (!group_records_exists(d, args.name))
		reply_refuse_as(d, reply, EXIT_USAGE, RPC_ERROR_NOT_FOUND,
				"there is no such group: see `witan group list`", outbox);
	else if (request->method == RPC_GROUP)
		show_group(d, args.name, reply, outbox);
	else
		stage_change(d, args.name, (struct bytes){0}, reply, outbox);
}
