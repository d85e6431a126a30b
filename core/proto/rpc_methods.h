/* The table of RPC methods: for each, its wire number, where it is served, who may call it and how
 * clients may treat it. A number without a row is refused when the request is decoded. */
#pragma once

#include <stdint.h>

enum rpc_route {
	ROUTE_LOCAL,     /* the node that received the request */
	ROUTE_SCHEDULER, /* any scheduler, or the one named in the request */
	ROUTE_DIRECTOR,
	ROUTE_NODE, /* the node named in the request */
};

/* Wire format. Each role includes the rights of those before it. */
enum access_role {
	ACCESS_NONE,
	ACCESS_VIEWER,
	ACCESS_OPERATOR,
	ACCESS_ADMIN,
};

/* In secure mode, how far a peer is trusted. Each has the rights of the next. */
enum peer_rank {
	PEER_SCHEDULER,
	PEER_WORKER,
	PEER_GUEST,     /* has the cluster key, but no certificate */
	PEER_ENROLLING, /* has only the CA's public key */
};

/* witan-http queues each class separately, so that slow requests do not delay quick ones. */
enum rpc_cost {
	COST_NORMAL,
	COST_SMALL,     /* cheap for the director, and sent in large numbers */
	COST_SLOW,      /* waits for other nodes */
	COST_LONG_POLL, /* waits for a change */
};

struct rpc_method_info {
	bool known;
	enum rpc_route route;
	enum access_role
		role;        /* the lowest whose tokens may call it; ACCESS_NONE if no token may */
	enum peer_rank peer; /* secure mode: the least trusted peer that may call it */
	/* Of the local users, only root and a scheduler's own user may call it. Both can read the
	 * store's files anyway; anyone else could gain rights by creating a credential. */
	bool privileged;
	bool for_jobs;   /* a job's token may call it, besides what viewers may */
	bool node_only;  /* nodes call it for themselves, and no user may */
	bool repeatable; /* a client may send it again, to any scheduler, if the response is lost */
	/* A change that clients send with an idempotency key, and so may send again. See
	 * sched/director/control/change_keys.h. */
	bool keyed;
	enum rpc_cost cost;
	bool may_name_node; /* ROUTE_LOCAL: goes to the node named in the request, if any */
	bool for_worker;    /* ROUTE_NODE: the node's worker serves it */
	/* It changes the scheduler that receives it, so no other may stand in for the one addressed. */
	bool changes_receiver;
	/* The state level that the request needs, whatever its fields (sched/shared/state/schema_version.h).
	 * Below it, the director refuses the request as a conflict. */
	uint32_t level;
};

/* The columns are: name, wire number, route, role, and other members of rpc_method_info by name.
 * Comments show arguments -> response. The body codecs are in core/proto/node_rpc.h (node and
 * store), sched/shared/api/ (director) and sched/shared/proto/messages/output_protocol.h (worker). */
