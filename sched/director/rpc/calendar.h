/* Request handlers for calendar entries. */
#ifndef SCHED_DIRECTOR_RPC_CALENDAR_H
#define SCHED_DIRECTOR_RPC_CALENDAR_H

#include "sched/director/rpc/handler.h"

/* RPC_CALENDAR_PUT: create or replace an entry. A new or changed schedule counts from now. */
rpc_handler rpc_handle_calendar_put;

/* RPC_CALENDAR_REMOVE, and RPC_CALENDAR_PAUSE, which also resumes. */
rpc_handler rpc_handle_calendar_change;

/* RPC_CALENDAR: one entry, with its job file. */
rpc_handler rpc_handle_calendar_show;

#endif
