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
	EXIT_GOOD = 0,
	EXIT_OTHER = 1,
	EXIT_USAGE = 64,
	EXIT_NOBODY = 69,      /* nobody to ask */
	EXIT_NO_DIRECTOR = 75, /* none now, or no store yet: try again */
	EXIT_DENIED = 77,
	EXIT_CONFIG = 78,
	EXIT_TIMEOUT = 124,
	EXIT_RUN_FAILED = 125,  /* `run` itself failed */
	EXIT_INTERRUPTED = 130, /* by Ctrl-C */
	EXIT_ABORTED = 137,     /* of a node: it kills itself, as if by kill -9 */
	EXIT_AGAIN = 138, /* of a node: another life of it begins at once, in the same process */
};

/*        verb            number  who answers it      arguments -> answer */
#define CALL_VERBS(X)                                                                                   \
	X(CALL_STATUS, 1, AT_HERE)      /* -> sheet of one row */                                       \
	X(CALL_MEMBERS, 2, AT_HERE)     /* [view] -> sheet */                                           \
	X(CALL_MEMBERS_LOG, 3, AT_HERE) /* -> nothing; both views are logged */                         \
	X(CALL_METRICS, 4, AT_HERE)     /* -> text */                                                   \
	X(CALL_STOP, 5,                                                                                 \
	  AT_HERE) /* [hand over, has deadline, deadline_ms] -> [jobs]; the node ends in order */       \
	X(CALL_DISCOVERY, 6, AT_HERE) /* -> sheet */                                                    \
	X(CALL_CONFIRM_LOSS, 7,                                                                         \
	  AT_HERE) /* [acts, facts, [node…]] -> [facts, text]: what would be done, or was */          \
	X(CALL_RETIRE, 9, AT_HERE) /* the same; one generation's or store's id */                       \
	X(CALL_ABORT, 8, AT_HERE)  /* no answer: the node ends at once */                               \
	X(CALL_LEAVE, 10, AT_HERE) /* the same; it gives up role and vote */                            \
	X(CALL_KNOCK, 11,                                                                               \
	  AT_HERE) /* [view, id, address] -> [heard]: do datagrams come from there? */                  \
	X(CALL_EVENTS, 12, AT_HERE) /* [after] -> sheet: what happened, above that number */            \
	X(CALL_NOTICE, 90,                                                                              \
	  AT_HERE) /* [name, on, text, wait_ms] -> nothing: an event; or a query's: net/node/query.h */ \
	X(CALL_DIRECTOR, 20,                                                                            \
	  AT_SCHEDULER) /* -> sheet: the store's state as this scheduler sees it */                     \
	X(CALL_WORKERS, 21, AT_DIRECTOR) /* -> sheet */                                                 \
	X(CALL_SUBMIT, 22, AT_DIRECTOR)  /* [key, job] -> [job id, position] */                         \
	X(CALL_JOBS, 23, AT_DIRECTOR)    /* [all, limit] -> sheet */                                    \
	X(CALL_JOB, 24, AT_DIRECTOR)     /* [job prefix] -> sheet of one row */                         \
	X(CALL_JOB_WAIT, 25,                                                                            \
	  AT_DIRECTOR) /* [job prefix, seen, wait_ms] -> [job state…], held until it differs */       \
	X(CALL_JOB_CANCEL, 26, AT_DIRECTOR) /* [job prefix] -> nothing */                               \
	X(CALL_SWITCH_OVER, 27,                                                                         \
	  AT_DIRECTOR) /* [to, wait, force, preferred] -> [name, name before, took_ms] */               \
	X(CALL_AUDIT, 28, AT_DIRECTOR) /* [limit] -> sheet */                                           \
	X(CALL_DRILL, 29,                                                                               \
	  AT_DIRECTOR) /* [] -> [epoch], then it falls silent; [epoch] -> [from, to, took_ms] */        \
	X(CALL_WORKER, 75,                                                                              \
	  AT_DIRECTOR) /* [act, node, has deadline, deadline_ms] -> [name, jobs] */                     \
	X(CALL_JOB_ACT, 50,                                                                             \
	  AT_DIRECTOR) /* [job prefix, act, step] -> nothing: stop, abort, resume… */                 \
	X(CALL_JOB_STEPS, 51, AT_DIRECTOR)       /* [job prefix] -> sheet */                            \
	X(CALL_SERVICE_PUT, 60, AT_DIRECTOR)     /* [name, text] -> nothing */                          \
	X(CALL_SERVICES, 61, AT_DIRECTOR)        /* -> sheet */                                         \
	X(CALL_SERVICE, 62, AT_DIRECTOR)         /* [name, ""] -> [uid, put, text] */                   \
	X(CALL_SERVICE_REMOVE, 63, AT_DIRECTOR)  /* [name, ""] -> nothing */                            \
	X(CALL_SERVICE_SUBMIT, 64, AT_DIRECTOR)  /* [key, name, settings, time] -> as SUBMIT */         \
	X(CALL_CALENDAR_PUT, 65, AT_DIRECTOR)    /* [name, entry] -> nothing */                         \
	X(CALL_CALENDARS, 66, AT_DIRECTOR)       /* -> sheet */                                         \
	X(CALL_CALENDAR, 67, AT_DIRECTOR)        /* [name, false] -> sheet of one row */                \
	X(CALL_CALENDAR_REMOVE, 68, AT_DIRECTOR) /* [name, false] -> nothing */                         \
	X(CALL_CALENDAR_PAUSE, 69, AT_DIRECTOR)  /* [name, paused] -> nothing */                        \
	X(CALL_STORE, 39,                                                                               \
	  AT_NODE) /* -> sheet of one row: the store it lives in, and what that holds */                \
	X(CALL_OUTPUT, 40,                                                                              \
	  AT_NODE) /* [job, step, number, from_out, from_err, wait_ms] -> [eof, out, err] */            \
	X(CALL_POINT, 41, AT_NODE)            /* -> where it stands: gossip/vivaldi.h */                \
	X(CALL_PLAN, 80, AT_DIRECTOR)         /* [key, job] -> sheet: where it would run now */         \
	X(CALL_WHY, 81, AT_DIRECTOR)          /* [job prefix] -> the same of a job that waits */        \
	X(CALL_GROUPS, 82, AT_DIRECTOR)       /* -> sheet */                                            \
	X(CALL_GROUP, 83, AT_DIRECTOR)        /* [name] -> sheet: its workers */                        \
	X(CALL_GROUP_SET, 84, AT_DIRECTOR)    /* [name, row, what it says] -> nothing */                \
	X(CALL_GROUP_REMOVE, 85, AT_DIRECTOR) /* [name] -> nothing */

