/* The director's request handlers. dispatch.c binds one to each method.
 *
 * Handlers run only on the active director. Each decodes its arguments and responds once:
 * immediately, or after a commit, fence or long poll. Held requests are bounded in number and
 * time. `request` and `reply` are borrowed for the call. */
#pragma once

#include "core/proto/rpc.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/pending_batch.h"

struct director;

typedef void rpc_handler(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply);

/* Call `decode` with the request's arguments. If that fails, refuse the request and yield false. */
#define DECODE_OR_REFUSE(d, request, reply, decode, ...)                                           \
	(decode((request)->arguments, __VA_ARGS__) == OK ||                                        \
	 (reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST), false))

/* --- Jobs --- */

/* RPC_SUBMIT. */
rpc_handler rpc_handle_submit;
/* RPC_SUBMISSION. */
rpc_handler rpc_handle_submission;
rpc_handler rpc_handle_lines_put;
/* RPC_JOBS: see job_listing.h. */
rpc_handler rpc_handle_job_list;
/* RPC_JOB, RPC_JOB_STEPS and RPC_JOB_ATTEMPTS. */
rpc_handler rpc_handle_job_show;
rpc_handler rpc_handle_job_stats;
rpc_handler rpc_handle_usage;
/* RPC_JOB_WAIT: a long poll on the job's status. */
rpc_handler rpc_handle_job_wait;
/* RPC_JOB_EVENTS: a page of the starts and ends of jobs. */
rpc_handler rpc_handle_job_events;
/* RPC_HOLDERS: the jobs with `always`. */
rpc_handler rpc_list_holders;
/* RPC_JOB_RESULTS: where the result files of an ended job or array are. */
rpc_handler rpc_handle_job_results;
rpc_handler rpc_handle_results_confirm, rpc_handle_results_delete, rpc_handle_array_reader;
rpc_handler rpc_handle_output_release;
/* RPC_SESSION_OPEN: start a command or a port forward in a running job. */
rpc_handler rpc_handle_session_open;
/* RPC_JOB_CANCEL, RPC_JOB_REQUEUE, RPC_JOB_SET and RPC_JOB_SET_PARALLEL. */
rpc_handler rpc_handle_job_cancel, rpc_handle_job_requeue, rpc_handle_job_set;
/* RPC_JOB_ACTION: every action except cancel. */
rpc_handler rpc_handle_job_action;
/* RPC_JOB_PACK: submits a job that packs paths from the directory that another has left. */
void rpc_handle_job_pack(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply);
/* RPC_JOB_RERUN and RPC_JOB_RERUN_LIMITS: a retry with a new upload or new limits. */
rpc_handler rpc_handle_job_rerun;
/* RPC_JOB_REPEAT: the same for a job that has succeeded, as a new job. */
rpc_handler rpc_handle_job_repeat;
/* RPC_JOB_FIND: the id of the caller's job with a name. */
rpc_handler rpc_handle_job_find;
/* RPC_PLAN: where a job would run if it were next in the queue. */
rpc_handler rpc_handle_plan;
/* RPC_JOB_EXPLAIN: what a job is doing and, if it is queued, why each worker does not take it. */
rpc_handler rpc_handle_job_explain;

/* --- Workers and groups --- */

/* RPC_WORKERS, ordered by id. */
rpc_handler rpc_list_workers;
rpc_handler rpc_list_worker_load;
/* RPC_ACTIVITY: see sched/shared/api/activity_columns.h. */
rpc_handler rpc_list_activity;
/* RPC_DRAINS, ordered by name. */
rpc_handler rpc_list_drains;
rpc_handler rpc_handle_policy_change;
/* Maintenance windows. */
rpc_handler rpc_list_windows;
rpc_handler rpc_list_window_jobs;
rpc_handler rpc_handle_window_change;
/* RPC_WORKER_ADMIN: see enum worker_action. */
rpc_handler rpc_handle_worker_admin;
/* List the ended jobs that saved result files on a worker. */
rpc_handler rpc_handle_worker_results;
/* RPC_REBOOT, and RPC_REBOOTS, ordered by id. */
rpc_handler rpc_handle_reboot, rpc_list_reboots;
/* RPC_GROUPS: `all`, then the others by name. */
rpc_handler rpc_list_groups;
/* RPC_GROUP_SET: create a group, or update some of its fields. */
rpc_handler rpc_handle_group_set;
/* RPC_GROUP and RPC_GROUP_REMOVE. */
rpc_handler rpc_handle_group;

/* --- Services and calendar entries --- */

/* RPC_SERVICES, ordered by name. */
rpc_handler rpc_list_services;
/* RPC_SERVICE_PUT and RPC_SERVICE_REMOVE. */
rpc_handler rpc_handle_service_change;
/* RPC_SERVICE: responds with the stored record. */
rpc_handler rpc_handle_service_show;
/* RPC_SERVICE_SUBMIT: run a service. */
rpc_handler rpc_handle_service_submit;
/* RPC_CALENDARS, ordered by name. */
rpc_handler rpc_list_calendar;
/* RPC_CALENDAR_PUT: create or replace an entry. A new or changed schedule counts from now. */
rpc_handler rpc_handle_calendar_put;
/* RPC_CALENDAR_REMOVE, and RPC_CALENDAR_PAUSE, which also resumes. */
rpc_handler rpc_handle_calendar_change;
/* RPC_CALENDAR: one entry, with its job file. */
rpc_handler rpc_handle_calendar_show;
/* RPC_CALENDAR_RUN: submit the entry's job now, as its owner. The schedule does not change. */
rpc_handler rpc_handle_calendar_run;
/* Refuse a request for an entry that does not exist. */
void rpc_calendar_not_found(struct director *d, const char *name, const struct reply_target *reply);

/* --- The cluster --- */

/* RPC_SWITCH_OVER, from an operator or from a scheduler that is configured as preferred. */
rpc_handler rpc_handle_switchover;
/* RPC_DRILL: start a drill or ask for its result. */
rpc_handler rpc_handle_drill;
/* RPC_AUDIT. */
rpc_handler rpc_handle_audit;
/* RPC_KEYS. */
rpc_handler rpc_list_keys;
/* Responds once the change has begun. Repeating a request while it is in progress is harmless. */
rpc_handler rpc_handle_keys_change;
/* RPC_BACKUP. */
rpc_handler rpc_handle_backup;

/* --- Access --- */

rpc_handler rpc_list_limits, rpc_handle_limit_set;
rpc_handler rpc_handle_user_list;
rpc_handler rpc_handle_token_list;
rpc_handler rpc_handle_login_begin;
/* RPC_AUTHORIZE: decide a request that a scheduler cannot decide from its own replica. */
rpc_handler rpc_handle_authorize;
/* RPC_USER_ADD, _PASSWORD, _ROLE and _REMOVE, RPC_TOKEN_CREATE and _REVOKE, RPC_LOGIN_FINISH and
 * RPC_LOGOUT. Repeating a request that created something succeeds, so clients can retry. */
rpc_handler rpc_handle_access_change;
rpc_handler rpc_handle_user_link;
rpc_handler rpc_list_login_nodes;
rpc_handler rpc_handle_login_node_change;
/* RPC_INVITE_CREATE, RPC_INVITE_REVOKE and RPC_INVITE_REDEEM. All are safe to repeat. */
rpc_handler rpc_handle_invite_change;
/* Lists the invites that are neither expired nor revoked. */
rpc_handler rpc_handle_invite_list;
