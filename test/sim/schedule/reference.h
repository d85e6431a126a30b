/* Textbook policies for workers with one slot. They share no code with the director. */
#pragma once

#include "test/sim/schedule/workload.h"

enum reference_policy { REFERENCE_FCFS, REFERENCE_EASY };

/* Sets every job's start_us. EASY needs the jobs' limits. */
void reference_run(struct workload *workload, enum reference_policy policy);
