/* scontrol show: jobs, nodes, partitions, host names and the configuration. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/slurm/commands.h"
#include "cli/slurm/commands/scontrol_record.h"
#include "cli/slurm/listings/job_fields.h"
#include "cli/slurm/listings/nodes.h"
#include "cli/slurm/listings/reservations.h"
#include "sched/shared/api/jobs.h"

/* In the notation of `squeue --Format`: each `,FIELD:` stands for a value. */
#define JOB_FORMAT_BEFORE_EXIT_CODE                                                                \
	",Name:\nUserId=,UserName:(,UserID:)\n"                                                    \
	"Priority=,PriorityLong: Account=,Account: QOS=,QOS:\nJobState=,State: Reason=,Reason:\n"  \
	"Restarts=,RestartCnt: ExitCode="
#define JOB_FORMAT_AFTER_EXIT_CODE                                                                 \
	",TimeUsed: TimeLimit=,TimeLimit:\n"                                                       \
	"SubmitTime=,SubmitTime:\nStartTime=,StartTime: EndTime=,EndTime:\n"                       \
	"Partition=,Partition:\nNodeList=,NodeList:\nBatchHost=,BatchHost:\n"                      \
	"NumNodes=,NumNodes: NumCPUs=,NumCPUs: NumTasks=,NumTasks: CPUs/Task=,MinCpus:\n"          \
	"Command=,Command:\nWorkDir=,WorkDir:\nComment=,Comment:\nStdErr=,StdErr:\nStdOut=,"       \
	"StdOut:"

/* --- Jobs --- */

struct job_printer {
	struct slurm_format format;
	bool one_line;
};

static void add_fields(struct job_printer *printer, const struct slurm_field *fields,
		       const char *text)
{
	const struct words lines = words_split(text, "\n");

	(void)slurm_format_parse_names(
		fields, words_join(&lines, scontrol_line_separator(printer->one_line)),
		&printer->format);
}

static void print_job(void *context, const struct slurm_job *job)
{
	const struct job_printer *printer = context;

	printf("JobId=%u", job->number);
	if (job->array_number)
		printf(" ArrayJobId=%u ArrayTaskId=%s", job->array_number, job->indexes);
	job_fields_print(&printer->format, job, STYLE_SCONTROL);
	if (!printer->one_line)
		putchar('\n');
}

static int show_jobs(const char *id, bool one_line)
{
	static const struct slurm_field exit_code[] = {{FIELD_EXIT_CODE, .name = "ExitCode"}, {0}};
	struct slurm_jobs jobs = {.ids = id, .states = id ? 0 : SLURM_ACTIVE_STATES};
	struct job_printer printer = {.format.prefix = " JobName=", .one_line = one_line};

	add_fields(&printer, squeue_fields, JOB_FORMAT_BEFORE_EXIT_CODE);
	add_fields(&printer, exit_code, "ExitCode:\nRunTime=");
	add_fields(&printer, squeue_fields, JOB_FORMAT_AFTER_EXIT_CODE);
	(void)slurm_jobs_visit(&jobs, print_job, &printer);
	if (jobs.count == 0 && id)
		return slurm_fail("Invalid job id specified");
	if (jobs.count == 0)
		puts("No jobs in the system");
	return 0;
}

/* --- Nodes and partitions --- */

static const char *node_state_text(const struct slurm_node_info *node)
{
	switch (node->state) {
	case SLURM_NODE_DOWN:
		return node->is_responding ? "DOWN" : "DOWN+NOT_RESPONDING";
	case SLURM_NODE_DRAINED_DOWN:
		return "DOWN+DRAIN+NOT_RESPONDING";
	case SLURM_NODE_DRAINING:
		return node->is_full ? "ALLOCATED+DRAIN" : "MIXED+DRAIN";
	case SLURM_NODE_DRAINED:
		return "IDLE+DRAIN";
	case SLURM_NODE_MIXED:
		return "MIXED";
	case SLURM_NODE_ALLOCATED:
		return "ALLOCATED";
	case SLURM_NODE_IDLE:
		break;
	}
	return "IDLE";
}

