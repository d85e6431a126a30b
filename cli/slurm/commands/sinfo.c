/* sinfo: list partitions, which are worker groups, and their nodes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/slurm/commands.h"
#include "cli/slurm/listings/format.h"
#include "cli/slurm/listings/nodes.h"
#include "cli/slurm/listings/reservations.h"
#include "cli/slurm/options/query_options.h"
#include "cli/slurm/options/request.h"
#include "core/base/grow.h"

const struct slurm_option sinfo_options[] = {
	{"format", 'o', .type = SLURM_VALUE},
	{"Format", 'O', .type = SLURM_VALUE},
	{"list-reasons", .letter = 'R'},
	{"long", .letter = 'l', .is_recent = true},
	{"Node", .letter = 'N'},
	{"nodes", 'n', .type = SLURM_VALUE, .is_filter = true},
	{"noheader", .letter = 'h'},
	{"partition", 'p', .type = SLURM_VALUE, .is_filter = true},
	{"reservation", .letter = 'T', .is_recent = true},
	{"states", 't', .type = SLURM_VALUE, .is_filter = true},
	{"summarize", .letter = 's'},
	{"all", 'a', .has_no_effect = true},
	{"exact", 'e', .has_no_effect = true},
	{0},
};

static const struct query_variable variables[] = {
	{"SINFO_FORMAT", "format", .overridden_by = "Format list-reasons long Node summarize"},
	{"SINFO_PARTITION", "partition", .is_filter = true},
	{.name = "SINFO_SORT"},
	{0},
};

/* Nodes share a row if their fields before NODE_COUNT are equal. The others are totals. */
enum {
	FIXED, /* the field's text */
	PARTITION,
	PARTITION_NAME,
	STATE,
	STATE_LONG,
	HOST,
	CPUS,
	CPU_LAYOUT,
	MEMORY,
	REASON,
	REASON_TIME,
	REASON_USER,
	REASON_USER_LONG,
	GPUS,
	GPUS_USED,
	WEIGHT,
	NODE_COUNT,
	NODE_LIST,
	NODE_STATES,
	USABLE_NODE_STATES,
	CPU_STATES,
	FIELD_COUNT
};

static const struct slurm_field fields[] = {
	{FIXED, 'a', "Available", "AVAIL", .text = "up"},
	{CPUS, 'c', "CPUs", .title = "CPUS"},
	{CPU_STATES, 'C', "CPUsState", .title = "CPUS(A/I/O/T)"},
	{FIXED, 'f', "Features", "AVAIL_FEATURES", .text = "N/A"},
	{GPUS, 'G', "Gres", .title = "GRES"},
	{GPUS_USED, 0, "GresUsed", .title = "GRES_USED"},
	{MEMORY, 'm', "Memory", .title = "MEMORY"},
	{NODE_STATES, 'F', "NodeAIOT", .title = "NODES(A/I/O/T)"},
	{HOST, 'n', "NodeHost", .title = "HOSTNAMES"},
	{NODE_LIST, 'N', "NodeList", .title = "NODELIST"},
	{NODE_COUNT, 'D', "Nodes", .title = "NODES"},
	{PARTITION, 'P', "Partition", .title = "PARTITION"},
	{PARTITION_NAME, 'R', "PartitionName", .title = "PARTITION"},
	{REASON, 'E', "Reason", .title = "REASON"},
	{STATE, 't', "StateCompact", .title = "STATE"},
	{STATE_LONG, 'T', "StateLong", .title = "STATE"},
	{FIXED, 'l', "Time", "TIMELIMIT", .text = "infinite"},
	{REASON_TIME, 'H', "TimeStamp", .title = "TIMESTAMP"},
	{REASON_USER, 'u', "User", .title = "USER"},
	/* An abbreviation selects the first match, so the rarer fields come last. */
	{FIXED, 'd', "Disk", "TMP_DISK", .text = "0"},
	{FIXED, 'g', "Groups", "GROUPS", .text = "all"},
	{USABLE_NODE_STATES, 'A', "NodeAI", .title = "NODES(A/I)"},
	{FIXED, 'h', "OverSubscribe", "OVERSUBSCRIBE", .text = "NO"},
	{FIXED, 'r', "Root", "ROOT", .text = "no"},
	{FIXED, 's', "Size", "JOB_SIZE", .text = "1-infinite"},
	{CPU_LAYOUT, 'z', "SocketCoreThread", .title = "S:C:T"},
	{REASON_USER_LONG, 'U', "UserLong", .title = "USER"},
	{WEIGHT, 'w', "Weight", .title = "WEIGHT"},
	{0},
};

