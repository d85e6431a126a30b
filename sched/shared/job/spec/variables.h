/* A job's environment variables, and those that it names but does not get. */
#pragma once

#include "sched/shared/job/spec/spec.h"

/* Set to WITAN_CPUS for a job that reserves cores. OpenBLAS and MKL follow OMP_NUM_THREADS, and their own
 * variables would override a script that sets it. */
#define THREAD_VARIABLES "OMP_NUM_THREADS", "NUMBA_NUM_THREADS", "RAYON_NUM_THREADS", "GOMAXPROCS"

/* Whether `env`, an encoded list of NAME=value, sets `name`. */
bool job_variables_have(struct bytes env, struct bytes name);
/* Whether each task of a multi-node job gets its own value for `name`. */
bool job_variable_is_of_task(struct bytes name);

/* For a job that is being submitted or stored, not for one that the cluster already has. Returns
 * false if it must be refused, with the reason in `text`. Otherwise `text` has a line for each
 * warning. Both name variables, never their values. Always initializes `text`. */
MUST_USE bool job_variables_check(const struct job_spec *spec, struct buffer *text);
