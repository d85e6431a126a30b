/* Decides which credentials a node may have, and sends them. */
#include "net/node/credential_server.h"

#include "core/base/must.h"
#include "core/proto/invite.h"
#include "gossip/swim.h"
#include "net/node/routing.h"
#include "sched/director/director.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/api/keys.h"
#include "sched/store/embedded/embedded.h"

#define INVITE_REQUEST_MAX 256u

/* The roles for a member without a certificate, or 0. The shared key earns one only in the first
 * phase of a conversion, and a scheduler's only if it was a scheduler when the operator asked. */
static uint8_t conversion_roles(const struct node *n, const struct event *event, uint8_t wanted)
{
	const struct trust_bundle *bundle = &n->credentials->bundle;

	if (!trust_bundle_is_provisional(bundle) || !n->lifecycle.is_director ||
	    event->frame.purpose != PURPOSE_RPC ||
	    !swim_find(n->views[VIEW_ALL], event->frame.peer.id))
		return 0;
	if (!(wanted & ROLE_SCHEDULER))
		return wanted == ROLE_MEMBER ? ROLE_MEMBER : ROLE_WORKER;
	if (ids_contain(bundle->schedulers, bundle->scheduler_count, event->frame.peer.id))
		return ROLE_SCHEDULER;
	return 0;
}

static void send_grant(const struct node *n, const struct event *event, const uint8_t key[32],
		       uint8_t roles)
{
	struct buffer grant = BUFFER_INIT(CREDENTIALS_MAX);

	must_ok(credentials_grant_encode(n->credentials, key, roles, &grant));
	router_respond(event, EXIT_OK, buffer_bytes(&grant), NULL, n->effects);
	credentials_buffer_fini(&grant);
}

static void serve_member(struct node *n, const struct event *event,
			 const struct credentials_request *args)
{
	if (args->saved_digest == trust_bundle_digest(&n->credentials->bundle)) {
		director_confirm_bundle(n->director, event->frame.peer.id, args->saved_digest);
		router_respond(event, EXIT_OK, (struct bytes){0}, NULL, n->effects);
		return;
	}
	const enum trust_verdict verdict =
		trust_check(n->trust, &args->certificate, args->key, 0, false);
	const uint8_t roles = verdict == TRUST_ACCEPTED || verdict == TRUST_EXPIRED
				      ? args->certificate.roles
				      : conversion_roles(n, event, args->roles);

	if (roles)
		send_grant(n, event, args->key, roles);
	else
		router_respond_error(event, EXIT_DENIED,
				     "the node has no certificate from this cluster; it needs an "
				     "invite",
				     n->effects);
}

static uint8_t wanted_role(const struct credentials_request *request)
{
	if (request->roles == ROLE_MEMBER)
		return ROLE_MEMBER;
	return request->roles & ROLE_SCHEDULER ? ROLE_SCHEDULER : ROLE_WORKER;
}

static void ask_director(struct node *n, const struct event *event,
			 const struct credentials_request *request)
{
	const struct invite_request args = {.hash = invite_hash_of(request->invite.data),
					    .roles = wanted_role(request),
					    .node = event->frame.peer.id,
					    .or_spare = request->or_spare};
	struct rpc_request question = {.method = RPC_INVITE_REDEEM};
	AUTO_BUFFER body = BUFFER_INIT(INVITE_REQUEST_MAX);

	must_ok(invite_request_encode(&args, &body));
	question.arguments = buffer_bytes(&body);
	routing_hold_request(n, event, &question);
}

/* `approval` is the director's answer, or NULL at first. */
static void serve_invited(struct node *n, const struct event *event,
			  const struct credentials_request *request,
			  const struct rpc_response *approval)
{
	if (request->invite.len != INVITE_SECRET_LEN)
		router_respond_error(event, EXIT_USAGE, "the invite is malformed", n->effects);
	else if (!trust_is_secure(n->trust) || !credentials_has_ca_secret(n->credentials))
		router_respond_error(event, EXIT_NO_DIRECTOR,
				     "the conversion to secure mode has not finished", n->effects);
	else if (!approval)
		ask_director(n, event, request);
	else if (approval->code != EXIT_OK)
		router_respond_with(event, approval, n->effects);
	else
		send_grant(n, event, request->key, wanted_role(request));
}

