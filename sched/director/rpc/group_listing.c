/* The listings of worker groups. */
#include <inttypes.h>

#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/placement/demand.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/worker_columns.h"

/* Returns the number of members. `u` then yields the name and the priority of each. */
static uint32_t read_members(const struct group_record *record, struct unpack *u)
{
	return unpack_init_array(u, record->members) / 2;
}

/* The group's constraints, then its members as NAME:PRIORITY. */
static struct listing_cell members_text_cell(struct buffer *scratch,
					     const struct group_record *record)
{
	struct listing_cell cell = cell_append_strings(scratch, ",", record->constraints);
	struct unpack u;

	for (uint32_t count = read_members(record, &u); count > 0; count--) {
		cell_append(scratch, ",", unpack_text(&u, NAME_MAX_LEN));
		cell = cell_format(scratch, ":%" PRIu32, unpack_u32(&u));
	}
	return cell;
}

/* The list of the members' names, or of their priorities. */
static struct listing_cell members_cell(struct buffer *scratch, const struct group_record *record,
					bool names)
{
	struct listing_cell list = cell_list();
	struct unpack u;

	for (uint32_t count = read_members(record, &u); count > 0; count--) {
		const struct bytes name = unpack_text(&u, NAME_MAX_LEN);
		const uint32_t priority = unpack_u32(&u);

		if (names)
			cell_list_add_text(scratch, &list, name);
		else
			cell_list_add_number(scratch, &list, priority);
	}
	return list;
}

static uint32_t count_workers(const struct worker_group *group)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < group->member_count; i++)
		count += worker_entry_is_listed(group->members[i].worker);
	return count;
}

struct group_row {
	const struct director *d;
	const struct worker_group *group;
};

static struct listing_cell group_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct group_row *row = data;
	const struct worker_group *group = row->group;
	char name[NAME_MAX_LEN + 1];

	switch ((enum group_column)column) {
	case GROUP_NAME:
		return cell_text(scratch, group->name);
	case GROUP_POLICY:
		return cell_text(scratch, group_policy_names[group->record.policy]);
	case GROUP_CONSTRAINTS:
		return cell_strings(scratch, group->record.constraints);
	case GROUP_MEMBERS:
		return group == row->d->workers.groups[0]
			       ? cell_text(scratch, "all workers")
			       : members_text_cell(scratch, &group->record);
	case GROUP_MEMBER_NAMES:
	case GROUP_MEMBER_PRIORITIES:
		return members_cell(scratch, &group->record, column == GROUP_MEMBER_NAMES);
	case GROUP_WORKERS:
		return cell_number(count_workers(group));
	case GROUP_ACTIVE_JOBS:
		return cell_number(group->active_jobs);
	case GROUP_MAX_ACTIVE:
		return cell_optional_number(group->record.max_active);
	case GROUP_LAST_SELECTED:
		return cell_text(scratch, failover_node_name(row->d, group->last_selected, name));
	case GROUP_WAITING_SLOTS:
	case GROUP_WAITING_CPU:
	case GROUP_WAITING_MEMORY:
	case GROUP_WAITING_GPUS:
		return cell_number(group->demand[column - GROUP_WAITING_SLOTS]);
	case GROUP_PACKS_GPUS:
		return cell_bool(!group->has_record || group->record.policy == POLICY_PACK_GPUS);
	}
	return cell_nil();
}

void rpc_list_groups(struct director *d, const struct rpc_request *request,
		     const struct reply_target *reply)
{
	const struct bytes key_of_all = BYTES("\0"); /* sorts before every name */
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, &group_view, reply))
		return;
	demand_update(&d->jobs);
	for (uint32_t i = 0; i < d->workers.group_count; i++) {
		struct worker_group *group = d->workers.groups[i];

		if ((i > 0 && !group->has_record) ||
		    (page.query.name[0] && strcmp(page.query.name, group->name) != 0))
			continue;
		if (!listing_page_offer(&page, i == 0 ? key_of_all : bytes_str(group->name)))
			continue;
		worker_group_refresh(&d->workers, group);
		listing_add_row(&page.listing, group_cell, &(struct group_row){d, group});
	}
	reply_listing(d, reply, &page.listing);
}
