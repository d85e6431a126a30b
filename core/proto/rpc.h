/* A request to the cluster, and its answer: what the command line says to a node over the local socket, and nodes to
 * each other when they pass it on. Any node answers for the cluster: one asked for what only another can do forwards
 * the call and relays the answer under the caller's request number.
 *
 * Answers carry the exit code that the command ends with (design of the command line: 0, 64, 69, 75, 77, 124, 1) and a
 * sentence when it is not 0. Tables travel as a sheet (core/proto/listing.h). */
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
	EXIT_UNAVAILABLE = 69, /* nobody to ask */
	EXIT_NO_DIRECTOR = 75, /* none now, or no store yet: try again */
	EXIT_DENIED = 77,
	EXIT_CONFIG = 78,
	EXIT_TIMEOUT = 124,
	EXIT_RUN_FAILED = 125,  /* `run` itself failed */
	EXIT_INTERRUPTED = 130, /* by Ctrl-C */
	EXIT_ABORTED = 137,     /* of a node: it kills itself, as if by kill -9 */
	EXIT_RESTART = 138, /* of a node: another life of it begins at once, in the same process */
};

/*        verb            number  who answers it      arguments -> answer */
#define RPC_METHODS(X)                                                                                      \
	X(RPC_STATUS, 1, ROUTE_LOCAL)      /* -> sheet of one row */                                        \
	X(RPC_MEMBERS, 2, ROUTE_LOCAL)     /* [view] -> sheet */                                            \
	X(RPC_MEMBERS_LOG, 3, ROUTE_LOCAL) /* -> nothing; both views are logged */                          \
	X(RPC_METRICS, 4, ROUTE_LOCAL)     /* -> text */                                                    \
	X(RPC_STOP, 5,                                                                                      \
	  ROUTE_LOCAL) /* [hand over, has deadline, deadline_ms] -> [jobs]; the node ends in order */       \
	X(RPC_DISCOVERY, 6, ROUTE_LOCAL) /* -> sheet */                                                     \
	X(RPC_CONFIRM_LOSS, 7,                                                                              \
	  ROUTE_LOCAL) /* [acts, facts, [node…]] -> [facts, text]: what would be done, or was */          \
	X(RPC_RETIRE, 9, ROUTE_LOCAL) /* the same; one generation's or store's id */                        \
	X(RPC_ABORT, 8, ROUTE_LOCAL)  /* no answer: the node ends at once */                                \
	X(RPC_LEAVE, 10, ROUTE_LOCAL) /* the same; it gives up role and vote */                             \
	X(RPC_UDP_CHECK, 11,                                                                                \
	  ROUTE_LOCAL) /* [view, id, address] -> [heard]: do datagrams come from there? */                  \
	X(RPC_EVENTS, 12, ROUTE_LOCAL) /* [after] -> sheet: what happened, above that number */             \
	X(RPC_USER_EVENT, 90,                                                                               \
	  ROUTE_LOCAL) /* [name, on, text, wait_ms] -> nothing: an event; or a query's: net/node/query.h */ \
	X(RPC_DIRECTOR_STATUS, 20,                                                                          \
	  ROUTE_SCHEDULER) /* -> sheet: the store's state as this scheduler sees it */                      \
	X(RPC_WORKERS, 21, ROUTE_DIRECTOR) /* -> sheet */                                                   \
	X(RPC_SUBMIT, 22, ROUTE_DIRECTOR)  /* [key, job] -> [job id, position] */                           \
	X(RPC_JOBS, 23, ROUTE_DIRECTOR)    /* [all, limit] -> sheet */                                      \
	X(RPC_JOB, 24, ROUTE_DIRECTOR)     /* [job prefix] -> sheet of one row */                           \
	X(RPC_JOB_WAIT, 25,                                                                                 \
	  ROUTE_DIRECTOR) /* [job prefix, seen, wait_ms] -> [job state…], held until it differs */        \
	X(RPC_JOB_CANCEL, 26, ROUTE_DIRECTOR) /* [job prefix] -> nothing */                                 \
	X(RPC_SWITCH_OVER, 27,                                                                              \
	  ROUTE_DIRECTOR) /* [to, wait, force, preferred] -> [name, name before, took_ms] */                \
	X(RPC_AUDIT, 28, ROUTE_DIRECTOR) /* [limit] -> sheet */                                             \
	X(RPC_DRILL, 29,                                                                                    \
	  ROUTE_DIRECTOR) /* [] -> [epoch], then it falls silent; [epoch] -> [from, to, took_ms] */         \
	X(RPC_WORKER_ADMIN, 75,                                                                             \
	  ROUTE_DIRECTOR) /* [act, node, has deadline, deadline_ms] -> [name, jobs] */                      \
	X(RPC_JOB_ACTION, 50,                                                                               \
	  ROUTE_DIRECTOR) /* [job prefix, act, step] -> nothing: stop, abort, resume… */                  \
	X(RPC_JOB_STEPS, 51, ROUTE_DIRECTOR)       /* [job prefix] -> sheet */                              \
	X(RPC_SERVICE_PUT, 60, ROUTE_DIRECTOR)     /* [name, text] -> nothing */                            \
	X(RPC_SERVICES, 61, ROUTE_DIRECTOR)        /* -> sheet */                                           \
	X(RPC_SERVICE, 62, ROUTE_DIRECTOR)         /* [name, ""] -> [uid, put, text] */                     \
	X(RPC_SERVICE_REMOVE, 63, ROUTE_DIRECTOR)  /* [name, ""] -> nothing */                              \
	X(RPC_SERVICE_SUBMIT, 64, ROUTE_DIRECTOR)  /* [key, name, settings, time] -> as SUBMIT */           \
	X(RPC_CALENDAR_PUT, 65, ROUTE_DIRECTOR)    /* [name, entry] -> nothing */                           \
	X(RPC_CALENDARS, 66, ROUTE_DIRECTOR)       /* -> sheet */                                           \
	X(RPC_CALENDAR, 67, ROUTE_DIRECTOR)        /* [name, false] -> sheet of one row */                  \
	X(RPC_CALENDAR_REMOVE, 68, ROUTE_DIRECTOR) /* [name, false] -> nothing */                           \
	X(RPC_CALENDAR_PAUSE, 69, ROUTE_DIRECTOR)  /* [name, paused] -> nothing */                          \
	X(RPC_STORE_STATUS, 39,                                                                             \
	  ROUTE_NODE) /* -> sheet of one row: the store it lives in, and what that holds */                 \
	X(RPC_OUTPUT, 40,                                                                                   \
	  ROUTE_NODE) /* [job, step, number, from_out, from_err, wait_ms] -> [eof, out, err] */             \
	X(RPC_COORDINATE, 41, ROUTE_NODE)       /* -> where it stands: gossip/vivaldi.h */                  \
	X(RPC_PLAN, 80, ROUTE_DIRECTOR)         /* [key, job] -> sheet: where it would run now */           \
	X(RPC_JOB_EXPLAIN, 81, ROUTE_DIRECTOR)  /* [job prefix] -> the same of a job that waits */          \
	X(RPC_GROUPS, 82, ROUTE_DIRECTOR)       /* -> sheet */                                              \
	X(RPC_GROUP, 83, ROUTE_DIRECTOR)        /* [name] -> sheet: its workers */                          \
	X(RPC_GROUP_SET, 84, ROUTE_DIRECTOR)    /* [name, row, what it says] -> nothing */                  \
	X(RPC_GROUP_REMOVE, 85, ROUTE_DIRECTOR) /* [name] -> nothing */

