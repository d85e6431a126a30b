/* The attributes of a job as users see them: each row of the attribute table that is set, in the
 * form that a job file takes. The values of variables and secrets are never shown. */
#pragma once

#include "core/proto/column.h"
#include "sched/shared/job/job.h"

/* A list of `name=value`. What each step has for itself is the current step's. */
struct listing_cell job_attributes_cell(struct buffer *scratch, const struct job *job,
					bool is_for_owner);
/* A text such as `timeout=1m retries=2`. */
struct listing_cell job_attributes_step_cell(struct buffer *scratch, const struct job_spec *spec,
					     uint32_t index);
/* The lines of `download` or `input`, separated by spaces. */
struct listing_cell job_attributes_lines_cell(struct buffer *scratch, struct bytes lines);
