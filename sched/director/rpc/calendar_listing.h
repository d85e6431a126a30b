/* The listings of calendar entries. */
#ifndef SCHED_DIRECTOR_RPC_CALENDAR_LISTING_H
#define SCHED_DIRECTOR_RPC_CALENDAR_LISTING_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/calendar/next_runs.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_CALENDARS, ordered by name. */
void rpc_list_calendar(struct director *d, const struct rpc_request *request,
		       const struct reply_target *reply, struct outbox *outbox);

/* Respond with one entry and its job file. */
void rpc_show_calendar_entry(struct director *d, const struct next_run *item,
			     const struct reply_target *reply, struct outbox *outbox);

#endif
