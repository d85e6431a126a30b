/* The RPC envelope and method table. The CLI sends requests over the local socket, and nodes
 * forward them to each other. Any node accepts any request: if another node has to serve it, it
 * forwards the request and relays the response under the caller's request id.
 *
 * The status of a response is the exit code for the command. A failure also has an error
 * message. */
#ifndef CORE_PROTO_RPC_H
#define CORE_PROTO_RPC_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"

enum {
	EXIT_OK = 0,
	EXIT_ERROR = 1,
	EXIT_USAGE = 64,
	EXIT_UNAVAILABLE = 69, /* cannot connect to a node */
	EXIT_NO_DIRECTOR = 75, /* no director or no store at the moment; retry */
	EXIT_DENIED = 77,
	EXIT_CONFIG = 78,
	EXIT_TIMEOUT = 124,
	EXIT_RUN_FAILED = 125,  /* `witan run` itself failed, not the job */
	EXIT_INTERRUPTED = 130, /* by Ctrl-C */
	EXIT_ABORTED = 137,     /* internal: the node kills itself, as if by kill -9 */
	EXIT_RESTART = 138,     /* internal: the node restarts at once, in the same process */
};

/* The columns are: name, wire number, route. Comments show arguments -> response. The body codecs
 * are in core/proto/node_rpc.h (node and store), sched/api/ (director) and
 * sched/proto/output_protocol.h (worker). */
