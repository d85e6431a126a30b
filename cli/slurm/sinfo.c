/* sinfo: list partitions, which are worker groups, and their nodes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/format.h"
#include "cli/slurm/request.h"
#include "sched/api/groups.h"
#include "sched/api/worker_columns.h"

const struct slurm_option sinfo_options[] = {
	{"format", 'o', .type = SLURM_VALUE, .variable = "SINFO_FORMAT"},
	{"Format", 'O', .type = SLURM_VALUE},
	{"list-reasons", .letter = 'R'},
	{"Node", .letter = 'N'},
	{"nodes", 'n', .type = SLURM_LIST},
	{"noheader", .letter = 'h'},
	{"partition", 'p', .type = SLURM_LIST},
	{"states", 't', .type = SLURM_LIST},
	{"summarize", .letter = 's'},
	{"all", 'a', .has_no_effect = true},
	{"exact", 'e', .has_no_effect = true},
	{0},
};

/* Nodes share a row if their fields before NODE_COUNT are equal. The others are totals. */
enum {
	PARTITION,
	PARTITION_NAME,
	AVAILABLE,
	TIME_LIMIT,
	STATE,
	STATE_LONG,
	HOST,
	CPUS,
	MEMORY,
	REASON,
	REASON_USER,
	REASON_TIME,
	GPUS,
	GPUS_USED,
	FEATURES,
	NODE_COUNT,
	NODE_LIST,
	NODE_STATES,
	CPU_STATES,
	FIELD_COUNT
};

static const struct slurm_field fields[] = {
	{AVAILABLE, 'a', "Available", .title = "AVAIL"},
	{CPUS, 'c', "CPUs", .title = "CPUS"},
	{CPU_STATES, 'C', "CPUsState", .title = "CPUS(A/I/O/T)"},
	{FEATURES, 'f', "Features", .title = "AVAIL_FEATURES"},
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
	{TIME_LIMIT, 'l', "Time", .title = "TIMELIMIT"},
	{REASON_TIME, 'H', "TimeStamp", .title = "TIMESTAMP"},
	{REASON_USER, 'u', "User", .title = "USER"},
	{0},
};

enum usage { ALLOCATED, IDLE, OTHER, USAGE_COUNT };

struct node_row {
	const char *cells[FIELD_COUNT];
	struct words nodes;
	uint64_t node_usage[USAGE_COUNT], cpu_usage[USAGE_COUNT];
	struct node_row *next;
};

struct report {
	const struct slurm_options *options;
	struct slurm_format format;
	struct table workers;
	struct words wanted_nodes, wanted_states;
	struct node_row *rows;
};

static const char *text(const struct report *r, uint32_t row, enum worker_column column)
{
	return slurm_cell_text(&r->workers, row, &worker_columns[column]);
}

static uint64_t number(const struct report *r, uint32_t row, enum worker_column column)
{
	return slurm_cell_number(&r->workers, row, &worker_columns[column]);
}

static const char *gpus_text(const struct report *r, uint32_t row, enum worker_column column)
{
	const uint32_t gpus = slurm_cell_gpus(&r->workers, row, &worker_columns[column]);

	return gpus || column != WORKER_RESOURCES_TOTAL ? slurm_printf("gpu:%u", gpus) : "(null)";
}

static void describe_node(const struct report *r, uint32_t row, struct node_row *out)
{
	static const char *const states[][2] = {{"down", "down"},       {"drain", "drained"},
						{"drng", "draining"},   {"idle", "idle"},
						{"alloc", "allocated"}, {"mix", "mixed"}};
	const char *status = text(r, row, WORKER_STATUS), *reason = text(r, row, WORKER_REASON);
	const uint64_t cpus = number(r, row, WORKER_CPU_TOTAL) / 100,
		       used = number(r, row, WORKER_SLOTS_USED);
	const uint64_t reserved = MIN(howmany(number(r, row, WORKER_CPU_RESERVED), 100), cpus);
	/* An unhealthy worker finishes its jobs. */
	const bool is_draining =
		strcmp(status, "draining") == 0 || (strcmp(status, "unhealthy") == 0 && used > 0);
	size_t state = used >= number(r, row, WORKER_SLOTS_TOTAL) || reserved == cpus ? 4 : 5;

	if (!is_draining && strcmp(status, "connected") != 0)
		state = 0;
	else if (is_draining || !number(r, row, WORKER_ENABLED))
		state = used ? 2 : 1;
	else if (used == 0)
		state = 3;
	out->cells[STATE] = states[state][0];
	out->cells[STATE_LONG] = states[state][1];
	out->cells[HOST] = text(r, row, WORKER_NAME);
	out->cells[CPUS] = slurm_decimal(cpus);
	out->cells[MEMORY] = slurm_decimal(number(r, row, WORKER_MEMORY_TOTAL) >> 20);
	out->cells[GPUS] = gpus_text(r, row, WORKER_RESOURCES_TOTAL);
	out->cells[GPUS_USED] = gpus_text(r, row, WORKER_RESOURCES_RESERVED);
	if (reason[0])
		out->cells[REASON] = reason;
	else if (state < 3)
		out->cells[REASON] = strcmp(status, "connected") == 0 ? "disabled" : status;
	words_add(&out->nodes, out->cells[HOST]);
	out->node_usage[state < 3 ? OTHER : state == 3 ? IDLE : ALLOCATED] = 1;
	out->cpu_usage[ALLOCATED] = reserved;
	out->cpu_usage[state < 3 ? OTHER : IDLE] = cpus - reserved;
}

