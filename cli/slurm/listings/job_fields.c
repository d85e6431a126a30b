/* The text of each field. */
#include "cli/slurm/listings/job_fields.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/slurm/listings/time_format.h"

static const char units[] = "KMGTP";
static const char *memory_unit; /* within `units`; NULL to choose M or G */

static const char *date_text(uint64_t wall_us, enum field_style style)
{
	if (wall_us)
		return slurm_time_format(wall_us);
	return style == STYLE_SQUEUE ? "N/A" : "Unknown";
}

static bool has_started(const struct slurm_job *job)
{
	return job->started_us || job->state == SLURM_RUNNING;
}

static uint64_t cpu_count(const struct slurm_shape *shape)
{
	return (uint64_t)shape->nodes * shape->node_cpus;
}

static const char *limit_text(const struct slurm_job *job, uint64_t used_s, enum field_style style)
{
	const uint64_t limit_s = job->limit_s;

	return limit_s ? slurm_duration_text(limit_s - MIN(used_s, limit_s), style != STYLE_SQUEUE)
		       : "UNLIMITED";
}

void job_fields_set_unit(const char *unit)
{
	memory_unit = strlen(unit) == 1 ? strcasestr(units, unit) : NULL;
	if (!memory_unit)
		exit(slurm_fail("--units takes K, M, G, T or P"));
}

const char *job_fields_memory_text(uint64_t bytes)
{
	const uint64_t kib = (bytes >> 20) * 1024;
	const char *unit = memory_unit ? memory_unit : strchr(units, kib % (1u << 20) ? 'M' : 'G');
	const uint64_t unit_kib = 1ull << (10 * (unit - units));

	if (kib == 0)
		return "0";
	return slurm_printf("%.*f%c", kib % unit_kib ? 2 : 0, (double)kib / (double)unit_kib,
			    *unit);
}

static const char *resources_text(const struct slurm_shape *shape, bool with_memory)
{
	const uint32_t nodes = shape->nodes, gpus = nodes * shape->node_gpus;
	const char *memory = job_fields_memory_text(nodes * shape->node_memory);

	return slurm_printf("cpu=%s,%s%snode=%u", slurm_decimal(cpu_count(shape)),
			    gpus ? slurm_printf("gres/gpu=%u,", gpus) : "",
			    with_memory ? slurm_printf("mem=%s,", memory) : "", nodes);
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

static const char *file_text(const struct slurm_job *job, const char *pattern)
{
	if (!job->is_supervised)
		return "(null)";
	const struct slurm_file_job values = {
		.number = slurm_decimal(job->number),
		.name = job->name,
		.user = job->user,
		.array_number = job->array_number ? slurm_decimal(job->array_number) : NULL,
		.index = job->is_folded ? NULL : job->indexes};
	const char *path =
		slurm_file_name_of(&values, pattern ? pattern : slurm_output_pattern(job->options),
				   &(struct slurm_file_owner){.node_name = first_node(job)});

	return absolute_path(job, path);
}

const char *job_fields_text(const struct slurm_job *job, const struct slurm_field *field,
			    enum field_style style)
{
	const struct slurm_shape *shape = &job->shape;
	const char *option = field->option ? slurm_option(job->options, field->option) : NULL;

	switch ((enum job_field)field->id) {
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
	case FIELD_FIRST_NODE:
		return first_node(job);
	case FIELD_NODE_COUNT:
		return slurm_decimal(shape->nodes);
	case FIELD_ALLOCATED_NODES:
		return slurm_decimal(has_started(job) ? shape->nodes : 0);
	case FIELD_CPUS:
		return slurm_decimal(cpu_count(shape));
	case FIELD_REQUESTED_CPUS:
		return slurm_decimal((uint64_t)shape->tasks * shape->cpus_per_task);
	case FIELD_TASKS:
		return slurm_decimal(shape->tasks);
	case FIELD_CPUS_PER_TASK:
		return slurm_decimal(shape->cpus_per_task);
	case FIELD_MEMORY:
		if (style == STYLE_SACCT)
			return job_fields_memory_text(shape->nodes * shape->node_memory);
		return job_fields_memory_text(job->request.memory_per_cpu
						      ? job->request.memory_per_cpu
						      : shape->node_memory);
	case FIELD_GPUS:
		return shape->node_gpus ? slurm_printf("gres:gpu:%u", shape->node_gpus) : "N/A";
	case FIELD_PRIORITY:
		return slurm_decimal(job->priority);
	case FIELD_PRIORITY_FRACTION:
		return slurm_printf("%.14f", (double)job->priority / UINT32_MAX);
	case FIELD_RESTARTS:
		return slurm_decimal(MAX(job->attempt, 1) - 1);
	case FIELD_EXIT_CODE:
		return slurm_printf("%u:%u", job->exit_code, job->signal);
	case FIELD_SUBMITTED:
		return date_text(job->submitted_us, style);
	case FIELD_STARTED:
		return date_text(style == STYLE_SACCT ? job->started_us : slurm_job_start_us(job),
				 style);
	case FIELD_ENDED:
		return date_text(style == STYLE_SACCT ? job->ended_us : slurm_job_end_us(job),
				 style);
	case FIELD_ELAPSED:
		return slurm_duration_text(slurm_job_elapsed_s(job), style != STYLE_SQUEUE);
	case FIELD_ELAPSED_S:
		return slurm_decimal(slurm_job_elapsed_s(job));
	case FIELD_CPU_TIME:
		return slurm_duration_text(slurm_job_elapsed_s(job) * cpu_count(shape), true);
	case FIELD_CPU_TIME_S:
		return slurm_decimal(slurm_job_elapsed_s(job) * cpu_count(shape));
	case FIELD_TIME_LIMIT:
		return limit_text(job, 0, style);
	case FIELD_TIME_LEFT:
		return limit_text(job, slurm_job_elapsed_s(job), style);
	case FIELD_COMMAND:
		return command_text(job, style);
	case FIELD_FILE:
		return file_text(job, option);
	case FIELD_RESOURCES:
		return resources_text(shape, true);
	case FIELD_ALLOCATED_RESOURCES:
		return has_started(job) ? resources_text(shape, shape->node_memory > 0) : "";
	case FIELD_PLAIN:
		if (option || field->text)
			return option ? option : field->text;
	}
	return style == STYLE_SACCT ? "" : "(null)";
}

void job_fields_print(const struct slurm_format *format, const struct slurm_job *job,
		      enum field_style style)
{
	const char *cells[SLURM_COLUMNS_MAX];

	for (uint32_t i = 0; i < format->count; i++)
		cells[i] = job_fields_text(job, format->columns[i].field, style);
	slurm_format_print(format, cells);
}
