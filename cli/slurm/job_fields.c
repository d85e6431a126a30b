/* The text of each field. */
#include "cli/slurm/job_fields.h"

#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/slurm/process.h"
#include "core/os/clock.h"

static const char *option_text(const struct slurm_job *job, const char *name,
			       enum field_style style)
{
	const char *value = slurm_option(job->options, name);

	if (value)
		return value;
	return style == STYLE_SACCT ? "" : "(null)";
}

static const char *date_text(uint64_t wall_us, enum field_style style)
{
	if (wall_us)
		return slurm_date_text(wall_us);
	return style == STYLE_SQUEUE ? "N/A" : "Unknown";
}

static uint64_t elapsed_s(const struct slurm_job *job)
{
	const uint64_t end_us = job->ended_us ? job->ended_us : clock_wall_us();

	return job->started_us && end_us > job->started_us ? (end_us - job->started_us) / 1000000
							   : 0;
}

static const char *limit_text(const struct slurm_job *job, uint64_t used_s, enum field_style style)
{
	const uint64_t limit_s = job->limit_s;

	return limit_s ? slurm_duration_text(limit_s - MIN(used_s, limit_s), style != STYLE_SQUEUE)
		       : "UNLIMITED";
}

static const char *memory_text(const struct slurm_job *job)
{
	const uint64_t mib = (job->request.memory_per_cpu ? job->request.memory_per_cpu
							  : job->shape.node_memory) >>
			     20;

	if (mib == 0)
		return "0";
	return slurm_printf("%" PRIu64 "%c", mib % 1024 ? mib : mib / 1024, mib % 1024 ? 'M' : 'G');
}

static const char *first_node(const struct slurm_job *job)
{
	const struct words nodes = words_split(slurm_job_nodes(job), ",");

	return nodes.count ? nodes.items[0] : "n/a";
}

static const char *nodes_text(const struct slurm_job *job, enum field_style style)
{
	static const char *const none[] = {
		[STYLE_SQUEUE] = "", [STYLE_SACCT] = "None assigned", [STYLE_SCONTROL] = "(null)"};
	const char *nodes = slurm_job_nodes(job);

	return nodes[0] ? nodes : none[style];
}

static const char *absolute_path(const struct slurm_job *job, const char *path)
{
	const char *directory = slurm_option(job->options, "chdir");

	return path[0] == '/' || !directory ? path : slurm_printf("%s/%s", directory, path);
}

/* With --chdir or --wrap, the script may not be in the job's directory. */
static const char *command_text(const struct slurm_job *job, enum field_style style)
{
	const struct words *command = &job->options->arguments;
	const char *text = words_join(command, " ");

	if (style != STYLE_SCONTROL || command->count == 0)
		return text;
	return access(absolute_path(job, command->items[0]), F_OK) ? text
								   : absolute_path(job, text);
}

/* slurm_file_name() reads the variables, which this process does not pass on. */
static const char *file_text(const struct slurm_job *job, const char *pattern)
{
	if (!job->is_supervised)
		return "(null)";
	slurm_set_number("SLURM_JOB_ID", job->number);
	slurm_set_variable("SLURM_JOB_NAME", job->name);
	slurm_set_variable("SLURM_JOB_USER", job->user);
	slurm_set_variable("SLURM_ARRAY_JOB_ID",
			   job->array_number ? slurm_decimal(job->array_number) : NULL);
	slurm_set_variable("SLURM_ARRAY_TASK_ID", job->is_folded ? NULL : job->indexes);
	const char *path =
		slurm_file_name(pattern ? pattern : slurm_output_pattern(job->options),
				&(struct slurm_file_owner){.node_name = first_node(job)});

	return absolute_path(job, path);
}

const char *job_field_text(const struct slurm_job *job, enum job_field field,
			   enum field_style style)
{
	const struct slurm_shape *shape = &job->shape;

