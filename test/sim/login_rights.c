/* The rules for login nodes and links. The trial's job belongs to `alice`. */
#include "test/sim/login_rights.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/director/control/context.h"
#include "sched/shared/api/access.h"
#include "sched/shared/api/accounts.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/keys.h"
#include "sched/shared/proto/messages/output_protocol.h"

#define USERS "alice:1000,bob"
static_assert(TRIAL_OWNER_UID == 1000, "USERS names it");

static int call_as_root(struct trial *t, uint8_t method, enum err encoded)
{
	must(encoded == OK);
	return trial_call_local(t, t->director, 0, (struct rpc_request){.method = method});
}

static int set_users(struct trial *t, const struct host *node, const char *users)
{
	const struct login_node_request request = {.node = node->identity.id,
						   .users = bytes_str(users)};
	const int code = call_as_root(t, RPC_LOGIN_NODE_CHANGE,
				      login_node_request_encode(&request, &t->body));

	trial_run(t, 500); /* for the standby's replica */
	return code;
}

static void certify(struct trial *t, const struct host *node, const char *users)
{
	const int code = set_users(t, node, users);

	must(code == EXIT_OK);
}

/* Besides the account, it claims the uid of the job's owner and the admin role. */
static struct rpc_request as_account(const char *account, uint8_t method)
{
	struct rpc_request request = {
		.method = method, .uid = TRIAL_OWNER_UID, .local_role = ACCESS_ADMIN};

	snprintf(request.account, sizeof(request.account), "%s", account);
	return request;
}

static bool lists_services(struct trial *t, struct host *from, const char *account)
{
	return trial_call(t, from, t->standby, PURPOSE_RPC, as_account(account, RPC_SERVICES)) ==
	       EXIT_OK;
}

static struct rpc_request cancellation(struct trial *t, const char *account)
{
	const enum err err = job_request_encode(id_text(t->attempt.job).s, &t->body);

	must(err == OK);
	return as_account(account, RPC_JOB_CANCEL);
}

static struct rpc_request output_read(struct trial *t, const char *account)
{
	const struct output_request args = {.attempt = t->attempt, .len = {1}};
	const enum err err = output_request_encode(&args, &t->body);
	struct rpc_request request = as_account(account, RPC_OUTPUT);

	must(err == OK);
	request.node = t->runner->identity.id;
	return request;
}

bool login_node_acts_for_unlisted_user(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	return lists_services(t, t->worker, permitted ? "alice" : "alic");
}

bool login_node_uses_another_nodes_list(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	return lists_services(t, permitted ? t->worker : t->bystander, "alice");
}

bool login_node_acts_for_root(struct trial *t, bool permitted)
{
	const char *account = permitted ? "alice" : "root";

	return set_users(t, t->worker, permitted ? "alice:1" : "alice:0") == EXIT_OK ||
	       set_users(t, t->worker, account) == EXIT_OK || lists_services(t, t->worker, account);
}

bool login_node_claims_admin_role(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	for (uint32_t method = 0; method <= UINT8_MAX; method++) {
		const struct rpc_method_info *info = rpc_method_info((uint8_t)method);
		struct rpc_request request = as_account("alice", (uint8_t)method);

		/* The gate never sees the methods for credentials. */
		if (!info->known || info->peer != PEER_SCHEDULER || method == RPC_CREDENTIALS ||
		    method == RPC_CREDENTIALS_NOTICE ||
		    (rpc_method_allows(request.method, ACCESS_OPERATOR) && !info->privileged &&
		     !info->node_only))
			continue;
		request.node = t->director->identity.id;
		if (trial_call(t, permitted ? t->standby : t->worker, t->director, PURPOSE_RPC,
			       request) != EXIT_DENIED)
			return true;
	}
	return false;
}

bool login_node_claims_owners_uid(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	return trial_call(t, t->worker, t->director, PURPOSE_RPC,
			  cancellation(t, permitted ? "alice" : "bob")) == EXIT_OK;
}

bool login_node_reads_another_users_output(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	return trial_call(t, t->worker, t->standby, PURPOSE_BULK,
			  output_read(t, permitted ? "alice" : "bob")) == EXIT_OK;
}

bool login_node_reads_output_from_worker(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	return trial_call(t, t->worker, permitted ? t->director : t->runner, PURPOSE_BULK,
			  output_read(t, "alice")) == EXIT_OK;
}

bool login_node_acts_for_removed_user(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	certify(t, t->worker, permitted ? "alice" : "bob");
	return lists_services(t, t->worker, "alice");
}

/* The standby's replica lacks the list, so the director decides, also about the job. */
bool login_node_asks_stale_standby(struct trial *t, bool permitted)
{
	const struct state_key key = login_users_key(t->worker->identity.id);

	certify(t, t->worker, USERS);
	kv_delete((struct kv *)t->standby->node->director->map, state_key_bytes(&key));
	const bool reads = trial_call(t, t->worker, t->standby, PURPOSE_BULK,
				      output_read(t, permitted ? "alice" : "bob")) == EXIT_OK;
	const bool lists = lists_services(t, t->worker, permitted ? "alice" : "carol");

	return permitted ? reads && lists : reads || lists;
}

bool login_node_acts_after_revocation(struct trial *t, bool permitted)
{
	const struct host *revoked = permitted ? t->bystander : t->worker;
	const struct keys_request request = {.action = KEYS_REVOKE, .node = revoked->identity.id};
	struct bytes users;

	certify(t, t->worker, USERS);
	const int code = call_as_root(t, RPC_KEYS_CHANGE, keys_request_encode(&request, &t->body));

	must(code == EXIT_OK);
	trial_run(t, 500);
	return lists_services(t, t->worker, "alice") ||
	       login_users_read(t->director->node->director->map, t->worker->identity.id, &users);
}

static int call_as_local_user(struct trial *t, struct host *at, const char *account,
			      struct rpc_request request)
{
	t->s->local_account = account;
	const int code = trial_call_local(t, at, TRIAL_OWNER_UID + 1, request);

	t->s->local_account = NULL;
	return code;
}

/* The login node is the worker that has the output. */
bool login_node_serves_own_output(struct trial *t, bool permitted)
{
	certify(t, t->runner, USERS);
	return call_as_local_user(t, t->runner, permitted ? "alice" : "bob",
				  output_read(t, "alice")) == EXIT_OK;
}

bool local_client_claims_account(struct trial *t, bool permitted)
{
	certify(t, t->worker, USERS);
	return call_as_local_user(t, t->worker, permitted ? "alice" : NULL,
				  cancellation(t, "alice")) == EXIT_OK;
}

bool operator_links_account(struct trial *t, bool permitted)
{
	const struct access_request token = {.name = "ci", .role = ACCESS_OPERATOR};
	const struct link_request link = {.name = "ci", .account = BYTES("alice")};
	const int code = call_as_root(t, RPC_TOKEN_CREATE, access_request_encode(&token, &t->body));
	const enum err err = link_request_encode(&link, &t->body);

	must(code == EXIT_OK && err == OK);
	return (permitted ? call_as_root(t, RPC_USER_LINK, OK)
			  : call_as_local_user(t, t->standby, "alice",
					       as_account("alice", RPC_USER_LINK))) == EXIT_OK;
}