/* Amounts of 0 are left out. */
static const char *resources_text(uint64_t cpus, uint64_t memory_mib, uint32_t nodes, uint32_t gpus)
{
	struct words items = {0};

	if (cpus)
		words_add(&items, slurm_printf("cpu=%" PRIu64, cpus));
	if (memory_mib)
		words_add(&items, slurm_printf("mem=%s", job_fields_memory_text(memory_mib << 20)));
	if (nodes)
		words_add(&items, slurm_printf("node=%u", nodes));
	if (gpus)
		words_add(&items, slurm_printf("gres/gpu=%u", gpus));
	return words_join(&items, ",");
}

static void print_node(const struct slurm_node_info *node, const struct words *partitions,
		       bool one_line)
{
	const char *features = node->features ? node->features : "(null)";
	struct words lines = {0};

	words_add(&lines, slurm_printf("NodeName=%s", node->name));
	words_add(&lines, slurm_printf("CPUAlloc=%" PRIu64 " CPUEfctv=%" PRIu64 " CPUTot=%" PRIu64,
				       node->cpus_used, node->cpus, node->cpus));
	words_add(&lines, slurm_printf("AvailableFeatures=%s", features));
	words_add(&lines, slurm_printf("ActiveFeatures=%s", features));
	words_add(&lines, slurm_printf("Gres=%s", slurm_node_gres(node)));
	words_add(&lines, slurm_printf("NodeAddr=%s NodeHostName=%s", node->address, node->name));
	words_add(&lines, slurm_printf("RealMemory=%" PRIu64 " AllocMem=%" PRIu64, node->memory_mib,
				       node->memory_used_mib));
	words_add(&lines, slurm_printf("State=%s%s", node_state_text(node),
				       node->reservation ? "+MAINTENANCE+RESERVED" : ""));
	words_add(&lines, slurm_printf("Partitions=%s", words_join(partitions, ",")));
	words_add(&lines, slurm_printf("CfgTRES=%s", resources_text(node->cpus, node->memory_mib, 0,
								    node->gpus)));
	words_add(&lines, slurm_printf("AllocTRES=%s",
				       resources_text(node->cpus_used, node->memory_used_mib, 0,
						      node->gpus_used)));
	if (node->reservation)
		words_add(&lines, slurm_printf("ReservationName=%s", node->reservation));
	if (node->reason && node->drain.time)
		words_add(&lines, slurm_printf("Reason=%s [%s@%s]", node->reason, node->drain.user,
					       node->drain.time));
	else if (node->reason)
		words_add(&lines, slurm_printf("Reason=%s", node->reason));
	scontrol_print_record(&lines, one_line);
}

static int show_nodes(const char *list, bool one_line)
{
	const struct slurm_nodes nodes = slurm_nodes_read_drains(list != NULL);
	const struct words partitions = slurm_partitions_read();
	struct words names = {0};
	int code = 0;

	if (!list)
		names = slurm_nodes_names(&nodes);
	else if (!slurm_parse_hosts(list, &names) || names.count == 0)
		return slurm_fail("`%s` is not a list of nodes", list);
	slurm_reservations_mark_nodes(&nodes);
	slurm_nodes_add_features(&nodes);
	if (names.count == 0)
		puts("No nodes in the system");
	const struct slurm_nodes *members = slurm_partitions_read_nodes(&partitions, &nodes);

	for (uint32_t i = 0; i < names.count; i++) {
		const struct slurm_node_info *node =
			list ? slurm_nodes_find(&nodes, names.items[i]) : &nodes.items[i];
		struct words own = {0};

		if (!node) {
			code = slurm_fail("Node %s not found", names.items[i]);
			continue;
		}
		for (uint32_t p = 0; p < partitions.count; p++)
			if (slurm_nodes_find(&members[p], node->name))
				words_add(&own, partitions.items[p]);
		print_node(node, &own, one_line);
	}
	return code;
}