#define RPC_METHODS(X)                                                                             \
	/* -> listing of one row */                                                                \
	X(RPC_STATUS, 1, ROUTE_LOCAL)                                                              \
	/* members_request -> listing */                                                           \
	X(RPC_MEMBERS, 2, ROUTE_LOCAL)                                                             \
	/* -> nothing; logs both views */                                                          \
	X(RPC_MEMBERS_LOG, 3, ROUTE_LOCAL)                                                         \
	/* -> text; from the node named in the request, if any */                                  \
	X(RPC_METRICS, 4, ROUTE_LOCAL)                                                             \
	/* stop_request -> stop_response; shuts down gracefully */                                 \
	X(RPC_STOP, 5, ROUTE_LOCAL)                                                                \
	/* -> listing */                                                                           \
	X(RPC_DISCOVERY, 6, ROUTE_LOCAL)                                                           \
	/* recovery_request -> recovery_response */                                                \
	X(RPC_CONFIRM_LOSS, 7, ROUTE_LOCAL)                                                        \
	/* recovery_request -> recovery_response */                                                \
	X(RPC_RETIRE, 9, ROUTE_LOCAL)                                                              \
	/* no response: the node exits at once */                                                  \
	X(RPC_ABORT, 8, ROUTE_LOCAL)                                                               \
	/* as RPC_STOP, and gives up its role and vote */                                          \
	X(RPC_LEAVE, 10, ROUTE_LOCAL)                                                              \
	/* udp_check_request -> udp_check_response */                                              \
	X(RPC_UDP_CHECK, 11, ROUTE_LOCAL)                                                          \
	/* events_request -> listing */                                                            \
	X(RPC_EVENTS, 12, ROUTE_LOCAL)                                                             \
	/* user_event_request -> nothing or query_progress */                                      \
	X(RPC_USER_EVENT, 90, ROUTE_LOCAL)                                                         \
	/* -> listing: this scheduler's Raft status */                                             \
	X(RPC_DIRECTOR_STATUS, 20, ROUTE_SCHEDULER)                                                \
	/* -> listing */                                                                           \
	X(RPC_WORKERS, 21, ROUTE_DIRECTOR)                                                         \
	/* submit_request -> submit_response */                                                    \
	X(RPC_SUBMIT, 22, ROUTE_DIRECTOR)                                                          \
	/* job_list_request -> listing */                                                          \
	X(RPC_JOBS, 23, ROUTE_DIRECTOR)                                                            \
	/* job_request -> listing of one row */                                                    \
	X(RPC_JOB, 24, ROUTE_DIRECTOR)                                                             \
	/* job_wait_request -> job_status, once it changes */                                      \
	X(RPC_JOB_WAIT, 25, ROUTE_DIRECTOR)                                                        \
	/* job_request -> nothing */                                                               \
	X(RPC_JOB_CANCEL, 26, ROUTE_DIRECTOR)                                                      \
	/* switchover_request -> role_change */                                                    \
	X(RPC_SWITCH_OVER, 27, ROUTE_DIRECTOR)                                                     \
	/* audit_request -> listing */                                                             \
	X(RPC_AUDIT, 28, ROUTE_DIRECTOR)                                                           \
	/* backup_request -> backup_response */                                                    \
	X(RPC_BACKUP, 95, ROUTE_DIRECTOR)                                                          \
	/* drill_request -> the epoch, or role_change */                                           \
	X(RPC_DRILL, 29, ROUTE_DIRECTOR)                                                           \
	/* worker_admin_request -> worker_admin_response */                                        \
	X(RPC_WORKER_ADMIN, 75, ROUTE_DIRECTOR)                                                    \
	/* job_action_request -> nothing */                                                        \
	X(RPC_JOB_ACTION, 50, ROUTE_DIRECTOR)                                                      \
	/* job_request -> listing */                                                               \
	X(RPC_JOB_STEPS, 51, ROUTE_DIRECTOR)                                                       \
	/* service_request -> nothing */                                                           \
	X(RPC_SERVICE_PUT, 60, ROUTE_DIRECTOR)                                                     \
	/* -> listing */                                                                           \
	X(RPC_SERVICES, 61, ROUTE_DIRECTOR)                                                        \
	/* service_request -> service_record */                                                    \
	X(RPC_SERVICE, 62, ROUTE_DIRECTOR)                                                         \
	/* service_request -> nothing */                                                           \
	X(RPC_SERVICE_REMOVE, 63, ROUTE_DIRECTOR)                                                  \
	/* service_submit_request -> submit_response */                                            \
	X(RPC_SERVICE_SUBMIT, 64, ROUTE_DIRECTOR)                                                  \
	/* Store part of the input of `--each-line`; see sched/job/lines.h. */                     \
	X(RPC_LINES_PUT, 150, ROUTE_DIRECTOR)                                                      \
	/* calendar_put_request -> nothing */                                                      \
	X(RPC_CALENDAR_PUT, 65, ROUTE_DIRECTOR)                                                    \
	/* -> listing */                                                                           \
	X(RPC_CALENDARS, 66, ROUTE_DIRECTOR)                                                       \
	/* calendar_request -> listing of one row */                                               \
	X(RPC_CALENDAR, 67, ROUTE_DIRECTOR)                                                        \
	/* calendar_request -> nothing */                                                          \
	X(RPC_CALENDAR_REMOVE, 68, ROUTE_DIRECTOR)                                                 \
	/* calendar_request -> nothing */                                                          \
	X(RPC_CALENDAR_PAUSE, 69, ROUTE_DIRECTOR)                                                  \
	/* -> listing of one row: that node's store */                                             \
	X(RPC_STORE_STATUS, 39, ROUTE_NODE)                                                        \
	/* [attempt, offsets, wait_ms] -> a chunk of output */                                     \
	X(RPC_OUTPUT, 40, ROUTE_NODE)                                                              \
	/* -> network coordinate (gossip/vivaldi.h) */                                             \
	X(RPC_COORDINATE, 41, ROUTE_NODE)                                                          \
	/* submit_request -> listing: where it would run now */                                    \
	X(RPC_PLAN, 80, ROUTE_DIRECTOR)                                                            \
	/* job_request -> as PLAN, for a queued job */                                             \
	X(RPC_JOB_EXPLAIN, 81, ROUTE_DIRECTOR)                                                     \
	/* -> listing */                                                                           \
	X(RPC_GROUPS, 82, ROUTE_DIRECTOR)                                                          \
	/* group_request -> listing of its workers */                                              \
	X(RPC_GROUP, 83, ROUTE_DIRECTOR)                                                           \
	/* group_set_request -> nothing */                                                         \
	X(RPC_GROUP_SET, 84, ROUTE_DIRECTOR)                                                       \
	/* group_request -> nothing */                                                             \
	X(RPC_GROUP_REMOVE, 85, ROUTE_DIRECTOR)                                                    \
	/* -> listing: recent queue depth and throughput */                                        \
	X(RPC_JOB_STATS, 86, ROUTE_DIRECTOR)                                                       \
	/* credentials_request -> a grant, or nothing (core/proto/credentials.h) */                \
	X(RPC_CREDENTIALS, 120, ROUTE_LOCAL)                                                       \
	/* no response: the node sends RPC_CREDENTIALS to the caller, a scheduler */               \
	X(RPC_CREDENTIALS_NOTICE, 121, ROUTE_LOCAL)                                                \
	/* -> listing: the cluster's keys, and each node's state */                                \
	X(RPC_KEYS, 122, ROUTE_DIRECTOR)                                                           \
	/* keys_request -> nothing */                                                              \
	X(RPC_KEYS_CHANGE, 123, ROUTE_DIRECTOR)                                                    \
	/* -> https_status */                                                                      \
	X(RPC_HTTPS_STATUS, 13, ROUTE_LOCAL)                                                       \
	/* -> whoami_response */                                                                   \
	X(RPC_WHOAMI, 100, ROUTE_LOCAL)                                                            \
	/* authorize_request -> whoami_response; see net/node/access_gate.h */                     \
	X(RPC_AUTHORIZE, 101, ROUTE_DIRECTOR)                                                      \
	/* access_request -> text */                                                               \
	X(RPC_LOGIN_BEGIN, 102, ROUTE_DIRECTOR)                                                    \
	/* access_request -> nothing */                                                            \
	X(RPC_LOGIN_FINISH, 103, ROUTE_DIRECTOR)                                                   \
	/* -> nothing; ends the caller's session, but leaves a named token valid */                \
	X(RPC_LOGOUT, 104, ROUTE_DIRECTOR)                                                         \
	/* -> listing */                                                                           \
	X(RPC_USERS, 105, ROUTE_DIRECTOR)                                                          \
	/* access_request -> nothing */                                                            \
	X(RPC_USER_ADD, 106, ROUTE_DIRECTOR)                                                       \
	/* access_request -> nothing */                                                            \
	X(RPC_USER_PASSWORD, 107, ROUTE_DIRECTOR)                                                  \
	/* access_request -> nothing */                                                            \
	X(RPC_USER_ROLE, 108, ROUTE_DIRECTOR)                                                      \
	/* access_request -> nothing */                                                            \
	X(RPC_USER_REMOVE, 109, ROUTE_DIRECTOR)                                                    \
	/* -> listing */                                                                           \
	X(RPC_TOKENS, 110, ROUTE_DIRECTOR)                                                         \
	/* -> upload_session */                                                                    \
	X(RPC_UPLOAD_BEGIN, 140, ROUTE_DIRECTOR)                                                   \
	/* upload_write -> blob_status */                                                          \
	X(RPC_UPLOAD_WRITE, 141, ROUTE_SCHEDULER)                                                  \
	/* blob_request -> blob_status */                                                          \
	X(RPC_UPLOAD_CONFIRM, 142, ROUTE_DIRECTOR)                                                 \
	/* blob_request -> content; only between nodes */                                          \
	X(RPC_BLOB_READ, 143, ROUTE_LOCAL)                                                         \
	/* blob_request -> blob_status; only between schedulers */                                 \
	X(RPC_BLOB_COPY, 144, ROUTE_LOCAL)                                                         \
	/* blob_request -> upload_session; only between schedulers */                              \
	X(RPC_BLOB_RECEIVE, 148, ROUTE_LOCAL)                                                      \
	/* results_request -> results_page */                                                      \
	X(RPC_JOB_RESULTS, 145, ROUTE_DIRECTOR)                                                    \
	/* -> held_results (sched/proto/held_results.h): those that the node knows as unfetched */ \
	X(RPC_NODE_RESULTS, 146, ROUTE_NODE)                                                       \
	/* worker_admin_request -> held_results, according to the job history */                   \
	X(RPC_WORKER_RESULTS, 147, ROUTE_DIRECTOR)                                                 \
	/* -> enrol_info */                                                                        \
	X(RPC_ENROL_INFO, 130, ROUTE_LOCAL)                                                        \
	/* invite_request -> nothing */                                                            \
	X(RPC_INVITE_CREATE, 131, ROUTE_DIRECTOR)                                                  \
	/* -> listing */                                                                           \
	X(RPC_INVITES, 132, ROUTE_DIRECTOR)                                                        \
	/* invite_request -> nothing; a scheduler asks before it enrols a node */                  \
	X(RPC_INVITE_REDEEM, 134, ROUTE_DIRECTOR)                                                  \
	/* invite_request -> nothing */                                                            \
	X(RPC_INVITE_REVOKE, 133, ROUTE_DIRECTOR)                                                  \
	/* access_request -> nothing */                                                            \
	X(RPC_TOKEN_CREATE, 111, ROUTE_DIRECTOR)                                                   \
	/* access_request -> nothing */                                                            \
	X(RPC_TOKEN_REVOKE, 112, ROUTE_DIRECTOR)