#define RPC_METHODS(X)                                                                                         \
	/* --- nodes --- */                                                                                    \
	/* -> listing of one row */                                                                            \
	X(RPC_STATUS, 1, ROUTE_LOCAL, ACCESS_VIEWER, .peer = PEER_GUEST, .repeatable = true)                   \
	/* members_request -> listing */                                                                       \
	X(RPC_MEMBERS, 2, ROUTE_LOCAL, ACCESS_VIEWER, .peer = PEER_GUEST, .repeatable = true)                  \
	/* membership_status -> membership_status, once it differs; on the local socket only */                \
	X(RPC_MEMBERS_WAIT, 17, ROUTE_LOCAL, ACCESS_VIEWER, .cost = COST_LONG_POLL)                            \
	/* -> nothing; logs both views */                                                                      \
	X(RPC_MEMBERS_LOG, 3, ROUTE_LOCAL, ACCESS_NONE)                                                        \
	/* -> text */                                                                                          \
	X(RPC_METRICS, 4, ROUTE_LOCAL, ACCESS_VIEWER, .repeatable = true, .may_name_node = true)               \
	/* -> listing */                                                                                       \
	X(RPC_DISCOVERY, 6, ROUTE_LOCAL, ACCESS_VIEWER, .repeatable = true)                                    \
	/* events_request -> listing; not repeatable, as the cursor is valid on one node only */               \
	X(RPC_EVENTS, 12, ROUTE_LOCAL, ACCESS_VIEWER)                                                          \
	/* user_event_request -> nothing or query_progress */                                                  \
	X(RPC_USER_EVENT, 90, ROUTE_LOCAL, ACCESS_ADMIN, .cost = COST_SLOW)                                    \
	/* -> the next user_event, if any; subscribes the connection, which must be local */                   \
	X(RPC_EVENT_TAKE, 91, ROUTE_LOCAL, ACCESS_NONE)                                                        \
	/* event_outcome -> nothing */                                                                         \
	X(RPC_EVENT_DONE, 92, ROUTE_LOCAL, ACCESS_NONE)                                                        \
	/* -> listing (core/proto/label_rpc.h) */                                                              \
	X(RPC_LABELS, 14, ROUTE_LOCAL, ACCESS_VIEWER, .repeatable = true)                                      \
	/* label_request -> as RPC_LABELS, once the change is durable */                                       \
	X(RPC_LABELS_CHANGE, 15, ROUTE_LOCAL, ACCESS_NONE)                                                     \
	/* -> listing (sched/shared/api/problem.h): the cluster's problems; then, this node's alone */         \
	X(RPC_PROBLEMS, 42, ROUTE_SCHEDULER, ACCESS_VIEWER, .peer = PEER_WORKER,                               \
	  .repeatable = true)                                                                                  \
	X(RPC_NODE_PROBLEMS, 43, ROUTE_LOCAL, ACCESS_VIEWER, .repeatable = true)                               \
	/* https_status_request -> https_status */                                                             \
	X(RPC_HTTPS_STATUS, 13, ROUTE_LOCAL, ACCESS_VIEWER, .peer = PEER_WORKER,                               \
	  .repeatable = true)                                                                                  \
	/* udp_check_request -> udp_check_response */                                                          \
	X(RPC_UDP_CHECK, 11, ROUTE_LOCAL, ACCESS_NONE, .peer = PEER_GUEST)                                     \
	/* -> network coordinate (gossip/vivaldi.h) */                                                         \
	X(RPC_COORDINATE, 41, ROUTE_NODE, ACCESS_VIEWER, .peer = PEER_GUEST, .repeatable = true)               \
	/* stop_request -> stop_response; shuts down gracefully */                                             \
	X(RPC_STOP, 5, ROUTE_LOCAL, ACCESS_NONE)                                                               \
	/* as RPC_STOP, and gives up its role and vote */                                                      \
	X(RPC_LEAVE, 10, ROUTE_LOCAL, ACCESS_NONE)                                                             \
	/* no response: the node exits at once */                                                              \
	X(RPC_ABORT, 8, ROUTE_LOCAL, ACCESS_NONE)                                                              \
                                                                                                               \
	/* --- the store and the director role --- */                                                          \
	/* -> listing: this scheduler's Raft status */                                                         \
	X(RPC_DIRECTOR_STATUS, 20, ROUTE_SCHEDULER, ACCESS_VIEWER, .peer = PEER_GUEST,                         \
	  .repeatable = true)                                                                                  \
	/* -> listing of one row: that node's store */                                                         \
	X(RPC_STORE_STATUS, 39, ROUTE_NODE, ACCESS_VIEWER, .repeatable = true)                                 \
	/* switchover_request -> role_change */                                                                \
	X(RPC_SWITCH_OVER, 27, ROUTE_DIRECTOR, ACCESS_ADMIN, .cost = COST_SLOW, .keyed = true)                 \
	/* drill_request -> the epoch, or role_change */                                                       \
	X(RPC_DRILL, 29, ROUTE_DIRECTOR, ACCESS_ADMIN, .cost = COST_SLOW, .keyed = true)                       \
	/* recovery_request -> recovery_response */                                                            \
	X(RPC_CONFIRM_LOSS, 7, ROUTE_LOCAL, ACCESS_ADMIN, .cost = COST_SLOW,                                   \
	  .changes_receiver = true)                                                                            \
	/* recovery_request -> recovery_response */                                                            \
	X(RPC_RETIRE, 9, ROUTE_LOCAL, ACCESS_ADMIN, .cost = COST_SLOW, .changes_receiver = true)               \
	/* backup_request -> backup_response; the session is valid on one node only */                         \
	X(RPC_BACKUP, 95, ROUTE_DIRECTOR, ACCESS_ADMIN)                                                        \
	/* -> policy_status (sched/shared/api/policy.h) */                                                     \
	X(RPC_POLICY, 210, ROUTE_LOCAL, ACCESS_VIEWER, .repeatable = true)                                     \
	/* policy_change -> nothing */                                                                         \
	X(RPC_POLICY_CHANGE, 211, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                            \
	  .repeatable = true, .level = 10)                                                                     \
	/* audit_request -> listing */                                                                         \
	X(RPC_AUDIT, 28, ROUTE_DIRECTOR, ACCESS_ADMIN, .repeatable = true)                                     \
                                                                                                               \
	/* --- jobs --- */                                                                                     \
	/* submit_request -> submit_response */                                                                \
	X(RPC_SUBMIT, 22, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL, .for_jobs = true)               \
	/* submission_query -> submit_response: the caller's job with that idempotency key */                  \
	X(RPC_SUBMISSION, 244, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true,                            \
	  .for_jobs = true)                                                                                    \
	/* lines_part -> nothing; stores input for `--each-line` (sched/shared/job/arrays/lines.h) */          \
	X(RPC_LINES_PUT, 150, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                             \
	/* submit_request -> listing: where it would run now */                                                \
	X(RPC_PLAN, 80, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                     \
	/* job_list_request -> listing */                                                                      \
	X(RPC_JOBS, 23, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                     \
	/* job_request -> listing of one row */                                                                \
	X(RPC_JOB, 24, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true, .cost = COST_SMALL)                  \
	/* job_request -> listing */                                                                           \
	X(RPC_JOB_STEPS, 51, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                \
	/* job_request -> listing */                                                                           \
	X(RPC_JOB_ATTEMPTS, 176, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                            \
	/* -> listing (sched/shared/api/activity_columns.h) */                                                 \
	X(RPC_ACTIVITY, 250, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                \
	/* usage_request -> listing */                                                                         \
	X(RPC_USAGE, 175, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                   \
	/* -> listing; makes the workers report their load for a while */                                      \
	X(RPC_WORKER_LOAD, 177, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                             \
	/* service_submit_request, naming a calendar entry -> submit_response */                               \
	X(RPC_CALENDAR_RUN, 178, ROUTE_DIRECTOR, ACCESS_OPERATOR)                                              \
	/* job_request -> as PLAN, for a queued job */                                                         \
	X(RPC_JOB_EXPLAIN, 81, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                              \
	/* -> listing: recent queue depth and throughput */                                                    \
	X(RPC_JOB_STATS, 86, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                \
	/* job_event_cursor -> job_events_page */                                                              \
	X(RPC_JOB_EVENTS, 87, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                               \
	/* holders_query -> listing */                                                                         \
	X(RPC_HOLDERS, 88, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                  \
	/* job_wait_request -> job_status, once it changes */                                                  \
	X(RPC_JOB_WAIT, 25, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true,                                 \
	  .cost = COST_LONG_POLL)                                                                              \
	/* job_request -> nothing */                                                                           \
	X(RPC_JOB_CANCEL, 26, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                             \
	  .repeatable = true, .for_jobs = true, .keyed = true)                                                 \
	/* job_request -> nothing */                                                                           \
	X(RPC_JOB_REQUEUE, 230, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                           \
	  .for_jobs = true, .keyed = true)                                                                     \
	/* job_rerun_request -> nothing */                                                                     \
	X(RPC_JOB_RERUN, 232, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL, .keyed = true)              \
	X(RPC_JOB_RERUN_LIMITS, 243, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                      \
	  .keyed = true)                                                                                       \
	/* job_rerun_request -> submit_response; repeats a job that has succeeded */                           \
	X(RPC_JOB_REPEAT, 235, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                            \
	  .repeatable = true, .level = 10)                                                                     \
	/* job_find_request -> job_find_response */                                                            \
	X(RPC_JOB_FIND, 233, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                \
	/* as RPC_JOB_SET, with max_parallel, which an older director would ignore */                          \
	X(RPC_JOB_SET_PARALLEL, 234, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                      \
	  .repeatable = true, .for_jobs = true, .level = 10)                                                   \
	/* job_set_request -> nothing or job_set_response */                                                   \
	X(RPC_JOB_SET, 231, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                               \
	  .repeatable = true, .for_jobs = true)                                                                \
	/* job_action_request -> nothing */                                                                    \
	X(RPC_JOB_ACTION, 50, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                             \
	  .for_jobs = true, .keyed = true)                                                                     \
	/* session_open_request -> nothing (sched/shared/proto/messages/session_protocol.h) */                 \
	X(RPC_SESSION_OPEN, 200, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true,                          \
	  .cost = COST_SMALL, .for_jobs = true)                                                                \
	/* session_request -> session_segment; a repetition would hide a lost response */                      \
	X(RPC_SESSION_IO, 201, ROUTE_NODE, ACCESS_OPERATOR, .cost = COST_LONG_POLL,                            \
	  .for_worker = true, .for_jobs = true)                                                                \
	/* [attempt, offsets, wait_ms] -> a chunk of output */                                                 \
	X(RPC_OUTPUT, 40, ROUTE_NODE, ACCESS_OPERATOR, .repeatable = true, .cost = COST_LONG_POLL,             \
	  .for_worker = true, .for_jobs = true)                                                                \
                                                                                                               \
	/* --- workers and groups --- */                                                                       \
	/* -> listing */                                                                                       \
	X(RPC_WORKERS, 21, ROUTE_DIRECTOR, ACCESS_VIEWER, .peer = PEER_WORKER, .repeatable = true)             \
	/* -> listing (sched/shared/api/drain_columns.h) */                                                    \
	X(RPC_DRAINS, 149, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                  \
	/* worker_admin_request -> worker_admin_response; a worker may act only on itself */                   \
	X(RPC_WORKER_ADMIN, 75, ROUTE_DIRECTOR, ACCESS_ADMIN, .peer = PEER_WORKER, .keyed = true)              \
	/* reboot_request -> nothing */                                                                        \
	X(RPC_REBOOT, 76, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .keyed = true)                     \
	/* -> listing */                                                                                       \
	X(RPC_REBOOTS, 77, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                  \
	/* window_request -> nothing */                                                                        \
	X(RPC_WINDOW_CHANGE, 151, ROUTE_DIRECTOR, ACCESS_ADMIN, .keyed = true)                                 \
	/* -> listing */                                                                                       \
	X(RPC_WINDOWS, 152, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                 \
	/* window_name -> listing of the jobs that may run into it */                                          \
	X(RPC_WINDOW_JOBS, 153, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                             \
	/* -> listing */                                                                                       \
	X(RPC_GROUPS, 82, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                   \
	/* group_request -> listing of its workers */                                                          \
	X(RPC_GROUP, 83, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                    \
	/* group_set_request -> nothing */                                                                     \
	X(RPC_GROUP_SET, 84, ROUTE_DIRECTOR, ACCESS_ADMIN, .repeatable = true)                                 \
	/* group_request -> nothing */                                                                         \
	X(RPC_GROUP_REMOVE, 85, ROUTE_DIRECTOR, ACCESS_ADMIN, .keyed = true)                                   \
                                                                                                               \
	/* --- owners' limits --- */                                                                           \
	/* limits_request -> listing */                                                                        \
	X(RPC_LIMITS, 170, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                  \
	/* limit_set_request -> nothing */                                                                     \
	X(RPC_LIMIT_SET, 171, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .keyed = true)                 \
                                                                                                               \
	/* --- services and the calendar --- */                                                                \
	/* -> listing */                                                                                       \
	X(RPC_SERVICES, 61, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                 \
	/* service_request -> service_record */                                                                \
	X(RPC_SERVICE, 62, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                  \
	/* service_request -> nothing */                                                                       \
	X(RPC_SERVICE_PUT, 60, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                            \
	/* service_request -> nothing */                                                                       \
	X(RPC_SERVICE_REMOVE, 63, ROUTE_DIRECTOR, ACCESS_OPERATOR, .keyed = true)                              \
	/* service_submit_request -> submit_response */                                                        \
	X(RPC_SERVICE_SUBMIT, 64, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL)                         \
	/* -> listing */                                                                                       \
	X(RPC_CALENDARS, 66, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                \
	/* calendar_request -> listing of one row */                                                           \
	X(RPC_CALENDAR, 67, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                 \
	/* calendar_put_request -> nothing */                                                                  \
	X(RPC_CALENDAR_PUT, 65, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                           \
	/* calendar_request -> nothing */                                                                      \
	X(RPC_CALENDAR_REMOVE, 68, ROUTE_DIRECTOR, ACCESS_OPERATOR, .keyed = true)                             \
	/* calendar_request -> nothing */                                                                      \
	X(RPC_CALENDAR_PAUSE, 69, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                         \
                                                                                                               \
	/* --- files --- */                                                                                    \
	/* -> upload_session */                                                                                \
	X(RPC_UPLOAD_BEGIN, 140, ROUTE_DIRECTOR, ACCESS_OPERATOR)                                              \
	/* upload_write -> blob_status */                                                                      \
	X(RPC_UPLOAD_WRITE, 141, ROUTE_SCHEDULER, ACCESS_OPERATOR)                                             \
	/* blob_request -> blob_status */                                                                      \
	X(RPC_UPLOAD_CONFIRM, 142, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true,                        \
	  .cost = COST_LONG_POLL)                                                                              \
	/* upload_query -> whether each part is stored */                                                      \
	X(RPC_UPLOAD_QUERY, 180, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                          \
	/* blob_request -> content; a worker gets only the files of its own jobs */                            \
	X(RPC_BLOB_READ, 143, ROUTE_LOCAL, ACCESS_NONE, .peer = PEER_WORKER, .node_only = true)                \
	/* part_report -> part_source; likewise */                                                             \
	X(RPC_PART_SOURCE, 245, ROUTE_LOCAL, ACCESS_NONE, .peer = PEER_WORKER, .node_only = true)              \
	/* blob_request -> blob_status; only between schedulers */                                             \
	X(RPC_BLOB_COPY, 144, ROUTE_LOCAL, ACCESS_NONE, .node_only = true)                                     \
	/* blob_request -> upload_session; only between schedulers */                                          \
	X(RPC_BLOB_RECEIVE, 148, ROUTE_LOCAL, ACCESS_NONE, .node_only = true)                                  \
	/* input_request -> input_page, or content; only for a worker's own jobs */                            \
	X(RPC_INPUT_LIST, 190, ROUTE_LOCAL, ACCESS_NONE, .peer = PEER_WORKER, .node_only = true)               \
	X(RPC_INPUT_READ, 191, ROUTE_LOCAL, ACCESS_NONE, .peer = PEER_WORKER, .node_only = true)               \
	/* blob_request -> content, for `store backup --with-files` */                                         \
	X(RPC_BACKUP_READ, 220, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                              \
	  .repeatable = true)                                                                                  \
	/* results_request -> results_page */                                                                  \
	X(RPC_JOB_RESULTS, 145, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                           \
	/* results_release_request -> nothing */                                                               \
	X(RPC_RESULTS_CONFIRM, 240, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                       \
	X(RPC_RESULTS_DELETE, 241, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                        \
	/* array_reader_request -> nothing */                                                                  \
	X(RPC_ARRAY_READER, 242, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                          \
	/* results_release_request -> nothing. For an array's output; the receipt is its ENDED. */             \
	X(RPC_OUTPUT_RELEASE, 251, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true,                        \
	  .level = 10)                                                                                         \
	/* job_pack_request -> submit_response or packing_plan */                                              \
	X(RPC_JOB_PACK, 247, ROUTE_DIRECTOR, ACCESS_OPERATOR, .cost = COST_SMALL,                              \
	  .repeatable = true, .level = 10)                                                                     \
	/* -> held_results (sched/shared/proto/results/held_results.h): those that the node knows as needed */ \
	X(RPC_NODE_RESULTS, 146, ROUTE_NODE, ACCESS_ADMIN)                                                     \
	/* worker_admin_request -> held_results, from the records; an operator gets its own */                 \
	X(RPC_WORKER_RESULTS, 147, ROUTE_DIRECTOR, ACCESS_OPERATOR, .repeatable = true)                        \
                                                                                                               \
	/* --- users and tokens --- */                                                                         \
	/* -> whoami_response */                                                                               \
	X(RPC_WHOAMI, 100, ROUTE_LOCAL, ACCESS_VIEWER, .repeatable = true)                                     \
	/* authorize_request -> whoami_response; see net/node/access_gate.h */                                 \
	X(RPC_AUTHORIZE, 101, ROUTE_DIRECTOR, ACCESS_VIEWER, .node_only = true)                                \
	/* access_request -> text */                                                                           \
	X(RPC_LOGIN_BEGIN, 102, ROUTE_DIRECTOR, ACCESS_NONE, .privileged = true)                               \
	/* access_request -> nothing */                                                                        \
	X(RPC_LOGIN_FINISH, 103, ROUTE_DIRECTOR, ACCESS_NONE, .privileged = true)                              \
	/* -> nothing; ends the caller's session, but leaves a named token valid */                            \
	X(RPC_LOGOUT, 104, ROUTE_DIRECTOR, ACCESS_VIEWER, .keyed = true)                                       \
	/* -> listing */                                                                                       \
	X(RPC_USERS, 105, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .repeatable = true)                \
	/* access_request -> nothing */                                                                        \
	X(RPC_USER_ADD, 106, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .repeatable = true)             \
	/* access_request -> nothing; below admin, only the caller's own */                                    \
	X(RPC_USER_PASSWORD, 107, ROUTE_DIRECTOR, ACCESS_VIEWER, .privileged = true,                           \
	  .keyed = true)                                                                                       \
	/* access_request -> nothing */                                                                        \
	X(RPC_USER_ROLE, 108, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .keyed = true)                 \
	/* access_request -> user_removal */                                                                   \
	X(RPC_USER_REMOVE, 109, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .keyed = true)               \
	/* access_request -> user_removal */                                                                   \
	X(RPC_USER_HAND_OVER, 169, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                           \
	  .keyed = true, .level = 10)                                                                          \
	/* -> listing */                                                                                       \
	X(RPC_TOKENS, 110, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .repeatable = true)               \
	/* access_request -> nothing */                                                                        \
	X(RPC_TOKEN_CREATE, 111, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                             \
	  .repeatable = true)                                                                                  \
	/* access_request -> nothing */                                                                        \
	X(RPC_TOKEN_REVOKE, 112, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .keyed = true)              \
	/* link_request -> nothing */                                                                          \
	X(RPC_USER_LINK, 165, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .keyed = true)                 \
	/* -> listing */                                                                                       \
	X(RPC_LOGIN_NODES, 167, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                              \
	  .repeatable = true)                                                                                  \
	/* login_node_request -> nothing */                                                                    \
	X(RPC_LOGIN_NODE_CHANGE, 168, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                        \
	  .keyed = true)                                                                                       \
                                                                                                               \
	/* --- keys and enrolment --- */                                                                       \
	/* credentials_request -> a grant, or nothing; checked by net/node/credential_server.c */              \
	X(RPC_CREDENTIALS, 120, ROUTE_LOCAL, ACCESS_NONE, .node_only = true)                                   \
	/* no response, but RPC_CREDENTIALS to the sender; checked there too */                                \
	X(RPC_CREDENTIALS_NOTICE, 121, ROUTE_LOCAL, ACCESS_NONE, .node_only = true)                            \
	/* -> listing: the cluster's keys, and each node's state */                                            \
	X(RPC_KEYS, 122, ROUTE_DIRECTOR, ACCESS_VIEWER, .repeatable = true)                                    \
	/* keys_request -> nothing */                                                                          \
	X(RPC_KEYS_CHANGE, 123, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .keyed = true)               \
	/* -> enrol_info */                                                                                    \
	X(RPC_ENROL_INFO, 130, ROUTE_LOCAL, ACCESS_NONE, .peer = PEER_ENROLLING)                               \
	/* -> listing */                                                                                       \
	X(RPC_INVITES, 132, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true, .repeatable = true)              \
	/* -> text: a secure invite whose secret is zero */                                                    \
	X(RPC_INVITE_TEMPLATE, 166, ROUTE_LOCAL, ACCESS_ADMIN, .privileged = true,                             \
	  .repeatable = true)                                                                                  \
	/* invite_request -> nothing */                                                                        \
	X(RPC_INVITE_CREATE, 131, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                            \
	  .repeatable = true)                                                                                  \
	/* invite_request -> nothing */                                                                        \
	X(RPC_INVITE_REVOKE, 133, ROUTE_DIRECTOR, ACCESS_ADMIN, .privileged = true,                            \
	  .repeatable = true)                                                                                  \
	/* invite_request -> nothing; a scheduler asks before it enrols a node */                              \
	X(RPC_INVITE_REDEEM, 134, ROUTE_DIRECTOR, ACCESS_NONE, .node_only = true)

enum rpc_method {
#define X(name, number, ...) name = number,
	RPC_METHODS(X)
#undef X
};

/* Takes the place of the method in a request with a token, so no method can have this number. */
#define RPC_TOKEN_MARKER 127u
/* Likewise in a request with an idempotency key. */
#define RPC_KEY_MARKER 126u

/* The row of an unknown method is all zero, which grants nothing. */
const struct rpc_method_info *rpc_method_info(uint8_t method);
enum rpc_route rpc_method_route(uint8_t method); /* the method must be known */
/* Rules about particular objects, such as who owns a job, are left to the handler. */
bool rpc_method_allows(uint8_t method, enum access_role role);
bool rpc_method_allows_job(uint8_t method);
bool rpc_method_allows_peer(uint8_t method, enum peer_rank peer);
