/* Token verification and the role check for incoming requests. */
#include "net/node/access_gate.h"

#include <stdio.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/node_rpc.h"
#include "net/node/routing.h"
#include "net/transport/link.h"
#include "sched/director/director.h"
#include "sched/shared/api/access.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/login_users.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/proto/exec/job_token.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/shared/proto/messages/session_protocol.h"
#include "sched/store/store.h"

#define SMALL_BODY_MAX 256u /* an authorize_request */
#define NOBODY_UID     65534u

/* Each step below returns what access_gate_admit() does. */
struct gate {
	struct node *n;
	const struct event *event;
	struct rpc_request *request;
};

static bool refuse(const struct gate *g, uint8_t code, const char *error)
{
	router_respond_error(g->event, code, error, g->n->effects);
	return false;
}

static bool refuse_token(const struct gate *g, enum token_status status)
{
	const struct rpc_response response = {.code = EXIT_DENIED,
					      .kind = RPC_ERROR_UNAUTHENTICATED,
					      .error = bytes_str(token_status_error(status))};

	router_respond_with(g->event, &response, g->n->effects);
	return false;
}

static bool refuse_role(const struct gate *g, const struct principal *caller)
{
	const enum access_role required = rpc_method_info(g->request->method)->role;
	char error[RPC_ERROR_MAX];

	if (required == ACCESS_NONE)
		return refuse(g, EXIT_DENIED, LOCAL_ONLY_ERROR);
	snprintf(error, sizeof(error), "this needs the %s role, but %s has the %s role",
		 access_role_name(required),
		 is_job_token(g->request->token) ? "the job's token" : caller->name,
		 access_role_name(caller->role));
	return refuse(g, EXIT_DENIED, error);
}

static bool answer_whoami(const struct gate *g, const struct whoami_response *caller)
{
	router_respond(g->event, EXIT_OK,
		       OUTBOX_ENCODE(g->n->effects, whoami_response_encode, caller), NULL,
		       g->n->effects);
	return false;
}

struct principal access_gate_caller(const struct node *n, const struct rpc_request *request)
{
	if (n->director && !request->has_token)
		return request_caller(store_map(n->store), request);
	struct principal caller = {.uid = request->uid,
				   .role = (enum access_role)request->local_role};

	memcpy(caller.account, request->account, sizeof(caller.account));
	return caller;
}

/* A scheduler's own user has its files. An agent's has the same rights in either role. */
static bool runs_the_node(const struct gate *g)
{
	return g->event->frame.purpose == PURPOSE_LOCAL && g->request->uid != 0 &&
	       g->request->uid == g->n->uid && (g->n->director || g->n->is_agent);
}

/* The first node checks privileges, because a uid has a meaning only on its own machine. */
static bool admit_local_user(const struct gate *g)
{
	if (g->request->method == RPC_WHOAMI)
		return answer_whoami(g, &(struct whoami_response){
						.principal = access_gate_caller(g->n, g->request)});
	if (runs_the_node(g)) {
		g->request->local_role = ACCESS_ADMIN;
		return true;
	}
	if (g->event->frame.purpose != PURPOSE_LOCAL ||
	    !rpc_method_info(g->request->method)->privileged || g->request->uid == 0)
		return true;
	return refuse(g, EXIT_DENIED,
		      "only root, or a scheduler's own user on its socket, may manage users, "
		      "tokens, invites, keys, limits and the policy; use sudo");
}

static bool admit_principal(const struct gate *g, const struct whoami_response *caller)
{
	if (!rpc_method_allows(g->request->method, caller->principal.role))
		return refuse_role(g, &caller->principal);
	if (g->request->method == RPC_WHOAMI)
		return answer_whoami(g, caller);
	g->request->local_role = g->request->has_token ? 0 : (uint8_t)caller->principal.role;
	g->request->uid = caller->principal.uid;
	memcpy(g->request->account, caller->principal.account, sizeof(g->request->account));
	g->request->has_token &= rpc_method_route(g->request->method) == ROUTE_DIRECTOR;
	return true;
}

/* A malformed request names no job, so only an admin's reaches the worker, which refuses it. */
static struct id output_job(const struct rpc_request *request)
{
	struct session_request session;
	struct output_request args;

