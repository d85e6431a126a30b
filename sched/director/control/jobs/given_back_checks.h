/* Ends the waits of tasks that were given back (given_back.h). */
#pragma once

#include "sched/director/control/jobs/given_back.h"

/* Call when a complete inventory lacks a committed task that was given back. */
void given_back_checks_resume(struct director *d, struct job_entry *entry);
void given_back_checks_turn(struct director *d);
