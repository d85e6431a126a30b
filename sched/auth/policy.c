/* The role table. */
#include "sched/auth/policy.h"

#include "core/proto/rpc.h"

static const struct {
	enum access_role role;
	enum peer_rank peer;
	bool privileged;
	bool node_only;
} rules[UINT8_MAX + 1] = {
	[RPC_STATUS] = {.role = ACCESS_VIEWER, .peer = PEER_GUEST},
	[RPC_HTTPS_STATUS] = {.role = ACCESS_VIEWER},
	[RPC_MEMBERS] = {.role = ACCESS_VIEWER, .peer = PEER_GUEST},
	[RPC_METRICS] = {.role = ACCESS_VIEWER},
	[RPC_DISCOVERY] = {.role = ACCESS_VIEWER},
	[RPC_EVENTS] = {.role = ACCESS_VIEWER},
	[RPC_COORDINATE] = {.role = ACCESS_VIEWER, .peer = PEER_GUEST},
	[RPC_DIRECTOR_STATUS] = {.role = ACCESS_VIEWER, .peer = PEER_GUEST},
	[RPC_STORE_STATUS] = {.role = ACCESS_VIEWER},
	[RPC_WORKERS] = {.role = ACCESS_VIEWER, .peer = PEER_WORKER},
	[RPC_GROUPS] = {.role = ACCESS_VIEWER},
	[RPC_GROUP] = {.role = ACCESS_VIEWER},
	[RPC_JOBS] = {.role = ACCESS_VIEWER},
	[RPC_JOB] = {.role = ACCESS_VIEWER},
	[RPC_JOB_STEPS] = {.role = ACCESS_VIEWER},
	[RPC_JOB_WAIT] = {.role = ACCESS_VIEWER},
	[RPC_JOB_EXPLAIN] = {.role = ACCESS_VIEWER},
	[RPC_JOB_STATS] = {.role = ACCESS_VIEWER},
	[RPC_PLAN] = {.role = ACCESS_VIEWER},
	[RPC_SERVICES] = {.role = ACCESS_VIEWER},
	[RPC_SERVICE] = {.role = ACCESS_VIEWER},
	[RPC_CALENDARS] = {.role = ACCESS_VIEWER},
	[RPC_CALENDAR] = {.role = ACCESS_VIEWER},
	[RPC_KEYS] = {.role = ACCESS_VIEWER},
	[RPC_WHOAMI] = {.role = ACCESS_VIEWER},
	[RPC_AUTHORIZE] = {.role = ACCESS_VIEWER, .node_only = true},
	[RPC_LOGOUT] = {.role = ACCESS_VIEWER},
	/* Below admin, only the caller's own password. */
	[RPC_USER_PASSWORD] = {.role = ACCESS_VIEWER, .privileged = true},

	[RPC_SUBMIT] = {.role = ACCESS_OPERATOR},
	[RPC_LINES_PUT] = {.role = ACCESS_OPERATOR},
	[RPC_UPLOAD_BEGIN] = {.role = ACCESS_OPERATOR},
	[RPC_UPLOAD_WRITE] = {.role = ACCESS_OPERATOR},
	[RPC_UPLOAD_CONFIRM] = {.role = ACCESS_OPERATOR},
	[RPC_JOB_RESULTS] = {.role = ACCESS_OPERATOR},
	[RPC_JOB_CANCEL] = {.role = ACCESS_OPERATOR},
	[RPC_JOB_ACTION] = {.role = ACCESS_OPERATOR},
	[RPC_OUTPUT] = {.role = ACCESS_OPERATOR},
	[RPC_SERVICE_SUBMIT] = {.role = ACCESS_OPERATOR},
	[RPC_SERVICE_PUT] = {.role = ACCESS_OPERATOR},
	[RPC_SERVICE_REMOVE] = {.role = ACCESS_OPERATOR},
	[RPC_CALENDAR_PUT] = {.role = ACCESS_OPERATOR},
	[RPC_CALENDAR_PAUSE] = {.role = ACCESS_OPERATOR},
	[RPC_CALENDAR_REMOVE] = {.role = ACCESS_OPERATOR},

	/* A worker may only take itself out of service: see authorize_worker_action(). */
	[RPC_WORKER_ADMIN] = {.role = ACCESS_ADMIN, .peer = PEER_WORKER},
	[RPC_WORKER_RESULTS] = {.role = ACCESS_ADMIN},
	[RPC_NODE_RESULTS] = {.role = ACCESS_ADMIN},
	[RPC_GROUP_SET] = {.role = ACCESS_ADMIN},
	[RPC_GROUP_REMOVE] = {.role = ACCESS_ADMIN},
	[RPC_SWITCH_OVER] = {.role = ACCESS_ADMIN},
	[RPC_DRILL] = {.role = ACCESS_ADMIN},
	[RPC_CONFIRM_LOSS] = {.role = ACCESS_ADMIN},
	[RPC_RETIRE] = {.role = ACCESS_ADMIN},
	[RPC_BACKUP] = {.role = ACCESS_ADMIN},
	[RPC_AUDIT] = {.role = ACCESS_ADMIN},
	[RPC_USER_EVENT] = {.role = ACCESS_ADMIN},
	[RPC_USERS] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_USER_ADD] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_USER_ROLE] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_USER_REMOVE] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_TOKENS] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_TOKEN_CREATE] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_TOKEN_REVOKE] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_KEYS_CHANGE] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_INVITES] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_INVITE_CREATE] = {.role = ACCESS_ADMIN, .privileged = true},
	[RPC_INVITE_REVOKE] = {.role = ACCESS_ADMIN, .privileged = true},

	[RPC_UDP_CHECK] = {.role = ACCESS_NONE, .peer = PEER_GUEST},
	[RPC_ENROL_INFO] = {.role = ACCESS_NONE, .peer = PEER_ENROLLING},
	/* The credential manager takes these two before the gate, and checks the peer itself. */
	[RPC_CREDENTIALS] = {.role = ACCESS_NONE, .node_only = true},
	[RPC_CREDENTIALS_NOTICE] = {.role = ACCESS_NONE, .node_only = true},
	[RPC_INVITE_REDEEM] = {.role = ACCESS_NONE, .node_only = true},
	/* The handler serves a worker only the files of its own jobs. */
	[RPC_BLOB_READ] = {.role = ACCESS_NONE, .peer = PEER_WORKER, .node_only = true},
	[RPC_BLOB_RECEIVE] = {.role = ACCESS_NONE, .node_only = true},
	[RPC_BLOB_COPY] = {.role = ACCESS_NONE, .node_only = true},
	[RPC_LOGIN_BEGIN] = {.role = ACCESS_NONE, .privileged = true},
	[RPC_LOGIN_FINISH] = {.role = ACCESS_NONE, .privileged = true},
};

enum access_role policy_required_role(uint8_t method)
{
	return rules[method].role;
}

bool policy_allows(enum access_role role, uint8_t method)
{
	return rules[method].role != ACCESS_NONE && role >= rules[method].role;
}

bool policy_is_privileged(uint8_t method)
{
	return rules[method].privileged;
}

bool policy_allows_peer(enum peer_rank peer, uint8_t method)
{
	return peer <= rules[method].peer;
}

bool policy_is_node_only(uint8_t method)
{
	return rules[method].node_only;
}

bool policy_may_manage(const struct principal *caller, uint32_t owner_uid, const char *owner)
{
	return (principal_is_local(caller) && caller->role == ACCESS_NONE) ||
	       caller->role == ACCESS_ADMIN ||
	       (caller->role == ACCESS_OPERATOR && principal_owns(caller, owner_uid, owner));
}
