/* Secure mode: which members, events and reports a view believes.
 *
 * Every node has the key of the view `all`, so a datagram's sender is only a hint. Roles are proved
 * by the certificate in the node info, and events and query responses by signatures. The checks run
 * on the caller's thread: each happens once per member or event. */
#include "core/base/must.h"
#include "gossip/internal.h"

/* A restored node hears of its newer boot as soon as it reaches a peer. This is shorter than the
 * minute between self-restarts, so false reports cannot keep a node restarting. */
#define BOOT_REPORT_WINDOW_US 30000000u

/* --- members --- */

/* Only a scheduler acts on a worker's membership, so workers skip the signatures of each other's
 * certificates. Checking them would double the cost of starting a large cluster. */
static bool needs_signature_check(const struct swim *s, const struct cached_node_info *cached)
{
	return !cached->certificate_verified &&
	       ((cached->roles | swim_self(s)->info->roles) & ROLE_SCHEDULER);
}

bool authenticate_member(const struct swim *s, struct cached_node_info *cached)
{
	struct node_info info;

	if (!trust_is_secure(s->trust))
		return !trust_is_revoked(s->trust, cached->id);
	node_info_cache_expand(cached, &info);

	const bool verify = needs_signature_check(s, cached);
	enum trust_verdict verdict =
		trust_check(s->trust, &info.certificate, info.public_key, info.roles, !verify);
	/* Node info outlives renewals, so only links enforce expiry. */
	if (verdict != TRUST_ACCEPTED && verdict != TRUST_EXPIRED)
		return false;
	if (verify)
		cached->certificate_verified = true;
	return true;
}

/* --- reports of a newer boot of this node --- */

bool authenticate_boot_report(const struct swim *s, uint64_t boot)
{
	return !trust_is_secure(s->trust) || s->view == VIEW_SCHEDULERS ||
	       s->reply.sender.is_scheduler || boot <= s->proven_boot ||
	       s->now_us - s->first_received_us < BOOT_REPORT_WINDOW_US;
}

/* Frees `text`. */
static bool is_signed_by(const uint8_t key[32], struct buffer *text, const uint8_t *signature)
{
	bool valid = signature != NULL && identity_verify(key, buffer_bytes(text), signature);

	buffer_fini(text);
	return valid;
}

void authenticate_own_leave(struct swim *s, const struct member_leave *leave)
{
	struct buffer text = BUFFER_INIT(PACKET_MAX);

	if (!trust_is_secure(s->trust) || leave->boot <= s->proven_boot)
		return;
	must_ok(message_leave_signed_bytes(leave, s->cluster_id, &text));
	if (is_signed_by(s->identity->public_key, &text, leave->signature))
		s->proven_boot = leave->boot;
}

bool authenticate_own_info(struct swim *s, const struct node_info *info)
{
	struct buffer text = BUFFER_INIT(2 * NODE_INFO_MAX);

	if (!trust_is_secure(s->trust))
		return true;
	must_ok(node_info_signed_bytes(info, s->cluster_id, &text));
	if (!is_signed_by(s->identity->public_key, &text, info->signature))
		return false;
	if (info->boot > s->proven_boot)
		s->proven_boot = info->boot;
	return true;
}

/* --- user events and query responses --- */

/* See user_event_expire(). */
static bool is_recent(const struct member *origin, const struct user_event *event)
{
	if (event->boot != origin->boot)
		return event->boot > origin->boot;
	return member_is_live(origin) &&
	       origin->incarnation < event->incarnation + EVENT_EXPIRY_STEPS * EVENT_EXPIRY_STEP;
}

bool authenticate_user_event(const struct swim *s, const struct user_event *event)
{
	if (!trust_is_secure(s->trust))
		return true;

	const struct member *origin = swim_find(s, event->origin);
	return origin != NULL && (origin->info->roles & ROLE_SCHEDULER) &&
	       is_recent(origin, event) &&
	       user_event_verify(event, s->cluster_id, origin->info->public_key);
}

bool authenticate_response(const struct swim *s, const struct query_response *response)
{
	if (!trust_is_secure(s->trust))
		return true;

	const struct member *responder = swim_find(s, response->from);
	return responder != NULL &&
	       query_response_verify(response, s->cluster_id, responder->info->public_key);
}
