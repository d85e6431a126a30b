/* Queries for nodes and partitions. */
#include "cli/slurm/listings/nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/listings/node_problems.h"
#include "cli/slurm/listings/time_format.h"
#include "cli/slurm/options/request.h"
#include "core/base/bytes_ops.h"
#include "core/base/string_order.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_rpc.h"
#include "sched/shared/api/drain_columns.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/worker_columns.h"

static const char *text(const struct table *table, uint32_t row, enum worker_column column)
{
	return slurm_cell_text(table, row, &worker_columns[column]);
}

static uint64_t number(const struct table *table, uint32_t row, enum worker_column column)
{
	return slurm_cell_number(table, row, &worker_columns[column]);
}

static const char *without_port(const char *address)
{
	const char *colon = strrchr(address, ':');
	const char *host =
		colon ? slurm_copy(bytes_of(address, (size_t)(colon - address))) : address;

	return slurm_without_brackets(host, "[]");
}

static enum slurm_node_state read_state(const struct table *workers, uint32_t row, bool is_full)
{
	const char *status = text(workers, row, WORKER_STATUS);
	const bool has_jobs = number(workers, row, WORKER_SLOTS_USED) > 0;
	/* An unhealthy worker finishes its jobs. */
	const bool is_draining =
		strcmp(status, "draining") == 0 || (strcmp(status, "unhealthy") == 0 && has_jobs);

	if (!is_draining && strcmp(status, "connected") != 0)
		return SLURM_NODE_DOWN;
	if (is_draining || !number(workers, row, WORKER_ENABLED))
		return has_jobs ? SLURM_NODE_DRAINING : SLURM_NODE_DRAINED;
	if (!has_jobs)
		return SLURM_NODE_IDLE;
	return is_full ? SLURM_NODE_ALLOCATED : SLURM_NODE_MIXED;
}

static struct slurm_node_info read_node(const struct table *workers, uint32_t row)
{
	const char *status = text(workers, row, WORKER_STATUS);
	const char *reason = text(workers, row, WORKER_REASON);
	struct slurm_node_info node = {
		.id = text(workers, row, WORKER_ID),
		.name = text(workers, row, WORKER_NAME),
		.address = without_port(text(workers, row, WORKER_ADDRESS)),
		.is_responding = strcmp(status, "disconnected") != 0,
		.cpus = number(workers, row, WORKER_CPU_TOTAL) / 100,
		.memory_mib = number(workers, row, WORKER_MEMORY_TOTAL) >> 20,
		.memory_used_mib = number(workers, row, WORKER_MEMORY_RESERVED) >> 20,
		.gpus = slurm_cell_gpus(workers, row, &worker_columns[WORKER_RESOURCES_TOTAL]),
		.gpus_used =
			slurm_cell_gpus(workers, row, &worker_columns[WORKER_RESOURCES_RESERVED])};

	node.cpus_used = MIN(howmany(number(workers, row, WORKER_CPU_RESERVED), 100), node.cpus);
	node.is_full =
		node.cpus_used == node.cpus ||
		number(workers, row, WORKER_SLOTS_USED) >= number(workers, row, WORKER_SLOTS_TOTAL);
	node.state = read_state(workers, row, node.is_full);
	if (reason[0])
		node.reason = reason;
	else if (node.state < SLURM_NODE_MIXED)
		node.reason = strcmp(status, "connected") == 0 ? "disabled" : status;
	return node;
}

static int compare_names(const void *left, const void *right)
{
	const struct slurm_node_info *a = left, *b = right;

	return strverscmp(a->name, b->name);
}

static int compare_responding_first(const void *left, const void *right)
{
	const struct slurm_node_info *a = left, *b = right;
	const int order = compare_names(a, b);

	return order ? order : b->is_responding - a->is_responding;
}

static void drop_replaced(struct slurm_nodes *nodes)
{
	uint32_t kept = 0;

	qsort(nodes->items, nodes->count, sizeof(*nodes->items), compare_responding_first);
	for (uint32_t i = 0; i < nodes->count; i++)
		if (kept == 0 || nodes->items[i].is_responding ||
		    compare_names(&nodes->items[i], &nodes->items[kept - 1]) != 0)
			nodes->items[kept++] = nodes->items[i];
	nodes->count = kept;
}

struct slurm_nodes slurm_nodes_read(void)
{
	AUTO_TABLE workers = {0};

	slurm_read_pages(&(struct pages){.method = RPC_WORKERS}, &workers);
	struct slurm_nodes nodes = {
		.items = slurm_allocate(workers.row_count, sizeof(struct slurm_node_info)),
		.count = workers.row_count};

