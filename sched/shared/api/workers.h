/* Director API for workers: their status, and the RPC that administers them. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "sched/shared/job/records/worker_record.h"

/* A worker's status as the director reports it. "Disabled" is a separate flag; new attempts start
 * only on a worker that is connected and not disabled.
 *
 *                  attached and registered
 *   DISCONNECTED --------------------------> CONNECTED, DRAINING, INCOMPATIBLE or UNHEALTHY
 *        ^                                                      |
 *        +---------- connection closed, or no contact ----------+ */
enum worker_status {
	WORKER_STATUS_DISCONNECTED,
	WORKER_STATUS_CONNECTED,
	WORKER_STATUS_INCOMPATIBLE, /* cluster-wide settings differ, or its version is too old */
	WORKER_STATUS_UNHEALTHY,    /* its self-test or health check failed, or its disk is full */
	WORKER_STATUS_DRAINING,     /* an operator is draining it, or it offers no slots */
};

const char *worker_status_name(enum worker_status status);

/* --- RPC_WORKER_ADMIN: [action, node, has_deadline, deadline_ms] -> [name, jobs, draining] --- */

enum worker_action {
	WORKER_ACTION_QUERY, /* change nothing; used to poll a drain */
	WORKER_ACTION_DRAIN,
	WORKER_ACTION_DISABLE,
	WORKER_ACTION_ENABLE,
	WORKER_ACTION_REMOVE,
	WORKER_ACTION_RESTORE, /* accept the jobs that a removed worker came back with */
	WORKER_ACTION_DISCARD, /* treat those jobs as lost */
	WORKER_ACTION_LEAVE,   /* sent by a node that is leaving the cluster */
	WORKER_ACTION_COUNT,
};

/* The name used on the wire and in the audit log. */
const char *worker_action_name(enum worker_action action);
bool worker_action_parse(const char *name, enum worker_action *out);
/* Drain, disable and enable, which also work on the name of a removed worker. */
bool worker_action_sets_admin_state(enum worker_action action);

/* Before the id of a member-only node that the director may not know. */
#define UNLISTED_MEMBER_PREFIX "member:"

struct worker_admin_request {
	enum worker_action action;
	char node[NAME_MAX_LEN + 1]; /* name or id prefix; not empty */
	bool has_deadline;
	uint64_t deadline_ms; /* drain deadline from now, at most DRAIN_MAX_MS */
	bool powered_off;     /* for a removal: the admin knows that its attempts have ended */
	char reason[WORKER_ADMIN_REASON_MAX + 1]; /* for a drain or disable; may be empty */
	bool force; /* for a removal: even if results are lost, or the member is unknown */
	/* For RPC_WORKER_RESULTS from a leaving scheduler. Each new one starts a recount of the copies. */
	uint64_t leave_round;
};

/* The response body is empty if the worker is no longer known, or only its name is. */
struct worker_admin_response {
	char name[NAME_MAX_LEN + 1];
	uint64_t job_count;
	bool draining;
	bool removal_is_pending; /* there is no quorum to commit it; omitted if false */
	bool has_reason;         /* UPGRADE_FROM(0.6.0): its clients warn if this is false */
	bool is_rebooting;       /* a reboot keeps it out of service, whatever its admin state */
};

MUST_USE enum err worker_admin_request_encode(const struct worker_admin_request *request,
					      struct buffer *out);
MUST_USE enum err worker_admin_request_decode(struct bytes body, struct worker_admin_request *out);
MUST_USE enum err worker_admin_response_encode(const struct worker_admin_response *response,
					       struct buffer *out);
MUST_USE enum err worker_admin_response_decode(struct bytes body,
					       struct worker_admin_response *out);
