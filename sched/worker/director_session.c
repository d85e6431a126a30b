/* Director selection, fencing and lease timing. worker.c sends the messages. */
#include "sched/worker/director_session.h"

#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

#define RETRY_MIN_US UINT64_C(100000)
#define RETRY_MAX_US UINT64_C(500000)
#define FAST_ROUNDS  10u /* attach rounds before backing off */
#define SLOW_FACTOR  4u  /* multiplies the delay after that */
/* then ATTACH is resent on a new connection */
#define ATTACH_TIMEOUT_US UINT64_C(2000000)
/* The timeout doubles this often, because a new connection needs three round trips to attach. */
#define ATTACH_BACKOFF_MAX 2u
/* A renewal that is only on its way is not overdue. */
#define RENEWAL_DELAY_US UINT64_C(1000000)
/* Lets the worker's own store elect a director, before a second store may take the worker. */
#define OTHER_STORE_DELAY_US UINT64_C(5000000)

static void schedule_attach(struct director_session *s, uint64_t now_us)
{
	uint64_t factor = s->attach_rounds < FAST_ROUNDS ? 1 : SLOW_FACTOR;

	s->next_attach_us = now_us + rng_between(&s->rng, RETRY_MIN_US, RETRY_MAX_US) * factor;
}

void session_init(struct director_session *s, struct id self, bool is_scheduler, uint32_t lease_ms,
		  uint64_t seed, struct fence highest_fence, uint64_t now_us)
{
	must(lease_ms > 0);
	*s = (struct director_session){.self = self,
				       .highest_fence = highest_fence,
				       .lease_ms = lease_ms,
				       .next_attach_us = now_us,
				       .next_lease_request_us = UINT64_MAX,
				       .started_us = now_us,
				       .detached_us = now_us,
				       /* exceeds the serials of earlier agents */
				       .last_serial = now_us};
	rng_init(&s->rng, seed);
	if (is_scheduler)
		s->peers[0] = (struct session_peer){.id = self, .alive = true};
}

static struct session_peer *find_peer(struct director_session *s, struct id id)
{
	for (uint32_t i = 0; i < SESSION_PEERS_MAX; i++)
		if (!id_is_none(s->peers[i].id) && id_equal(s->peers[i].id, id))
			return &s->peers[i];
	return NULL;
}

/* Use a free entry, else replace a dead scheduler, else, with `evict_alive`, any but this node. The
 * director is never replaced. Returns NULL if there is no such entry. */
static struct session_peer *add_peer(struct director_session *s, struct id id, bool evict_alive)
{
	struct session_peer *found = NULL;

	for (uint32_t i = 0; i < SESSION_PEERS_MAX && found == NULL; i++)
		if (id_is_none(s->peers[i].id))
			found = &s->peers[i];
	for (uint32_t i = 0; i < SESSION_PEERS_MAX && found == NULL; i++)
		if (!s->peers[i].alive && !id_equal(s->peers[i].id, s->director.id))
			found = &s->peers[i];
	for (uint32_t i = 0; i < SESSION_PEERS_MAX && found == NULL && evict_alive; i++)
		if (!id_equal(s->peers[i].id, s->self) && !id_equal(s->peers[i].id, s->director.id))
			found = &s->peers[i];
	if (found != NULL)
		*found = (struct session_peer){.id = id};
	return found;
}

static void clear_attached(struct director_session *s, uint64_t now_us)
{
	if (s->attached)
		s->detached_us = now_us;
	s->attached = false;
	s->next_lease_request_us = UINT64_MAX;
}

/* The other schedulers had no reason to respond while we had a director. Forget the requests to
 * them, so that their connections are not closed as timed out. */
void session_detach(struct director_session *s, uint64_t now_us)
{
	for (uint32_t i = 0; i < SESSION_PEERS_MAX && s->attached; i++)
		s->peers[i].attach_sent_us = 0;
	clear_attached(s, now_us);
	s->attach_rounds = 0;
	if (s->next_attach_us == UINT64_MAX)
		schedule_attach(s, now_us);
}

void session_handle_member(struct director_session *s, const struct notification *notification,
			   uint64_t now_us)
{
	const struct node_info *info = notification->member.info;

	if (notification->kind != NOTIFY_MEMBER || notification->member.view != VIEW_ALL ||
	    !(info->roles & ROLE_SCHEDULER))
		return;
	bool alive = notification->member.state == MEMBER_ALIVE ||
		     notification->member.state == MEMBER_SUSPECT;
	struct session_peer *scheduler = find_peer(s, info->id);
	if (scheduler == NULL && alive)
		scheduler = add_peer(s, info->id, false);
	if (scheduler == NULL)
		return;
	bool was_alive = scheduler->alive;
	scheduler->alive = alive || id_equal(info->id, s->self);
	scheduler->addr = info->addr;
	memcpy(scheduler->name, info->name, sizeof(scheduler->name));
	if (!alive)
		scheduler->attach_sent_us = 0;
	if (!was_alive && alive && !s->attached && s->next_attach_us > now_us)
		s->next_attach_us = now_us; /* try the new scheduler immediately */
}