	for (uint32_t row = 0; row < workers.row_count; row++)
		nodes.items[row] = read_node(&workers, row);
	drop_replaced(&nodes);
	return nodes;
}

static const char *drain_text(const struct table *drains, uint32_t row, enum drain_column column)
{
	return slurm_cell_text(drains, row, &drain_columns[column]);
}

static void set_drain(struct slurm_node_info *node, const struct table *drains, uint32_t row)
{
	const struct listing_cell uid = column_read(drains, row, &drain_columns[DRAIN_UID]);
	const uint64_t since_us = slurm_cell_number(drains, row, &drain_columns[DRAIN_SINCE]);
	const char *user = drain_text(drains, row, DRAIN_USER);
	struct slurm_drain *drain = &node->drain;

	drain->exists = true;
	drain->is_disable = strcmp(drain_text(drains, row, DRAIN_STATE), "disabled") == 0;
	if (!node->is_responding)
		node->state = SLURM_NODE_DRAINED_DOWN;
	if (since_us == 0)
		return;
	drain->time = slurm_time_format(since_us);
	drain->user = drain->user_with_uid = user;
	if (uid.kind == CELL_NIL)
		return;
	if (strcmp(user, principal_text((uint32_t)uid.number, "").s) == 0)
		drain->user = slurm_user_name((uint32_t)uid.number);
	drain->user_with_uid = slurm_printf("%s(%s)", drain->user, slurm_decimal(uid.number));
}

static struct slurm_node_info removed_node(const struct table *drains, uint32_t row)
{
	const char *reason = drain_text(drains, row, DRAIN_REASON);
	struct slurm_node_info node = {.id = "",
				       .name = drain_text(drains, row, DRAIN_NAME),
				       .address = "(null)",
				       .reason = reason[0] ? reason : "removed"};

	set_drain(&node, drains, row);
	return node;
}

/* Several running nodes can share a name. */
static void set_drain_by_name(const struct slurm_nodes *nodes, const struct slurm_node_info *named,
			      const struct table *drains, uint32_t row)
{
	struct slurm_node_info *node = &nodes->items[named - nodes->items];

	while (node > nodes->items && compare_names(&node[-1], named) == 0)
		node--;
	for (; node < nodes->items + nodes->count && compare_names(node, named) == 0; node++)
		if (!node->is_responding ||
		    strcmp(node->id, drain_text(drains, row, DRAIN_ID)) == 0)
			set_drain(node, drains, row);
}

struct slurm_nodes slurm_nodes_read_drains(bool with_removed)
{
	const struct slurm_nodes nodes = slurm_nodes_read();
	AUTO_TABLE drains = {0};

	slurm_read_pages(&(struct pages){.method = RPC_DRAINS}, &drains);
	struct slurm_nodes all = {
		.items = slurm_allocate(nodes.count + drains.row_count, sizeof(*all.items))};

	for (uint32_t row = 0; row < drains.row_count; row++) {
		const struct slurm_node_info *node =
			slurm_nodes_find(&nodes, drain_text(&drains, row, DRAIN_NAME));

		if (node)
			set_drain_by_name(&nodes, node, &drains, row);
		else if (with_removed)
			all.items[all.count++] = removed_node(&drains, row);
	}
	for (uint32_t i = 0; i < nodes.count; i++)
		all.items[all.count++] = nodes.items[i];
	qsort(all.items, all.count, sizeof(*all.items), compare_names);
	slurm_nodes_add_problems(&all);
	return all;
}

static const char *read_features(const struct table *members, uint32_t row)
{
	struct listing_cell labels = column_read(members, row, &member_columns[MEMBER_LABELS]),
			    label;
	struct words features = {0};

	while (listing_list_next(&labels, &label)) {
		struct bytes value;
		const struct bytes name = bytes_split(label.text, '=', &value);

		if (bytes_equal(value, BYTES("yes")))
			words_add(&features, slurm_copy(name));
	}
	return features.count > 0 ? words_join(&features, ",") : NULL;
}

void slurm_nodes_add_features(const struct slurm_nodes *nodes)
{
	const struct members_request request = {.view = VIEW_ALL};
	AUTO_TABLE members = {0};

	slurm_read_pages(&(struct pages){.method = RPC_MEMBERS,
					 .arguments = ARGUMENTS(members_request_encode, &request)},
			 &members);
	for (uint32_t row = 0; row < members.row_count; row++) {
		const char *features = read_features(&members, row);
		const char *id = slurm_cell_text(&members, row, &member_columns[MEMBER_ID]);

		for (uint32_t i = 0; features && i < nodes->count; i++)
			if (strcmp(nodes->items[i].id, id) == 0)
				nodes->items[i].features = features;
	}
}