	switch (field) {
	case FIELD_ID_TEXT:
		return slurm_job_id(job);
	case FIELD_NUMBER:
		return slurm_decimal(job->number);
	case FIELD_ARRAY_NUMBER:
		return slurm_decimal(job->array_number ? job->array_number : job->number);
	case FIELD_ARRAY_INDEXES:
		return job->indexes ? job->indexes : "N/A";
	case FIELD_NAME:
		return job->name;
	case FIELD_USER:
		return job->user;
	case FIELD_UID:
		return slurm_decimal(job->uid);
	case FIELD_PARTITION:
		return job->partition;
	case FIELD_ACCOUNT:
		return option_text(job, "account", style);
	case FIELD_QOS:
		return option_text(job, "qos", style);
	case FIELD_COMMENT:
		return option_text(job, "comment", style);
	case FIELD_CLUSTER:
		return SLURM_CLUSTER_NAME;
	case FIELD_FEATURES:
		return option_text(job, "constraint", style);
	case FIELD_STATE:
		return slurm_state_names[job->state][0];
	case FIELD_STATE_SHORT:
		return slurm_state_names[job->state][1];
	case FIELD_REASON:
		return job->reason;
	case FIELD_NODES_OR_REASON:
		return job->state == SLURM_PENDING || job->state >= SLURM_FAILED
			       ? slurm_printf("(%s)", job->reason)
			       : slurm_job_nodes(job);
	case FIELD_NODES:
		return nodes_text(job, style);
	case FIELD_PLANNED_NODES:
		return "(null)";
	case FIELD_FIRST_NODE:
		return first_node(job);
	case FIELD_NODE_COUNT:
		return slurm_decimal(shape->nodes);
	case FIELD_CPUS:
		return slurm_decimal((uint64_t)shape->nodes * shape->node_cpus);
	case FIELD_TASKS:
		return slurm_decimal(shape->tasks);
	case FIELD_CPUS_PER_TASK:
		return slurm_decimal(shape->cpus_per_task);
	case FIELD_MEMORY:
		return memory_text(job);
	case FIELD_GPUS:
		return shape->node_gpus ? slurm_printf("gres:gpu:%u", shape->node_gpus) : "N/A";
	case FIELD_PRIORITY:
		return slurm_decimal(job->priority);
	case FIELD_RESTARTS:
		return slurm_decimal(MAX(job->attempt, 1) - 1);
	case FIELD_EXIT_CODE:
		return slurm_printf("%u:%u", job->exit_code, job->signal);
	case FIELD_SUBMITTED:
		return date_text(job->submitted_us, style);
	case FIELD_STARTED:
		if (job->state == SLURM_PENDING && style != STYLE_SACCT)
			return date_text(job->expected_start_us, style);
		return date_text(job->started_us, style);
	case FIELD_ENDED:
		if (!job->ended_us && job->started_us && job->limit_s && style != STYLE_SACCT)
			return slurm_date_text(job->started_us + job->limit_s * 1000000);
		return date_text(job->ended_us, style);
	case FIELD_ELAPSED:
		return slurm_duration_text(elapsed_s(job), style != STYLE_SQUEUE);
	case FIELD_ELAPSED_S:
		return slurm_decimal(elapsed_s(job));
	case FIELD_TIME_LIMIT:
		return limit_text(job, 0, style);
	case FIELD_TIME_LEFT:
		return limit_text(job, elapsed_s(job), style);
	case FIELD_COMMAND:
		return command_text(job, style);
	case FIELD_DIRECTORY:
		return option_text(job, "chdir", style);
	case FIELD_OUTPUT:
		return file_text(job, NULL);
	case FIELD_ERROR:
		return file_text(job, slurm_option(job->options, "error"));
	case FIELD_OF_STEPS:
		break;
	}
	return "";
}

void job_fields_print(const struct slurm_format *format, const struct slurm_job *job,
		      enum field_style style)
{
	const char *cells[SLURM_COLUMNS_MAX];

	for (uint32_t i = 0; i < format->count; i++)
		cells[i] = job_field_text(job, (enum job_field)format->columns[i].field->id, style);
	slurm_format_print(format, cells);
}