bool session_handle_link_down(struct director_session *s, const struct peer *peer, uint64_t now_us)
{
	struct session_peer *scheduler = find_peer(s, peer->id);

	if (scheduler == NULL)
		return false;
	scheduler->attach_sent_us = 0;
	if (!s->attached || !id_equal(s->director.id, peer->id))
		return false;
	if (s->director.link != 0 && peer->link != 0 && s->director.link != peer->link)
		return false; /* a different connection to the same node */
	session_detach(s, now_us);
	return true;
}

/* Whether a director with this fence is acceptable (invariant 2). */
static bool may_follow(const struct director_session *s, struct fence fence, bool holds_attempts,
		       uint64_t now_us)
{
	if (id_is_none(s->highest_fence.store))
		return true;
	if (id_equal(s->highest_fence.store, fence.store))
		return epoch_cmp(fence.epoch, s->highest_fence.epoch) >= 0;
	if (id_equal(s->highest_fence.store, s->retired_store))
		return true;
	return !holds_attempts && !s->attached && now_us >= s->detached_us + OTHER_STORE_DELAY_US;
}

bool session_handle_announce(struct director_session *s, const struct peer *from,
			     struct fence fence, bool holds_attempts, uint64_t now_us,
			     struct peer *out)
{
	if (!may_follow(s, fence, holds_attempts, now_us))
		return false;
	if (s->attached && id_equal(s->director.id, from->id) &&
	    epoch_cmp(fence.epoch, s->highest_fence.epoch) == 0)
		clear_attached(s, now_us); /* the director has dropped our session */
	struct session_peer *scheduler = find_peer(s, from->id);
	if (scheduler == NULL)
		scheduler = add_peer(s, from->id, true);
	if (scheduler == NULL)
		return false;
	scheduler->alive = true;
	/* Attach even if a request is pending: the peer may not have been the director then. Use
	 * our own connection, so that the two requests stay in order. */
	*out = addr_is_none(scheduler->addr)
		       ? *from
		       : (struct peer){.id = scheduler->id, .addr = scheduler->addr};
	s->attach_rounds = 0;
	return true;
}

enum session_attach_result session_handle_attach_response(struct director_session *s,
							  const struct peer *from,
							  const struct attach_response *response,
							  bool holds_attempts, uint64_t now_us)
{
	struct session_peer *scheduler = find_peer(s, from->id);

	if (scheduler == NULL || response->serial != scheduler->serial)
		return SESSION_IGNORED;
	if (s->attached && id_equal(s->director.id, from->id) && response->accepted &&
	    session_is_current(s, from, response->fence)) {
		/* A repeated response: the director now uses this connection and has dropped our
		 * pending lease request. */
		s->director = *from;
		s->next_lease_request_us = now_us;
		return SESSION_ATTACHED;
	}
	if (scheduler->attach_sent_us == 0)
		return SESSION_IGNORED;
	scheduler->attach_sent_us = 0;
	if (!response->accepted) {
		if (!id_is_none(response->fence.store) &&
		    !id_equal(response->fence.store, s->highest_fence.store))
			s->was_rejected_by_other_store = true;
		return SESSION_REFUSED;
	}
	if (!may_follow(s, response->fence, holds_attempts, now_us))
		return SESSION_IGNORED;
	if (s->attached && id_equal(s->highest_fence.store, response->fence.store) &&
	    epoch_cmp(response->fence.epoch, s->highest_fence.epoch) == 0)
		return SESSION_IGNORED; /* already attached to this epoch's only director */
	if (scheduler->inventory_version != s->inventory_version) {
		s->highest_fence = response->fence;
		return SESSION_RETRY;
	}
	s->attached = true;
	s->was_rejected_by_other_store = false;
	s->lease_granted = false;
	s->director = *from;
	s->accepted_serial = response->serial;
	s->knows_data_loss = response->knows_data_loss;
	s->highest_fence = response->fence;
	s->next_attach_us = UINT64_MAX;
	s->attach_rounds = 0;
	s->last_contact_us = now_us;
	s->last_answer_us = now_us;
	s->next_lease_request_us = now_us; /* nothing can start without a lease */
	if (response->lease_ms > 0)
		s->lease_ms = response->lease_ms;
	return SESSION_ATTACHED;
}

bool session_handle_query_response(struct director_session *s, const struct peer *from,
				   const struct attach_response *response, bool holds_attempts,
				   uint64_t now_us)
{
	struct session_peer *scheduler = find_peer(s, from->id);

	if (scheduler == NULL || response->serial != scheduler->serial)
		return false;
	scheduler->attach_sent_us = 0;
	return scheduler->inventory_version == s->inventory_version &&
	       may_follow(s, response->fence, holds_attempts, now_us);
}