	if (request->method == RPC_SESSION_IO)
		return session_request_decode(request->arguments, &session) == OK ? session.job
										  : id_none;
	return output_request_decode(request->arguments, &args) == OK ? args.attempt.job : id_none;
}

static bool ask_director(const struct gate *g)
{
	struct rpc_request question = {.method = RPC_AUTHORIZE,
				       .uid = g->request->uid,
				       .local_role = g->request->local_role,
				       .has_token = g->request->has_token,
				       .token = g->request->token};
	struct authorize_request args = {.method = g->request->method};
	struct user_event_request user_event;
	AUTO_BUFFER body = BUFFER_INIT(SMALL_BODY_MAX);

	memcpy(question.account, g->request->account, sizeof(question.account));
	if (g->event->frame.worker_only)
		args.login_node = g->event->frame.peer.id;
	if (rpc_method_info(args.method)->for_worker)
		args.job = output_job(g->request);
	if (args.method == RPC_USER_EVENT &&
	    user_event_request_decode(g->request->arguments, &user_event) == OK &&
	    user_event.name.len > 0) {
		snprintf(args.event_name, sizeof(args.event_name), "%.*s",
			 BYTES_ARG(user_event.name));
		text_sanitize(args.event_name, false);
	}
	must_ok(authorize_request_encode(&args, &body));
	question.arguments = buffer_bytes(&body);
	routing_hold_request(g->n, g->event, &question);
	return false;
}

static bool owns_job(const struct kv *map, const struct principal *caller, struct id id)
{
	struct job job;

	return job_record_read(map, id, &job) && owner_allows_job(map, &job, caller);
}

static bool needs_director(const struct gate *g, const struct principal *caller)
{
	if (!rpc_method_allows(g->request->method, caller->role))
		return false;
	if (rpc_method_info(g->request->method)->for_worker)
		return caller->role != ACCESS_ADMIN &&
		       !owns_job(store_map(g->n->store), caller, output_job(g->request));
	return g->request->method == RPC_USER_EVENT;
}

static bool admit_token(const struct gate *g)
{
	const bool is_director = g->n->lifecycle.is_director;
	struct whoami_response caller;

	if (is_job_token(g->request->token) && !rpc_method_allows_job(g->request->method))
		return refuse(g, EXIT_DENIED,
			      "a job's token allows only listings and the Slurm commands");
	if (g->event->frame.purpose != PURPOSE_LOCAL && !is_director &&
	    rpc_method_route(g->request->method) == ROUTE_DIRECTOR)
		return true; /* this node only relays it */
	enum token_status status = whoami_from_token(store_map(g->n->store), g->request->token,
						     g->n->wall_us, &caller);
	if ((status == TOKEN_UNKNOWN || status >= TOKEN_JOB_KEY_UNKNOWN) && !is_director)
		return ask_director(g);
	if (status != TOKEN_VALID)
		return refuse_token(g, status);
	return needs_director(g, &caller.principal) ? ask_director(g) : admit_principal(g, &caller);
}

static bool admit_released(const struct gate *g, const struct rpc_response *approval)
{
	struct whoami_response caller;

	/* A director that cannot read the question is too old to have issued any token. */
	if (approval->code == EXIT_USAGE)
		return refuse_token(g, TOKEN_UNKNOWN);
	if (approval->code != EXIT_OK) {
		router_respond_with(g->event, approval, g->n->effects);
		return false;
	}
	if (whoami_response_decode(approval->body, &caller) != OK)
		return refuse(g, EXIT_ERROR, "cannot decode the director's response");
	return admit_principal(g, &caller);
}

/* --- secure mode --- */

static bool refuse_user_on_worker(const struct gate *g)
{
	return refuse(
		g, EXIT_DENIED,
		"in a secure cluster, only a scheduler can act for root or an admin, or for a "
		"user without an account name; run this command on a scheduler, or use `witan "
		"login USER --address SCHEDULER`");
}

/* Whether a login node may make this request for one of its users. */
static bool is_login_request(const struct rpc_request *request)
{
	const struct rpc_method_info *method = rpc_method_info(request->method);

	return account_name_is_valid(request->account) && !request->has_token &&
	       !method->privileged && !method->node_only &&
	       rpc_method_allows(request->method, ACCESS_OPERATOR);
}

