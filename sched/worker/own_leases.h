/* The agent's part in attempts with a lease of their own (sched/shared/proto/messages/own_lease.h), and in those
 * of jobs with `always`. */
#pragma once

#include "sched/worker/spool.h"

struct worker;

/* Call when the entry has been accepted, or found in the spool or with the keeper. */
void own_leases_add(struct worker *w, const struct spool_entry *entry);
/* Call before each lease request. */
void own_leases_update(struct worker *w);
/* False while too little would be left of the attempt's lease. */
bool own_leases_allow_start(const struct worker *w, const struct spool_entry *entry);
/* How many of spool_used_slots() are attempts of jobs with `always`. */
uint32_t own_leases_count_always(const struct worker *w);
/* Likewise of spool_held_count(). */
uint32_t own_leases_count_held_always(const struct worker *w);
/* Stop the attempts of jobs with `always`. For an agent that will not restart, but leaves the others running. */
void own_leases_stop_always(struct worker *w);
/* Such an attempt never ends by itself, so it is stopped once the worker waits to become idle. */
void own_leases_turn(struct worker *w);
bool own_leases_have_work(const struct worker *w);
