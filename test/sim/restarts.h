/* Agents that are restarted in order just as they are assigned a job, so that they give it back.
 *
 * Without other faults, such a restart must not change a job's outcome. The module does nothing
 * until restarts_open() is called. */
#pragma once

#include "test/sim/sim.h"

/* Restart agents until `until_us`. Only if `is_only_fault` are the outcomes checked. */
void restarts_open(struct sim *s, uint64_t until_us, bool is_only_fault);
/* Call after each step of a node. */
void restarts_look(struct sim *s, const struct host *h);
/* Handle CHAOS_STOP_AGENT or CHAOS_START_AGENT. */
void restarts_happen(struct sim *s, const struct happening *what);
/* Call for each committed change of a job that existed before. */
void restarts_check_record(struct sim *s, const struct job *was, const struct job *is);
/* How many tasks were given back and sent again, in all runs of this process. */
uint64_t restarts_resumed_count(void);