static bool shares_row(const struct report *r, const struct node_row *a, const struct node_row *b)
{
	for (uint32_t i = 0; i < r->format.count; i++) {
		const int id = r->format.columns[i].field->id;

		if (id < NODE_COUNT && strcmp(a->cells[id], b->cells[id]) != 0)
			return false;
	}
	return !slurm_option(r->options, "Node");
}

static void add_row(struct report *r, const struct node_row *row)
{
	struct node_row **place = &r->rows;

	while (*place && !shares_row(r, *place, row))
		place = &(*place)->next;
	if (!*place) {
		*place = slurm_allocate(1, sizeof(*row));
		**place = *row;
	} else if (row->nodes.count > 0 && !words_contain(&(*place)->nodes, row->nodes.items[0])) {
		words_add(&(*place)->nodes, row->nodes.items[0]);
		for (int i = 0; i < USAGE_COUNT; i++) {
			(*place)->node_usage[i] += row->node_usage[i];
			(*place)->cpu_usage[i] += row->cpu_usage[i];
		}
	}
}

static struct words read_members(const char *partition)
{
	struct group_request group = {0};
	struct words ids = {0};
	AUTO_TABLE members = {0};

	snprintf(group.name, sizeof(group.name), "%s", partition);
	if (!slurm_read_table(RPC_GROUP, ARGUMENTS(group_request_encode, &group), &members))
		return ids;
	for (uint32_t row = 0; row < members.row_count; row++)
		if (slurm_cell_number(&members, row, &worker_columns[CANDIDATE_FITS]))
			words_add(&ids,
				  slurm_cell_text(&members, row, &worker_columns[CANDIDATE_ID]));
	return ids;
}

static int compare_names(const void *left, const void *right, void *report)
{
	return strverscmp(text(report, *(const uint32_t *)left, WORKER_NAME),
			  text(report, *(const uint32_t *)right, WORKER_NAME));
}

/* As in Slurm, `allocated` includes mixed nodes, and `drain` those that still run jobs. */
static bool has_state(const struct words *wanted, const char *state)
{
	const bool is_draining = !strcmp(state, "draining") || !strcmp(state, "drained");

	return wanted->count == 0 || words_contain(wanted, "all") || words_contain(wanted, state) ||
	       (!strcmp(state, "mixed") && words_contain(wanted, "allocated")) ||
	       (is_draining && words_contain(wanted, "drain"));
}

/* The state that `name` abbreviates, or NULL. No node has most of Slurm's states here. */
static const char *find_state(const char *name)
{
	const struct words known = words_split(
		"all allocated cloud completing down drain drained draining failing future idle "
		"mixed maintenance no_respond npc perfctrs planned power_down powered_down "
		"power_up "
		"powering_down powering_up reboot^ reboot_issued reboot_requested reserved resv "
		"unknown",
		" ");

	if (strcasecmp(name, "drng") == 0)
		return "draining";
	for (uint32_t i = 0; i < known.count; i++)
		if (strncasecmp(known.items[i], name, strlen(name)) == 0)
			return known.items[i];
	return NULL;
}