/* Discovery may find only workers, so the refusal carries the director's address. */
static void refer_to_director(const struct node *n, const struct event *event)
{
	AUTO_BUFFER body = BUFFER_INIT(ADDR_TEXT_LEN);
	struct pack p = pack_to(&body);

	pack_addr(&p, routing_director_peer(n).addr);
	must_ok(pack_end(&p));
	router_respond(event, EXIT_UNAVAILABLE, buffer_bytes(&body),
		       "that node is not a scheduler of a secure cluster", n->effects);
}

/* A restored scheduler's certificate is as old as the saved credentials, so it may have expired. */
static bool is_certified_scheduler(const struct node *n, const struct credentials_request *args)
{
	const enum trust_verdict verdict =
		trust_check(n->trust, &args->certificate, args->key, 0, false);

	return (verdict == TRUST_ACCEPTED || verdict == TRUST_EXPIRED) &&
	       (args->certificate.roles & ROLE_SCHEDULER) != 0;
}

static void serve(struct node *n, const struct event *event, struct bytes arguments,
		  const struct rpc_response *approval)
{
	const struct rpc_response revoked = {
		.code = EXIT_DENIED,
		.kind = RPC_ERROR_UNAUTHENTICATED,
		.error = BYTES("this node's key has been revoked; delete the node's data directory "
			       "to get a new one")};
	struct credentials_request args;

	if (credentials_request_decode(arguments, &args) != OK ||
	    !id_equal(id_from_key(args.key), event->frame.peer.id)) {
		router_respond_unreadable(event, n->effects);
		return;
	}
	if (args.bundle.len > 0)
		credential_manager_merge(n, args.bundle);
	if (!n->director && is_certified_scheduler(n, &args))
		credential_manager_note_caller(n, event->frame.peer.addr);
	if (!n->director || !credentials_has_ca_secret(n->credentials))
		refer_to_director(n, event);
	else if (trust_is_revoked(n->trust, event->frame.peer.id))
		router_respond_with(event, &revoked, n->effects);
	else if (args.invite.len > 0)
		serve_invited(n, event, &args, approval);
	else
		serve_member(n, event, &args);
}

bool credential_server_handle(struct node *n, const struct event *event,
			      const struct rpc_request *request,
			      const struct rpc_response *approval)
{
	if (request->has_token ||
	    (request->method != RPC_CREDENTIALS && request->method != RPC_CREDENTIALS_NOTICE))
		return false;
	if (event->frame.purpose == PURPOSE_LOCAL || request->hops > 0)
		router_respond_error(event, EXIT_USAGE,
				     "this request is accepted only from other nodes", n->effects);
	else if (request->method == RPC_CREDENTIALS_NOTICE)
		credential_manager_handle_notice(n, event);
	else
		serve(n, event, request->arguments, approval);
	return true;
}

bool credential_server_guard_quorum(const struct node *n, const struct event *event,
				    const struct rpc_request *request)
{
	const struct rpc_response refusal = {
		.code = EXIT_ERROR,
		.kind = RPC_ERROR_CONFLICT,
		.error = BYTES("cannot revoke the node: the store would lose its quorum; start or "
			       "add another scheduler, or use --force and then `witan director "
			       "confirm-loss`")};
	struct keys_request args;

	if (request->method != RPC_KEYS_CHANGE || !n->embedded || !trust_is_secure(n->trust) ||
	    keys_request_decode(request->arguments, &args) != OK || args.action != KEYS_REVOKE ||
	    args.force || id_equal(args.node, n->identity->id) ||
	    !embedded_quorum_depends_on(n->embedded, args.node))
		return false;
	router_respond_with(event, &refusal, n->effects);
	return true;
}
