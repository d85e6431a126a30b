/* The fields of a job that squeue, sacct and scontrol print. */
#pragma once

#include "cli/slurm/listings/format.h"
#include "cli/slurm/listings/jobs.h"

enum job_field {
	FIELD_PLAIN, /* sbatch's `option` if it is set, or else `text`, or else a missing value */
	FIELD_ID_TEXT,
	FIELD_NUMBER,
	FIELD_ARRAY_NUMBER,
	FIELD_ARRAY_INDEXES,
	FIELD_NAME,
	FIELD_USER,
	FIELD_UID,
	FIELD_PARTITION,
	FIELD_STATE,
	FIELD_STATE_SHORT,
	FIELD_REASON,
	FIELD_NODES_OR_REASON,
	FIELD_NODES,
	FIELD_FIRST_NODE,
	FIELD_NODE_COUNT,
	FIELD_ALLOCATED_NODES,
	FIELD_CPUS,
	FIELD_REQUESTED_CPUS,
	FIELD_TASKS,
	FIELD_CPUS_PER_TASK,
	FIELD_MEMORY,
	FIELD_GPUS,
	FIELD_PRIORITY,
	FIELD_PRIORITY_FRACTION,
	FIELD_RESTARTS,
	FIELD_EXIT_CODE,
	FIELD_SUBMITTED,
	FIELD_STARTED,
	FIELD_ENDED,
	FIELD_ELAPSED,
	FIELD_ELAPSED_S,
	FIELD_CPU_TIME, /* reserved, not used */
	FIELD_CPU_TIME_S,
	FIELD_TIME_LIMIT,
	FIELD_TIME_LEFT,
	FIELD_COMMAND,
	FIELD_FILE, /* that `option` names, or else the standard output */
	FIELD_RESOURCES,
	FIELD_ALLOCATED_RESOURCES,
};

/* They write durations and missing values differently. */
enum field_style { STYLE_SQUEUE, STYLE_SACCT, STYLE_SCONTROL };

extern const struct slurm_field squeue_fields[];

/* Print memory in K, M, G, T or P from now on. Exits for any other unit. */
void job_fields_set_unit(const char *unit);
const char *job_fields_memory_text(uint64_t bytes);
const char *job_fields_text(const struct slurm_job *job, const struct slurm_field *field,
			    enum field_style style);
void job_fields_print(const struct slurm_format *format, const struct slurm_job *job,
		      enum field_style style);