enum rpc_route {
	ROUTE_LOCAL,     /* the node that received the request */
	ROUTE_SCHEDULER, /* any scheduler, or the one named in the request */
	ROUTE_DIRECTOR,
	ROUTE_NODE, /* the node named in the request */
};

enum rpc_method {
#define X(name, number, route) name = number,
	RPC_METHODS(X)
#undef X
};

/* A request reaches the director in one hop, or in two just after the role has moved. */
#define RPC_HOPS_MAX 3u

/* An empty msgpack array. */
#define RPC_NO_ARGUMENTS BYTES("\x90")

struct rpc_request {
	uint8_t method;
	struct id node; /* the node that must serve it; id_none for any that can */
	/* the caller, as authenticated by the first node's local socket */
	uint32_t uid;
	uint8_t hops;           /* times forwarded, limited by RPC_HOPS_MAX */
	struct bytes arguments; /* one msgpack array; if empty, [] is encoded */
	/* The caller came through the public interface. Its rights are those of `token`, which may
	 * be empty or invalid, and `uid` means nothing. */
	bool has_token;
	struct bytes token;
	/* Secure mode: the enum access_role that the first node gave `uid`; otherwise 0. Encoded as
	 * a sixth field, if it is set and there is no token. */
	uint8_t local_role;
};

