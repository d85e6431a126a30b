/* The listings of worker groups. */
#include "sched/director/rpc/group_listing.h"

#include <inttypes.h>
#include <stdio.h>

#include "sched/api/columns.h"
#include "sched/api/groups.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/rpc/cells.h"
#include "sched/director/rpc/explain.h"
#include "sched/director/rpc/paging.h"

/* Returns the number of members. `u` then yields the name and the priority of each. */
static uint32_t read_members(const struct group_record *record, struct unpack *u)
{
	unpack_init(u, record->members);
	return record->members.len ? unpack_array(u, 0) / 2 : 0;
}

/* The group's constraints, then its members as NAME:PRIORITY. */
static void add_members_cell(struct listing_builder *listing, const struct group_record *record)
{
	char priority[16];
	struct buffer text;
	struct unpack u;

	buffer_init(&text, FRAME_MAX);
	rpc_text_append_strings(&text, ",", record->constraints);
	for (uint32_t count = read_members(record, &u); count > 0; count--) {
		rpc_text_append(&text, ",", unpack_text(&u, NAME_MAX_LEN));
		snprintf(priority, sizeof(priority), "%" PRIu32, unpack_u32(&u));
		rpc_text_append(&text, ":", bytes_str(priority));
	}
	listing_bytes(listing, buffer_bytes(&text));
	buffer_fini(&text);
}

static void add_group_data(struct listing_builder *listing, const struct group_record *record)
{
	struct unpack names;
	const uint32_t count = read_members(record, &names);
	struct unpack priorities = names;

	rpc_cell_strings(listing, record->constraints);
	listing_list(listing, count);
	for (uint32_t i = 0; i < count; i++) {
		listing_bytes(listing, unpack_text(&names, NAME_MAX_LEN));
		unpack_skip(&names, 1);
	}
	listing_list(listing, count);
	for (uint32_t i = 0; i < count; i++) {
		unpack_skip(&priorities, 1);
		listing_u64(listing, unpack_u32(&priorities));
	}
}

static void add_group_row(struct director *d, struct listing_builder *listing,
			  struct worker_group *group)
{
	char name[NAME_MAX_LEN + 1];
	uint32_t workers = 0;

	worker_group_refresh(&d->workers, group);
	for (uint32_t k = 0; k < group->member_count; k++)
		workers += worker_entry_is_listed(group->members[k].worker);
	listing_text(listing, group->name);
	listing_text(listing, group_policy_name(group->record.policy));
	if (group == d->workers.groups[0])
		listing_text(listing, "all workers");
	else
		add_members_cell(listing, &group->record);
	listing_u64(listing, workers);
	listing_u64(listing, group->active_jobs);
	rpc_cell_optional_u64(listing, group->record.max_active);
	listing_text(listing, failover_node_name(d, group->last_selected, name));
	if (listing->data_column_count)
		add_group_data(listing, &group->record);
}

void rpc_list_groups(struct director *d, const struct rpc_request *request,
		     const struct reply_target *reply, struct outbox *outbox)
{
	const struct bytes key_of_all = BYTES("\0"); /* sorts before every name */
	struct listing_page page;

	if (!rpc_page_begin(d, &page, request, group_list_columns, reply, outbox))
		return;
	if (page.has_query)
		listing_add_data_columns(&page.listing, group_data_columns);
	for (uint32_t i = 0; i < d->workers.group_count; i++) {
		struct worker_group *group = d->workers.groups[i];

		if ((i > 0 && !group->has_record) ||
		    (page.query.name[0] && strcmp(page.query.name, group->name) != 0))
			continue;
		if (listing_page_offer(&page, i == 0 ? key_of_all : bytes_str(group->name)))
			add_group_row(d, &page.listing, group);
	}
	reply_listing(d, reply, &page.listing, outbox);
}

void rpc_list_group_workers(struct director *d, const struct rpc_request *request, const char *name,
			    const struct reply_target *reply, struct outbox *outbox)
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
	rpc_list_candidates(d, request, &requirements, summary, reply, outbox);
}
