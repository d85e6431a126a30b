/* Request handlers for calendar entries. */
#ifndef SCHED_DIRECTOR_RPC_CALENDAR_H
#define SCHED_DIRECTOR_RPC_CALENDAR_H

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/model/pending_batch.h"

struct director;

/* RPC_CALENDAR_PUT: create or replace an entry. A new or changed schedule counts from now. */
void rpc_handle_calendar_put(struct director *d, const struct rpc_request *request,
			     const struct reply_target *reply, struct outbox *outbox);

/* RPC_CALENDAR_REMOVE, and RPC_CALENDAR_PAUSE, which also resumes. */
void rpc_handle_calendar_change(struct director *d, const struct rpc_request *request,
				const struct reply_target *reply, struct outbox *outbox);

/* RPC_CALENDAR: one entry, with its job file. */
void rpc_handle_calendar_show(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply, struct outbox *outbox);

#endif