static void add_partition(struct report *r, const char *name)
{
	const bool is_default = strcmp(name, SLURM_DEFAULT_PARTITION) == 0;
	const struct node_row empty = {.cells = {slurm_printf("%s%s", name, is_default ? "*" : ""),
						 name, "up", "infinite", "n/a", "n/a", "", "0", "0",
						 "none", "Unknown", "Unknown", "(null)", "gpu:0",
						 "N/A"}};
	uint32_t *order = slurm_allocate(r->workers.row_count, sizeof(*order)), count = 0;
	struct words members = {0};

	if (!is_default)
		members = read_members(name);
	for (uint32_t i = 0; i < r->workers.row_count; i++)
		if (is_default || words_contain(&members, text(r, i, WORKER_ID)))
			order[count++] = i;
	qsort_r(order, count, sizeof(*order), compare_names, r);
	for (uint32_t i = 0; i < count; i++) {
		struct node_row row = empty;

		describe_node(r, order[i], &row);
		if (has_state(&r->wanted_states, row.cells[STATE_LONG]) &&
		    (r->wanted_nodes.count == 0 ||
		     words_contain(&r->wanted_nodes, row.cells[HOST])))
			add_row(r, &row);
	}
	if (count == 0 && !slurm_option(r->options, "Node") &&
	    !slurm_option(r->options, "list-reasons"))
		add_row(r, &empty);
}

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
	row->cells[CPU_STATES] = usage_text(row->cpu_usage);
	for (uint32_t i = 0; i < format->count; i++)
		cells[i] = row->cells[format->columns[i].field->id];
	slurm_format_print(format, cells);
}

/* The default formats are as wide as the longest names. */
static const char *default_format(const struct report *r, const struct words *partitions)
{
	size_t partition_width = 9, node_width = 8, reason_width = 20;

	for (uint32_t i = 0; i < partitions->count; i++)
		partition_width = MAX(partition_width, strlen(partitions->items[i]));
	for (uint32_t i = 0; i < r->workers.row_count; i++) {
		node_width = MAX(node_width, strlen(text(r, i, WORKER_NAME)));
		reason_width = MAX(reason_width, strlen(text(r, i, WORKER_REASON)));
	}
	if (slurm_option(r->options, "list-reasons"))
		return slurm_printf("%%%zuE %%9u %%19H %%N", reason_width);
	if (slurm_option(r->options, "Node"))
		return slurm_printf("%%%zuN  %%.6D %%.%zuP %%6t", node_width, partition_width);
	return slurm_printf("%%%zuP %%.5a %%.10l %s %%N", partition_width,
			    slurm_option(r->options, "summarize") ? "%.16F" : "%.6D %.6t");
}

int sinfo_run(struct slurm_options *options)
{
	const struct words wanted = words_split(slurm_option(options, "partition"), ",");
	const struct words states = words_split(slurm_option(options, "states"), ",");
	const char *letters = slurm_option(options, "format"),
		   *names = slurm_option(options, "Format");
	struct words partitions = words_split(SLURM_DEFAULT_PARTITION, ",");
	static struct report r;
	AUTO_TABLE groups = {0};

	r.options = options;
	if (options->arguments.count > 0 ||
	    !slurm_parse_hosts(slurm_option(options, "nodes"), &r.wanted_nodes))
		return slurm_fail("it takes no arguments, and --nodes takes a list of nodes");
	for (uint32_t i = 0; i < states.count; i++) {
		const char *state = find_state(states.items[i]);

		if (!state)
			return slurm_fail("`%s` is not a state of a node", states.items[i]);
		words_add(&r.wanted_states, state);
	}
	if (states.count == 0 && slurm_option(options, "list-reasons"))
		r.wanted_states = words_split("down,drain", ",");
	slurm_read_pages(&(struct pages){.method = RPC_WORKERS}, &r.workers);
	slurm_read_pages(&(struct pages){.method = RPC_GROUPS}, &groups);
	for (uint32_t row = 0; row < groups.row_count; row++)
		if (strcmp(slurm_cell_text(&groups, row, &group_columns[GROUP_NAME]),
			   SLURM_DEFAULT_PARTITION) != 0)
			words_add(&partitions,
				  slurm_cell_text(&groups, row, &group_columns[GROUP_NAME]));
	const char *error =
		names ? slurm_format_parse_names(fields, names, &r.format)
		      : slurm_format_parse_letters(
				fields, letters ? letters : default_format(&r, &partitions),
				&r.format);

	if (error)
		return slurm_fail("%s", error);
	for (uint32_t i = 0; i < partitions.count; i++)
		if (wanted.count == 0 || words_contain(&wanted, partitions.items[i]))
			add_partition(&r, partitions.items[i]);
	if (!slurm_option(options, "noheader"))
		slurm_format_print(&r.format, NULL);
	for (struct node_row *row = r.rows; row; row = row->next)
		print_row(&r.format, row);
	return 0;
}
