/* The listings of calendar entries. */
#ifndef SCHED_DIRECTOR_RPC_CALENDAR_LISTING_H
#define SCHED_DIRECTOR_RPC_CALENDAR_LISTING_H

#include "sched/calendar/next_runs.h"
#include "sched/director/rpc/handlers.h"

/* Respond with one entry and its job file. */
void rpc_show_calendar_entry(struct director *d, const struct rpc_request *request,
			     const struct next_run *item, const struct reply_target *reply,
			     struct outbox *outbox);

#endif