/* A bit for each enum slurm_node_state, and one more. */
#define IN(state)      (1u << SLURM_NODE_##state)
#define NOT_RESPONDING (IN(IDLE) << 1)
/* A node in a maintenance reservation has its bits in the upper half. */
#define IN_MAINTENANCE(states) ((states) << 16)

/* What --states selects, which follows Slurm. An abbreviation stands for the first match. */
static const struct {
	const char *name;
	uint32_t states;
} state_filters[] = {
	{"allocated", IN(ALLOCATED) | IN(MIXED) | IN(DRAINING)},
	{"all", UINT32_MAX},
	{"down", IN(DOWN) | IN(DRAINED_DOWN)},
	{"drain", IN(DRAINING) | IN(DRAINED) | IN(DRAINED_DOWN)},
	{"drained", IN(DRAINED) | IN(DRAINED_DOWN)},
	{"draining", IN(DRAINING)},
	{"drng", IN(DRAINING)},
	{"idle", IN(IDLE) | IN(DRAINED)},
	{"mixed", IN(MIXED)},
	{"no_respond", NOT_RESPONDING},
	{"maintenance", IN_MAINTENANCE(UINT32_MAX)},
	{"reserved", IN_MAINTENANCE(UINT32_MAX)},
	{"resv", IN_MAINTENANCE(UINT32_MAX)},
};

/* Slurm's states that no node has here. */
#define OTHER_STATES                                                                               \
	"cloud completing failing future futr npc perfctrs planned power_down "                    \
	"powered_down power_up powering_down powering_up reboot^ reboot_issued reboot_requested "  \
	"unknown"

enum usage { ALLOCATED, IDLE, OTHER, USAGE_COUNT };

struct node_row {
	const char *cells[FIELD_COUNT];
	struct words nodes;
	uint64_t node_usage[USAGE_COUNT], cpu_usage[USAGE_COUNT];
	uint32_t partition;          /* its position */
	enum slurm_node_state state; /* of the first node */
};

struct report {
	const struct slurm_options *options;
	struct slurm_format format;
	struct words wanted_nodes;
	uint32_t wanted_states;
	struct node_row *rows;
	size_t row_count, row_capacity;
};

static bool has_option(const struct report *r, const char *name)
{
	return slurm_option(r->options, name) != NULL;
}

/* --- Filters --- */

static uint32_t parse_state(const char *name)
{
	const struct words others = words_split(OTHER_STATES, " ");

	if (strcasecmp(name, "all") == 0)
		return UINT32_MAX;
	for (size_t i = 0; i < sizeof(state_filters) / sizeof(*state_filters); i++)
		if (strncasecmp(state_filters[i].name, name, strlen(name)) == 0)
			return state_filters[i].states | IN_MAINTENANCE(state_filters[i].states);
	for (uint32_t i = 0; i < others.count; i++)
		if (strncasecmp(others.items[i], name, strlen(name)) == 0)
			return 0;
	exit(slurm_fail("`%s` is not a state of a node", name));
}

static uint32_t states_of(const struct slurm_node_info *node)
{
	const uint32_t states = 1u << node->state | (node->is_responding ? 0 : NOT_RESPONDING);

	return node->reservation ? IN_MAINTENANCE(states) : states;
}