const struct slurm_node_info *slurm_nodes_find(const struct slurm_nodes *nodes, const char *name)
{
	return bsearch(&(struct slurm_node_info){.name = name}, nodes->items, nodes->count,
		       sizeof(*nodes->items), compare_names);
}

struct words slurm_nodes_names(const struct slurm_nodes *nodes)
{
	struct words names = {0};

	for (uint32_t i = 0; i < nodes->count; i++)
		words_add(&names, nodes->items[i].name);
	return names;
}

const char *slurm_node_gres(const struct slurm_node_info *node)
{
	return node->gpus ? slurm_printf("gpu:%u", node->gpus) : "(null)";
}

struct words slurm_partitions_read(void)
{
	struct words names = {0};
	AUTO_TABLE groups = {0};

	words_add(&names, SLURM_DEFAULT_PARTITION);
	slurm_read_pages(&(struct pages){.method = RPC_GROUPS}, &groups);
	for (uint32_t row = 0; row < groups.row_count; row++) {
		const char *name = slurm_cell_text(&groups, row, &group_columns[GROUP_NAME]);

		if (strcmp(name, SLURM_DEFAULT_PARTITION) != 0)
			words_add(&names, name);
	}
	return names;
}

/* A group's listing has all workers, with the members first. */
struct member_list {
	struct group_request group;
	struct words ids;
	const char *cursor; /* NULL unless more members may follow */
};

static void add_member_ids(struct member_list *list, const struct table *page)
{
	const uint32_t earlier_count = list->ids.count;

	for (uint32_t row = 0; row < page->row_count; row++)
		if (number(page, row, CANDIDATE_FITS))
			words_add(&list->ids, text(page, row, CANDIDATE_ID));
	const bool has_only_members = list->ids.count - earlier_count == page->row_count;

	list->cursor = has_only_members && page->next.len > 0 ? slurm_copy(page->next) : NULL;
}

static enum err encode_group(void *context, uint32_t item, struct buffer *arguments)
{
	const struct member_list *lists = context;

	return group_request_encode(&lists[item].group, arguments);
}

static bool handle_first_page(void *context, uint32_t item, const struct rpc_response *response)
{
	struct member_list *lists = context;
	AUTO_TABLE page = {0};

	if (slurm_response_table(*response, &page))
		add_member_ids(&lists[item], &page);
	return true;
}

static void read_later_pages(struct member_list *list)
{
	while (list->cursor) {
		struct pages pages = {.method = RPC_GROUP,
				      .arguments = ARGUMENTS(group_request_encode, &list->group)};
		AUTO_TABLE page = {0};

		snprintf(pages.query.cursor, sizeof(pages.query.cursor), "%s", list->cursor);
		if (!slurm_read_page(&pages, &page))
			return;
		add_member_ids(list, &page);
	}
}

static struct slurm_nodes find_members(struct member_list *list, const struct slurm_nodes *all)
{
	read_later_pages(list);
	const struct words ids = list->ids;
	struct slurm_nodes members = {.items = slurm_allocate(ids.count, sizeof(*all->items))};

	if (ids.count > 1)
		qsort(ids.items, ids.count, sizeof(*ids.items), string_order);
	for (uint32_t i = 0; i < all->count && members.count < ids.count; i++)
		if (bsearch(&all->items[i].id, ids.items, ids.count, sizeof(*ids.items),
			    string_order))
			members.items[members.count++] = all->items[i];
	return members;
}

struct slurm_nodes *slurm_partitions_read_nodes(const struct words *names,
						const struct slurm_nodes *all)
{
	struct slurm_nodes *members = slurm_allocate(names->count, sizeof(*members));
	struct member_list *lists = slurm_allocate(names->count, sizeof(*lists));
	struct pipeline requests = {.method = RPC_GROUP,
				    .context = lists,
				    .encode = encode_group,
				    .handle = handle_first_page};

	for (uint32_t i = 0; i < names->count; i++) {
		if (strcmp(names->items[i], SLURM_DEFAULT_PARTITION) == 0)
			continue;
		struct group_request *group = &lists[requests.item_count++].group;

		snprintf(group->name, sizeof(group->name), "%s", names->items[i]);
	}
	slurm_try_each(&requests);
	for (uint32_t i = 0; i < names->count; i++) {
		const bool is_default = strcmp(names->items[i], SLURM_DEFAULT_PARTITION) == 0;

		members[i] = is_default ? *all : find_members(lists++, all);
	}
	return members;
}