static void print_partition(const char *name, const struct slurm_nodes *members, bool one_line)
{
	const bool is_default = strcmp(name, SLURM_DEFAULT_PARTITION) == 0;
	const struct words names = slurm_nodes_names(members);
	struct slurm_node_info total = {0};
	struct words lines = {0};

	for (uint32_t i = 0; i < members->count; i++) {
		total.cpus += members->items[i].cpus;
		total.memory_mib += members->items[i].memory_mib;
		total.gpus += members->items[i].gpus;
	}
	words_add(&lines, slurm_printf("PartitionName=%s", name));
	words_add(&lines, slurm_printf("Default=%s", is_default ? "YES" : "NO"));
	words_add(&lines, "MaxNodes=UNLIMITED MaxTime=UNLIMITED");
	words_add(&lines,
		  slurm_printf("Nodes=%s", names.count ? words_join(&names, ",") : "(null)"));
	words_add(&lines, slurm_printf("State=UP TotalCPUs=%" PRIu64 " TotalNodes=%u", total.cpus,
				       members->count));
	const char *resources =
		resources_text(total.cpus, total.memory_mib, members->count, total.gpus);

	words_add(&lines, slurm_printf("TRES=%s", resources[0] ? resources : "(null)"));
	scontrol_print_record(&lines, one_line);
}

static int show_partitions(const char *name, bool one_line)
{
	const struct slurm_nodes nodes = slurm_nodes_read();
	const struct words partitions = slurm_partitions_read();

	if (name && !words_contain(&partitions, name))
		return slurm_fail("Partition %s not found", name);
	const struct words shown = name ? (struct words){&name, .count = 1} : partitions;
	const struct slurm_nodes *members = slurm_partitions_read_nodes(&shown, &nodes);

	for (uint32_t i = 0; i < shown.count; i++)
		print_partition(shown.items[i], &members[i], one_line);
	return 0;
}

/* --- The rest --- */

static int show_hosts(const char *list)
{
	struct words hosts = {0};

	if (!list || !slurm_parse_hosts(list, &hosts))
		return slurm_fail("`%s` is not a list of nodes", list ? list : "");
	for (uint32_t i = 0; i < hosts.count; i++)
		puts(hosts.items[i]);
	return 0;
}

static int show_config(void)
{
	printf("ClusterName             = " SLURM_CLUSTER_NAME
	       "\nMaxArraySize            = %u\nMinJobAge               = %u sec\n",
	       ARRAY_INDEX_MAX + 1, HISTORY_RETENTION_S);
	return 0;
}

/* Whether `word` is `name` in any case, or at least `shortest` letters of it. */
static bool abbreviates(const char *word, const char *name, size_t shortest)
{
	return strlen(word) >= shortest && strncasecmp(word, name, strlen(word)) == 0;
}

int scontrol_show(const struct words *arguments, bool one_line)
{
	/* `ENTITY`, `ENTITY ID` or `ENTITY=ID` */
	const char *first = arguments->items[0], *id = arguments->items[1];
	const size_t len = strcspn(first, "=");
	const char *entity = slurm_copy(bytes_of(first, len));

	if (arguments->count > (first[len] ? 1 : 2))
		return slurm_fail("`show %s` has too many arguments", words_join(arguments, " "));
	if (first[len])
		id = first + len + 1;
	if (abbreviates(entity, "jobs", 1) || abbreviates(entity, "jobid", 1))
		return show_jobs(id, one_line);
	if (abbreviates(entity, "nodes", 1))
		return show_nodes(id, one_line);
	if (abbreviates(entity, "partitions", 1) || abbreviates(entity, "partitionname", 1))
		return show_partitions(id, one_line);
	if (abbreviates(entity, "reservations", 1) || abbreviates(entity, "reservationname", 1))
		return slurm_reservations_show(id, one_line);
	if (abbreviates(entity, "hostnames", 5))
		return show_hosts(id ? id : getenv("SLURM_JOB_NODELIST"));
	if (abbreviates(entity, "config", 2))
		return show_config();
	return slurm_fail("`show %s` is not supported; see --help", entity);
}