/* A node must be in one of the states of `a,b`, and in all those of `a&b`. */
static uint32_t parse_states(const char *list)
{
	const bool needs_all = strchr(list, '&');
	const struct words names = words_split(list, needs_all ? "&" : ",");
	uint32_t states = needs_all ? UINT32_MAX : 0;

	for (uint32_t i = 0; i < names.count; i++) {
		uint32_t named = parse_state(names.items[i]);

		if (named & IN(DOWN)) /* only such a node can be without response */
			named |= NOT_RESPONDING | IN_MAINTENANCE(NOT_RESPONDING);
		states = needs_all ? states & named : states | named;
	}
	return states;
}

static bool is_wanted(const struct report *r, const struct slurm_node_info *node)
{
	const bool lists_problems = has_option(r, "list-reasons") && !has_option(r, "states");

	return ((states_of(node) & r->wanted_states) || (lists_problems && node->has_problem)) &&
	       (!has_option(r, "nodes") || words_contain(&r->wanted_nodes, node->name));
}

/* --- Rows --- */

static struct node_row empty_row(const char *partition, uint32_t position)
{
	const bool is_default = strcmp(partition, SLURM_DEFAULT_PARTITION) == 0;

	return (struct node_row){
		.partition = position,
		.cells = {[PARTITION] = slurm_printf("%s%s", partition, is_default ? "*" : ""),
			  [PARTITION_NAME] = partition,
			  [STATE] = "n/a",
			  [STATE_LONG] = "n/a",
			  [HOST] = "",
			  [CPUS] = "0",
			  [CPU_LAYOUT] = "0:0:0",
			  [MEMORY] = "0",
			  [REASON] = "none",
			  [REASON_TIME] = "Unknown",
			  [REASON_USER] = "Unknown",
			  [REASON_USER_LONG] = "Unknown",
			  [GPUS] = "(null)",
			  [GPUS_USED] = "gpu:0",
			  [WEIGHT] = "0"}};
}

/* As in Slurm, `$` takes the place of `*`. */
static const char *state_text(const struct slurm_node_info *node, const char *name)
{
	if (!node->reservation)
		return name;
	if (node->state == SLURM_NODE_IDLE)
		return "maint";
	return slurm_printf("%.*s$", (int)strcspn(name, "*"), name);
}

static void describe_node(const struct slurm_node_info *node, struct node_row *out)
{
	static const struct {
		const char *name, *long_name;
		enum usage usage;
	} states[] = {[SLURM_NODE_DOWN] = {"down", "down", OTHER},
		      [SLURM_NODE_DRAINED_DOWN] = {"drain*", "drained*", OTHER},
		      [SLURM_NODE_DRAINING] = {"drng", "draining", ALLOCATED},
		      [SLURM_NODE_DRAINED] = {"drain", "drained", OTHER},
		      [SLURM_NODE_MIXED] = {"mix", "mixed", ALLOCATED},
		      [SLURM_NODE_ALLOCATED] = {"alloc", "allocated", ALLOCATED},
		      [SLURM_NODE_IDLE] = {"idle", "idle", IDLE}};

	out->state = node->state;
	out->cells[STATE] = state_text(node, states[node->state].name);
	out->cells[STATE_LONG] = state_text(node, states[node->state].long_name);
	out->cells[HOST] = node->name;
	out->cells[CPUS] = slurm_decimal(node->cpus);
	out->cells[CPU_LAYOUT] = slurm_printf("%" PRIu64 ":1:1", node->cpus);
	out->cells[MEMORY] = slurm_decimal(node->memory_mib);
	out->cells[GPUS] = slurm_node_gres(node);
	out->cells[GPUS_USED] = slurm_printf("gpu:%u", node->gpus_used);
	out->cells[WEIGHT] = "1";
	if (node->reason)
		out->cells[REASON] = node->reason;
	if (node->drain.time) {
		out->cells[REASON_TIME] = node->drain.time;
		out->cells[REASON_USER] = node->drain.user;
		out->cells[REASON_USER_LONG] = node->drain.user_with_uid;
	}
	words_add(&out->nodes, node->name);
	out->node_usage[states[node->state].usage] = 1;
	out->cpu_usage[ALLOCATED] = node->cpus_used;
	out->cpu_usage[node->state < SLURM_NODE_MIXED ? OTHER : IDLE] =
		node->cpus - node->cpus_used;
}