enum call_place {
	AT_HERE,      /* the node that is asked */
	AT_SCHEDULER, /* any scheduler, or the one named in the call */
	AT_DIRECTOR,
	AT_NODE, /* the node named in the call */
};

enum call_verb {
#define X(name, number, place) name = number,
	CALL_VERBS(X)
#undef X
};

#define CALL_HOPS_MAX                                                                              \
	3u /* a call finds its director in one hop, or in two when the role just moved */

struct call {
	uint8_t verb;
	struct id node; /* which is to answer; none: whoever can */
	uint32_t
		uid; /* who asks: vouched for by the node that took the call from its local socket */
	uint8_t hops;           /* nodes that passed it on; above CALL_HOPS_MAX nobody does */
	struct bytes arguments; /* one msgpack array; empty: one without elements */
};

struct answer {
	uint8_t code;      /* exit code */
	struct bytes body; /* as the verb says */
	struct bytes why;  /* sentence when code is not 0 */
};

/* Packed: call [verb, node, uid, hops, arguments as bin]; answer [code, body as bin, why]. Fields that later versions add
 * behind them are skipped. On an error `out` is as it was.
 *
 * ERR_VERSION: a verb that this program does not know. */
MUST_USE enum err call_put(const struct call *c, struct buffer *out);
MUST_USE enum err call_get(struct bytes body, struct call *out); /* borrows */
/* A `why` longer than ANSWER_WHY_MAX is cut. */
MUST_USE enum err answer_put(const struct answer *a, struct buffer *out);
/* The same for a large body, packed where it is to stand: into `out`, between these two. */
MUST_USE enum err answer_begin(struct buffer *out);
MUST_USE enum err answer_end(struct buffer *out);
MUST_USE enum err answer_get(struct bytes body, struct answer *out); /* borrows */
enum call_place call_place(uint8_t verb);                            /* of a known verb */

#endif
