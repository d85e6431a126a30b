/* Gives out job numbers (sched/shared/job/records/job_number.h). The next number commits together with the jobs
 * that took the ones before it, so no client sees a number twice. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"

/* A restore or a confirmed loss forgets jobs whose numbers are in use in file names and scripts. */
#define JOB_NUMBERS_PER_GENERATION 1000000u

struct director;

extern const struct director_module job_numbers_module;

/* Put the next number into a new job's random id, and reserve one for each of its elements. */
struct id job_numbers_take(struct director *d, const struct job_spec *spec, struct id id);
/* Call with the batch of each new job. */
void job_numbers_stage(struct director *d, struct pending_batch *batch);
/* Call with each batch that raises the level. It records which jobs keep old rules. */
void job_numbers_migrate(struct director *d, struct pending_batch *batch);

/* Whether the counter has passed this number, so that a job may have had it. */
bool job_numbers_is_used(const struct director *d, uint32_t number);
/* 0 while the cluster has no numbers. */
uint32_t job_numbers_of(const struct director *d, const struct job *job);
/* Whether the job's number is below job_numbering.old_rules_end. */
bool job_numbers_is_old(const struct director *d, const struct job *job);
/* Whether the job was submitted at a level whose directors all record `had_secrets`. */
bool job_numbers_knows_secrets(const struct director *d, const struct job *job);
/* The array that has an element with this number, and that element's index; or NULL. */
const struct array_state *job_numbers_find_element(const struct director *d, uint32_t salt,
						   uint32_t number, uint32_t *index);