static bool shares_row(const struct report *r, const struct node_row *a, const struct node_row *b)
{
	for (uint32_t i = 0; i < r->format.count; i++) {
		const int id = r->format.columns[i].field->id;

		if (id != FIXED && id < NODE_COUNT && strcmp(a->cells[id], b->cells[id]) != 0)
			return false;
	}
	return true;
}

static struct node_row *find_shared_row(const struct report *r, const struct node_row *row)
{
	if (has_option(r, "Node"))
		return NULL;
	for (uint32_t i = 0; i < r->row_count; i++)
		if (shares_row(r, &r->rows[i], row))
			return &r->rows[i];
	return NULL;
}

static void append_row(struct report *r, const struct node_row *row)
{
	GROW(r->rows, r->row_capacity, r->row_count + 1, 16);
	r->rows[r->row_count++] = *row;
}

static void add_node(struct report *r, struct node_row row, const struct slurm_node_info *node)
{
	describe_node(node, &row);
	struct node_row *shared = find_shared_row(r, &row);

	if (!shared) {
		append_row(r, &row);
		return;
	}
	if (words_contain(&shared->nodes, node->name)) /* from another partition */
		return;
	words_add(&shared->nodes, node->name);
	for (int i = 0; i < USAGE_COUNT; i++) {
		shared->node_usage[i] += row.node_usage[i];
		shared->cpu_usage[i] += row.cpu_usage[i];
	}
}

static bool lists_partitions(const struct report *r)
{
	for (uint32_t i = 0; i < r->format.count; i++) {
		const int id = r->format.columns[i].field->id;

		if (id == PARTITION || id == PARTITION_NAME)
			return !has_option(r, "Node");
	}
	return false;
}

static void add_partition(struct report *r, const struct node_row *empty,
			  const struct slurm_nodes *members)
{
	bool has_nodes = false;

	for (uint32_t i = 0; i < members->count; i++)
		if (is_wanted(r, &members->items[i])) {
			add_node(r, *empty, &members->items[i]);
			has_nodes = true;
		}
	if (!has_nodes && lists_partitions(r))
		append_row(r, empty);
}

static int compare_by_node(const void *left, const void *right)
{
	const struct node_row *a = left, *b = right;
	const int order = strverscmp(a->cells[HOST], b->cells[HOST]);

	return order ? order : (int)a->partition - (int)b->partition;
}

static int compare_by_partition(const void *left, const void *right)
{
	const struct node_row *a = left, *b = right;

	if (a->partition != b->partition)
		return (int)a->partition - (int)b->partition;
	if (a->state != b->state)
		return (int)a->state - (int)b->state;
	return compare_by_node(left, right);
}

/* --- Output --- */

static const char *usage_text(const uint64_t *usage)
{
	return slurm_printf("%" PRIu64 "/%" PRIu64 "/%" PRIu64 "/%" PRIu64, usage[ALLOCATED],
			    usage[IDLE], usage[OTHER],
			    usage[ALLOCATED] + usage[IDLE] + usage[OTHER]);
}

static void print_row(const struct slurm_format *format, struct node_row *row)
{
	const char *cells[SLURM_COLUMNS_MAX];

	row->cells[NODE_COUNT] = slurm_decimal(row->nodes.count);
	row->cells[NODE_LIST] = words_join(&row->nodes, ",");
	row->cells[NODE_STATES] = usage_text(row->node_usage);
	row->cells[USABLE_NODE_STATES] = slurm_printf(
		"%" PRIu64 "/%" PRIu64, row->node_usage[ALLOCATED], row->node_usage[IDLE]);
	row->cells[CPU_STATES] = usage_text(row->cpu_usage);
	for (uint32_t i = 0; i < format->count; i++) {
		const struct slurm_field *field = format->columns[i].field;

		cells[i] = field->id == FIXED ? field->text : row->cells[field->id];
	}
	slurm_format_print(format, cells);
}