enum rpc_route {
	ROUTE_LOCAL,     /* the node that is asked */
	ROUTE_SCHEDULER, /* any scheduler, or the one named in the call */
	ROUTE_DIRECTOR,
	ROUTE_NODE, /* the node named in the call */
};

enum rpc_method {
#define X(name, number, place) name = number,
	RPC_METHODS(X)
#undef X
};

#define RPC_HOPS_MAX                                                                               \
	3u /* a call finds its director in one hop, or in two when the role just moved */

struct rpc_request {
	uint8_t method;
	struct id node; /* which is to answer; none: whoever can */
	uint32_t
		uid; /* who asks: vouched for by the node that took the call from its local socket */
	uint8_t hops;           /* nodes that passed it on; above RPC_HOPS_MAX nobody does */
	struct bytes arguments; /* one msgpack array; empty: one without elements */
};

struct rpc_response {
	uint8_t code;       /* exit code */
	struct bytes body;  /* as the verb says */
	struct bytes error; /* sentence when code is not 0 */
};

/* Packed: call [verb, node, uid, hops, arguments as bin]; answer [code, body as bin, why]. Fields that later versions add
 * behind them are skipped. On an error `out` is as it was.
 *
 * ERR_VERSION: a verb that this program does not know. */
MUST_USE enum err rpc_request_encode(const struct rpc_request *request, struct buffer *out);
MUST_USE enum err rpc_request_decode(struct bytes body, struct rpc_request *out); /* borrows */
/* A `why` longer than RPC_ERROR_MAX is cut. */
MUST_USE enum err rpc_response_encode(const struct rpc_response *response, struct buffer *out);
/* The same for a large body, packed where it is to stand: into `out`, between these two. */
MUST_USE enum err rpc_response_begin(struct buffer *out);
MUST_USE enum err rpc_response_end(struct buffer *out);
MUST_USE enum err rpc_response_decode(struct bytes body, struct rpc_response *out); /* borrows */
enum rpc_route rpc_method_route(uint8_t method); /* of a known verb */

#endif
