/* Director API for the director role: its state, switch-over and the failover drill. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"

/* Availability of the role as one scheduler sees it. See sched/director/model/role_monitor.h for
 * the transitions. */
enum role_state {
	ROLE_EMPTY,         /* this node has no store yet */
	ROLE_COUPLED,       /* there is a director and an up-to-date standby */
	ROLE_UNCOUPLED,     /* no standby is up to date; a failover would wait for one */
	ROLE_SWITCHED_OVER, /* coupled, after a planned transfer */
	ROLE_FAILED_OVER,   /* coupled, after the previous director was lost */
	ROLE_HELD,          /* reserved for a stopped director; scheduling is paused */
	ROLE_NO_DIRECTOR,
	ROLE_NO_QUORUM,        /* a majority of the voters is unreachable */
	ROLE_LOSS_UNCONFIRMED, /* no quorum for so long that an operator may confirm the loss */
	ROLE_FAULT,            /* the local store failed */
	ROLE_STATE_COUNT,
};

const char *role_state_name(enum role_state state);
bool role_state_parse(const char *name, enum role_state *out);

/* A completed change of director: the response to a switch-over or a drill. */
struct role_change {
	char from[NAME_MAX_LEN + 1];
	char to[NAME_MAX_LEN + 1];
	uint64_t took_ms;
};

/* --- RPC_SWITCH_OVER: [to, wait, force, preferred] -> [to, from, took_ms] --- */

struct switchover_request {
	char to[NAME_MAX_LEN + 1]; /* name or id prefix; empty lets the director choose */
	bool wait;                 /* wait for jobs on the director's own worker to end */
	bool force;                /* switch even while such jobs run */
	bool preferred;            /* sent by a preferred scheduler rather than an operator */
};

MUST_USE enum err switchover_request_encode(const struct switchover_request *request,
					    struct buffer *out);
MUST_USE enum err switchover_request_decode(struct bytes body, struct switchover_request *out);
MUST_USE enum err switchover_response_encode(const struct role_change *change, struct buffer *out);
MUST_USE enum err switchover_response_decode(struct bytes body, struct role_change *out);

/* --- RPC_DRILL ---
 *
 *   start:   []                 -> [generation, term], after which the director goes silent
 *   result:  [generation, term] -> [from, to, took_ms], from the director of a later epoch */

struct drill_request {
	bool start;
	struct epoch epoch; /* unless `start`: the epoch that the start response returned */
};

MUST_USE enum err drill_request_encode(const struct drill_request *request, struct buffer *out);
MUST_USE enum err drill_request_decode(struct bytes body, struct drill_request *out);
MUST_USE enum err drill_start_response_encode(const struct epoch *epoch, struct buffer *out);
MUST_USE enum err drill_start_response_decode(struct bytes body, struct epoch *out);
MUST_USE enum err drill_result_response_encode(const struct role_change *change,
					       struct buffer *out);
MUST_USE enum err drill_result_response_decode(struct bytes body, struct role_change *out);