/* Only the account name is taken from the request, and only if an admin has listed it. */
static bool admit_login_user(const struct gate *g)
{
	char error[RPC_ERROR_MAX];
	struct principal caller;
	const bool is_listed = login_users_identify(store_map(g->n->store), g->event->frame.peer.id,
						    g->request->account, &caller, error);

	if (!is_listed && g->n->lifecycle.is_director)
		return refuse(g, EXIT_DENIED, error);
	/* Without a role, the question itself grants nothing. */
	g->request->uid = is_listed ? caller.uid : NOBODY_UID;
	g->request->local_role = is_listed ? ACCESS_OPERATOR : ACCESS_NONE;
	return !is_listed || needs_director(g, &caller) ? ask_director(g) : true;
}

static enum peer_rank peer_rank(const struct gate *g)
{
	if (g->event->frame.purpose != PURPOSE_ENROL)
		return PEER_WORKER;

	const struct hello *hello = links_peer_hello(g->n->links, g->event->frame.peer.link);
	return hello && hello->purpose != PURPOSE_ENROL ? PEER_GUEST : PEER_ENROLLING;
}

/* A request from a peer that is not a scheduler. The user that it names is ignored, unless
 * it is a login node. */
static bool admit_unprivileged_peer(const struct gate *g)
{
	const enum peer_rank rank = peer_rank(g);

	if (rank == PEER_WORKER && g->n->director && is_login_request(g->request) &&
	    !rpc_method_allows_peer(g->request->method, rank))
		return admit_login_user(g);
	if (g->request->has_token || !rpc_method_allows_peer(g->request->method, rank))
		return rank == PEER_WORKER
			       ? refuse_user_on_worker(g)
			       : refuse(g, EXIT_DENIED, "this request needs a node certificate");
	/* The director identifies the worker by its link, so this is never relayed. */
	if (g->request->method == RPC_WORKER_ADMIN && !g->n->lifecycle.is_director)
		return refuse(g, EXIT_NO_DIRECTOR, "this worker is not connected to the director");
	g->request->uid = NOBODY_UID;
	g->request->account[0] = '\0';
	g->request->local_role = ACCESS_VIEWER;
	return true;
}

static bool worker_serves(const struct rpc_request *request)
{
	return !request->has_token && request->method != RPC_USER_EVENT &&
	       (rpc_method_route(request->method) == ROUTE_LOCAL ||
		request->method == RPC_NODE_RESULTS ||
		rpc_method_allows_peer(request->method, PEER_WORKER));
}

/* Root and the node's own user are admins, and other users of the socket are operators. */
static bool admit_local_role(const struct gate *g)
{
	const uint8_t method = g->request->method;
	const uint32_t uid = g->request->uid;

	g->request->local_role = uid == 0 || uid == g->n->uid ? ACCESS_ADMIN : ACCESS_OPERATOR;
	const struct principal caller = access_gate_caller(g->n, g->request);

	if (method == RPC_WHOAMI)
		return answer_whoami(g, &(struct whoami_response){.principal = caller});
	if (caller.role == ACCESS_ADMIN || rpc_method_allows_peer(method, PEER_GUEST))
		return true;
	if (!rpc_method_allows(method, caller.role) || rpc_method_info(method)->privileged)
		return refuse(g, EXIT_DENIED,
			      "this needs the admin role, but local users have the operator role; "
			      "use sudo");
	return g->n->director && needs_director(g, &caller) ? ask_director(g) : true;
}

bool access_gate_admit(struct node *n, const struct event *event, struct rpc_request *request,
		       const struct rpc_response *approval)
{
	const struct gate g = {.n = n, .event = event, .request = request};
	const bool is_local = event->frame.purpose == PURPOSE_LOCAL;

	if (event->frame.worker_only)
		return admit_unprivileged_peer(&g);
	if (is_local && rpc_method_info(request->method)->node_only)
		return refuse(&g, EXIT_DENIED, "this request is accepted only from other nodes");
	if (approval)
		return admit_released(&g, approval);
	if (is_local && trust_is_secure(n->trust)) {
		/* A scheduler decides whether this is a login node. */
		if (!n->director && !worker_serves(request) &&
		    (request->uid == 0 || request->uid == n->uid || !is_login_request(request)))
			return refuse_user_on_worker(&g);
		if (!request->has_token)
			return admit_local_role(&g);
	}
	return request->has_token ? admit_token(&g) : admit_local_user(&g);
}