/* The default formats are as wide as the longest names. */
static const char *default_format(const struct report *r, const struct words *partitions,
				  const struct slurm_nodes *nodes)
{
	const bool is_long = has_option(r, "long");
	size_t partition_width = 9, node_width = 8, reason_width = 20;

	for (uint32_t i = 0; i < partitions->count; i++)
		partition_width = MAX(partition_width, strlen(partitions->items[i]));
	for (uint32_t i = 0; i < nodes->count; i++) {
		node_width = MAX(node_width, strlen(nodes->items[i].name));
		if (nodes->items[i].reason)
			reason_width = MAX(reason_width, strlen(nodes->items[i].reason));
	}
	if (has_option(r, "summarize"))
		return slurm_printf("%%%zuP %%.5a %%.10l %%.16F %%N", partition_width);
	if (has_option(r, "Node") && is_long)
		return slurm_printf("%%%zuN  %%.6D %%.%zuP %%.11T %%4c %%.8z %%.6m %%.8d %%.6w "
				    "%%.8f %%%zuE",
				    node_width, partition_width, reason_width);
	if (has_option(r, "Node"))
		return slurm_printf("%%%zuN  %%.6D %%.%zuP %%6t", node_width, partition_width);
	if (has_option(r, "list-reasons"))
		return slurm_printf("%%%zuE %s %%N", reason_width,
				    is_long ? "%12U %19H %6t" : "%9u %19H");
	return slurm_printf("%%%zuP %%.5a %%.10l %s %%N", partition_width,
			    is_long ? "%.10s %.4r %.8h %.10g %.6D %.11T" : "%.6D %.6t");
}

static void print_report(struct report *r)
{
	if (r->row_count > 1)
		qsort(r->rows, r->row_count, sizeof(*r->rows),
		      has_option(r, "Node") ? compare_by_node : compare_by_partition);
	if (!has_option(r, "noheader"))
		slurm_format_print_header(&r->format, has_option(r, "long"));
	for (uint32_t i = 0; i < r->row_count; i++)
		print_row(&r->format, &r->rows[i]);
}

int sinfo_run(struct slurm_options *options)
{
	struct report r = {.options = options, .wanted_states = UINT32_MAX};

	query_variables_read(options, variables);
	query_warn_of_other_clusters(NULL);
	if (options->arguments.count > 0 ||
	    !slurm_parse_hosts(slurm_option(options, "nodes"), &r.wanted_nodes))
		return slurm_fail("it takes no arguments, and --nodes takes a list of nodes");
	if (has_option(&r, "reservation"))
		return slurm_reservations_list(!has_option(&r, "noheader"));
	if (has_option(&r, "states"))
		r.wanted_states = parse_states(slurm_option(options, "states"));
	else if (has_option(&r, "list-reasons"))
		r.wanted_states = parse_states("down,drain");
	const struct words wanted = words_split(slurm_option(options, "partition"), ",");
	/* A removed machine is no longer a part of the cluster, so only a search finds it. */
	const struct slurm_nodes nodes =
		slurm_nodes_read_drains(r.wanted_states != UINT32_MAX || has_option(&r, "nodes"));
	const struct words partitions = slurm_partitions_read();
	const char *error = slurm_format_parse(fields, slurm_option(options, "format"),
					       slurm_option(options, "Format"),
					       default_format(&r, &partitions, &nodes), &r.format);

	if (error)
		return slurm_fail("%s", error);
	slurm_reservations_mark_nodes(&nodes);
	struct words shown = {0};

	for (uint32_t i = 0; i < partitions.count; i++)
		if (!has_option(&r, "partition") || words_contain(&wanted, partitions.items[i]))
			words_add(&shown, partitions.items[i]);
	const struct slurm_nodes *members = slurm_partitions_read_nodes(&shown, &nodes);

	for (uint32_t i = 0; i < shown.count; i++) {
		const struct node_row empty = empty_row(shown.items[i], i);

		add_partition(&r, &empty, &members[i]);
	}
	print_report(&r);
	free(r.rows);
	return 0;
}
