/* The fields of a job that squeue, sacct and scontrol print. */
#ifndef CLI_SLURM_JOB_FIELDS_H
#define CLI_SLURM_JOB_FIELDS_H

#include "cli/slurm/format.h"
#include "cli/slurm/jobs.h"

enum job_field {
	FIELD_ID_TEXT,
	FIELD_NUMBER,
	FIELD_ARRAY_NUMBER,
	FIELD_ARRAY_INDEXES,
	FIELD_NAME,
	FIELD_USER,
	FIELD_UID,
	FIELD_PARTITION,
	FIELD_ACCOUNT,
	FIELD_QOS,
	FIELD_COMMENT,
	FIELD_CLUSTER,
	FIELD_FEATURES,
	FIELD_STATE,
	FIELD_STATE_SHORT,
	FIELD_REASON,
	FIELD_NODES_OR_REASON,
	FIELD_NODES,
	FIELD_PLANNED_NODES,
	FIELD_FIRST_NODE,
	FIELD_NODE_COUNT,
	FIELD_CPUS,
	FIELD_TASKS,
	FIELD_CPUS_PER_TASK,
	FIELD_MEMORY,
	FIELD_GPUS,
	FIELD_PRIORITY,
	FIELD_RESTARTS,
	FIELD_EXIT_CODE,
	FIELD_SUBMITTED,
	FIELD_STARTED,
	FIELD_ENDED,
	FIELD_ELAPSED,
	FIELD_ELAPSED_S,
	FIELD_TIME_LIMIT,
	FIELD_TIME_LEFT,
	FIELD_COMMAND,
	FIELD_DIRECTORY,
	FIELD_OUTPUT,
	FIELD_ERROR,
	FIELD_OF_STEPS, /* empty, because steps are not recorded */
};

/* They write durations and missing values differently. */
enum field_style { STYLE_SQUEUE, STYLE_SACCT, STYLE_SCONTROL };

const char *job_field_text(const struct slurm_job *job, enum job_field field,
			   enum field_style style);
void job_fields_print(const struct slurm_format *format, const struct slurm_job *job,
		      enum field_style style);

#endif