/* Wire format. Tells apart failures that share an exit code. */
enum rpc_error_kind {
	RPC_ERROR_OTHER,           /* only the exit code is known */
	RPC_ERROR_UNAUTHENTICATED, /* the token is unknown, expired or revoked */
	RPC_ERROR_FORBIDDEN,       /* the decoder reports this for any other EXIT_DENIED */
	RPC_ERROR_NOT_FOUND,
	RPC_ERROR_CONFLICT,        /* the object exists already, or its state does not allow this */
	RPC_ERROR_OUTCOME_UNKNOWN, /* the request may or may not have taken effect */
	RPC_ERROR_KIND_COUNT,
};

struct rpc_response {
	uint8_t code;       /* exit code */
	struct bytes body;  /* depends on the method */
	struct bytes error; /* message, if `code` is not 0 */
	enum rpc_error_kind kind;
};

/* A request is encoded as [method, node, uid, hops, arguments as bin], a response as [code, body as
 * bin, error, optional kind]. Unknown trailing fields are skipped. On failure `out` is unchanged.
 *
 * A request with a token is [127, node, uid, hops, arguments, method, token]. An older node finds
 * an unknown method there and refuses it, instead of serving it as a local user's. */
MUST_USE enum err rpc_request_encode(const struct rpc_request *request, struct buffer *out);
/* Encode the request of a remote caller. Only its method, node and arguments are kept. */
MUST_USE enum err rpc_request_encode_with_token(const struct rpc_request *request,
						struct bytes token, struct buffer *out);
/* The result borrows from `body`. Returns ERR_VERSION for an unknown method. */
MUST_USE enum err rpc_request_decode(struct bytes body, struct rpc_request *out);
/* Truncates the error message to RPC_ERROR_MAX. */
MUST_USE enum err rpc_response_encode(const struct rpc_response *response, struct buffer *out);
/* Encode a successful response without copying a large body: call rpc_response_begin() on an empty
 * buffer, append the body, then call rpc_response_end(). */
MUST_USE enum err rpc_response_begin(struct buffer *out);
MUST_USE enum err rpc_response_end(struct buffer *out);
/* The result borrows from `body`. */
MUST_USE enum err rpc_response_decode(struct bytes body, struct rpc_response *out);
enum rpc_route rpc_method_route(uint8_t method); /* the method must be known */

#endif
