/* Keeps packing jobs (rpc/job_pack.c) from holding up a drain or a reboot. Once one has ended on such a
 * worker, no other starts there until the worker has had none for a few seconds, in which the drain ends.
 *
 * Nothing is stored. A new director begins the pause after the next of them. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"

extern const struct director_module packing_pauses_module;

/* Call when the end of an attempt is reported, before another job takes its place. */
void packing_pauses_observe_end(struct director *d, const struct job_entry *entry);