bool session_is_current(const struct director_session *s, const struct peer *from,
			struct fence fence)
{
	return s->attached && id_equal(s->director.id, from->id) &&
	       id_equal(s->highest_fence.store, fence.store) &&
	       epoch_cmp(s->highest_fence.epoch, fence.epoch) == 0;
}

bool session_made_request(const struct director_session *s, const struct lease_grant *grant,
			  uint64_t now_us)
{
	return grant->sent_us >= s->started_us && grant->sent_us <= now_us;
}

bool session_handle_lease_grant(struct director_session *s, const struct lease_grant *grant,
				uint64_t now_us)
{
	if (!session_made_request(s, grant, now_us))
		return false;
	s->last_contact_us = now_us;
	s->last_answer_us = now_us;
	s->lease_granted = true;
	uint64_t expires_us = grant->sent_us + (uint64_t)grant->lease_ms * 1000;
	if (expires_us <= s->lease_expires_us)
		return false;
	s->lease_expires_us = expires_us;
	s->lease_ms = grant->lease_ms > 0 ? grant->lease_ms : s->lease_ms;
	return true;
}

void session_inventory_changed(struct director_session *s)
{
	s->inventory_version++;
}

/* --- Timers --- */

static uint64_t contact_deadline_us(const struct director_session *s)
{
	return s->attached ? s->last_contact_us + (uint64_t)s->lease_ms * 1000 / 2 : UINT64_MAX;
}

bool session_check_timeout(struct director_session *s, uint64_t now_us, struct peer *out)
{
	if (now_us < contact_deadline_us(s))
		return false;
	*out = s->director;
	session_detach(s, now_us);
	return true;
}

bool session_next_attach_target(struct director_session *s, uint64_t now_us, struct peer *out,
				bool *reuse_link)
{
	if (s->attached || now_us < s->next_attach_us)
		return false;
	for (uint32_t i = 0; i < SESSION_PEERS_MAX; i++) {
		struct session_peer *scheduler = &s->peers[i];
		bool pending = scheduler->attach_sent_us != 0;

		if (id_is_none(scheduler->id) || !scheduler->alive)
			continue;
		if (pending &&
		    now_us < scheduler->attach_sent_us + (ATTACH_TIMEOUT_US << scheduler->backoff))
			continue;
		if (!pending)
			scheduler->backoff = 0;
		else if (scheduler->backoff < ATTACH_BACKOFF_MAX)
			scheduler->backoff++;
		*out = (struct peer){.id = scheduler->id, .addr = scheduler->addr};
		*reuse_link = !pending;
		return true;
	}
	s->attach_rounds++;
	schedule_attach(s, now_us);
	return false;
}

uint64_t session_begin_attach(struct director_session *s, const struct peer *to, uint64_t now_us)
{
	struct session_peer *scheduler = find_peer(s, to->id);

	must(scheduler != NULL);
	clear_attached(s, now_us);
	scheduler->attach_sent_us = now_us > 0 ? now_us : 1;
	scheduler->inventory_version = s->inventory_version;
	scheduler->serial = ++s->last_serial;
	if (s->next_attach_us == UINT64_MAX)
		schedule_attach(s, now_us);
	return scheduler->serial;
}

static uint64_t renewal_interval_us(const struct director_session *s)
{
	const uint64_t interval_us = (uint64_t)s->lease_ms * 1000 / 5;

	if (s->own_lease_ms == 0)
		return interval_us;
	return min_u64(interval_us, own_lease_renewal_us(s->own_lease_ms));
}

bool session_take_lease_request(struct director_session *s, uint64_t now_us)
{
	if (now_us < s->next_lease_request_us)
		return false;
	must(s->attached);
	s->next_lease_request_us = now_us + renewal_interval_us(s);
	return true;
}

uint64_t session_deadline_us(const struct director_session *s, bool may_attach)
{
	uint64_t deadline_us = s->next_attach_us;
	bool any_alive = false;

	for (uint32_t i = 0; i < SESSION_PEERS_MAX; i++)
		any_alive = any_alive || (!id_is_none(s->peers[i].id) && s->peers[i].alive);
	if (s->attached || !any_alive || !may_attach)
		deadline_us = UINT64_MAX;
	deadline_us = min_u64(deadline_us, s->next_lease_request_us);
	return min_u64(deadline_us, contact_deadline_us(s));
}

bool session_has_lease(const struct director_session *s, uint64_t now_us)
{
	return s->attached && s->lease_granted && now_us < s->lease_expires_us;
}

bool session_is_renewed(const struct director_session *s, uint64_t now_us)
{
	return s->attached &&
	       now_us <= s->last_answer_us + renewal_interval_us(s) + RENEWAL_DELAY_US;
}

const char *session_peer_name(const struct director_session *s, struct id id)
{
	for (uint32_t i = 0; i < SESSION_PEERS_MAX; i++)
		if (id_equal(s->peers[i].id, id))
			return s->peers[i].name;
	return "";
}
