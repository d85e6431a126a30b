/* A preemptible job is stopped only if it does not fit beside the jobs that it makes room for. */
#pragma once

#include "test/sim/schedule/workload.h"

/* Runs the workload, and exits if a job is stopped needlessly. Returns the number of stops judged. */
uint32_t victims_check(struct workload *workload);
