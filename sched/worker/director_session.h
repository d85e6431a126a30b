/* The worker's session with the director: known schedulers, the current director, the highest epoch
 * and the lease.
 *
 * A detached worker sends ATTACH with its inventory to every scheduler it knows. It attaches to the
 * first that accepts with an epoch no older than the highest seen.
 *
 * No assignment may be accepted between an ATTACH and its response: the inventory would lack the
 * attempt, and the director could start it elsewhere too. So sending ATTACH detaches the worker,
 * and if the inventory has changed when the response arrives, the worker sends another ATTACH.
 *
 * The connection to a scheduler that does not respond is closed before the retry. A newly announced
 * director gets an ATTACH at once, even if one is pending, but always on the worker's own
 * connection. Two requests on one connection are safe: an assignment sent between them is still
 * unreported when the director reads the second, so it is resent. On two connections the older
 * request could arrive last.
 *
 * Invariants:
 *  1. The worker is attached to at most one director, and accepts its messages only under the
 *     fence with which it attached.
 *  2. The highest epoch never decreases. The worker switches to another store only if its own was
 *     retired, or if it holds no attempts and has been detached for longer than a failover takes.
 *  3. A lease expires lease_ms after the request was sent, not after the grant arrived. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "core/base/rng.h"
#include "core/machine/event.h"
#include "sched/shared/proto/messages/worker_protocol.h"

struct session_peer {
	struct id id; /* none: unused entry */
	struct addr addr;
	char name[NAME_MAX_LEN + 1];
	bool alive;
	uint64_t attach_sent_us;    /* 0: no ATTACH is pending */
	uint64_t inventory_version; /* when that ATTACH was sent */
	uint64_t serial;            /* of the last ATTACH; responses to earlier ones are ignored */
	uint32_t backoff;           /* how often the attach timeout has doubled */
};

struct director_session {
	struct id self;
	struct rng rng;
	struct session_peer peers[SESSION_PEERS_MAX];
	struct fence highest_fence;
	/* A store that an operator retired, or none. Its attempts do not prevent switching
	 * stores. */
	struct id retired_store;
	/* Current director */
	bool attached;
	uint64_t detached_us; /* when it last ceased to be attached, or the agent's start */
	struct peer director;
	/* of the accepted ATTACH; assignments must match it */
	uint64_t accepted_serial;
	bool knows_data_loss; /* UPGRADE_FROM(0.6.0): see struct attach_response */
	/* Attaching */
	uint64_t next_attach_us; /* UINT64_MAX: not scheduled */
	uint32_t attach_rounds;
	uint64_t last_serial;             /* across all peers */
	uint64_t inventory_version;       /* incremented when an attempt is accepted or lost */
	bool was_rejected_by_other_store; /* since the worker last attached */
	/* Lease */
	uint32_t lease_ms;
	uint32_t own_lease_ms;          /* the shortest of any attempt, or 0; see own_leases.h */
	uint64_t next_lease_request_us; /* UINT64_MAX: not scheduled */
	uint64_t last_answer_us;        /* last attach response or lease grant, or 0 */
	uint64_t last_contact_us;       /* the same, but a backoff advances it */
	uint64_t lease_expires_us;
	uint64_t started_us; /* agent start; grants for earlier requests are ignored */
	bool lease_granted;  /* since the worker last attached */
};

void session_init(struct director_session *s, struct id self, bool is_scheduler, uint32_t lease_ms,
		  uint64_t seed, struct fence highest_fence, uint64_t now_us);

/* --- Events --- */

void session_handle_member(struct director_session *s, const struct notification *notification,
			   uint64_t now_us);
/* If this was the director's connection, detach and return true. */
bool session_handle_link_down(struct director_session *s, const struct peer *peer, uint64_t now_us);
/* Returns true if the caller must now send ATTACH to `out`. */
bool session_handle_announce(struct director_session *s, const struct peer *from,
			     struct fence fence, bool holds_attempts, uint64_t now_us,
			     struct peer *out);

enum session_attach_result {
	SESSION_IGNORED, /* unsolicited or stale */
	SESSION_REFUSED,
	SESSION_RETRY,    /* the inventory has changed: send another ATTACH */
	SESSION_ATTACHED, /* newly attached, or confirmed */
};
/* `holds_attempts`: the worker holds attempts of the store in `highest_fence`. */
enum session_attach_result session_handle_attach_response(struct director_session *s,
							  const struct peer *from,
							  const struct attach_response *response,
							  bool holds_attempts, uint64_t now_us);
/* For an ATTACH with `lacks_keeper`, which never attaches. Returns whether the response is to the
 * latest request, and from a director that the worker could follow. */
bool session_handle_query_response(struct director_session *s, const struct peer *from,
				   const struct attach_response *response, bool holds_attempts,
				   uint64_t now_us);
/* Whether a message comes from the attached director and carries its fence. */
bool session_is_current(const struct director_session *s, const struct peer *from,
			struct fence fence);
/* Whether the grant answers a request from this agent process. */
bool session_made_request(const struct director_session *s, const struct lease_grant *grant,
			  uint64_t now_us);
/* Returns whether the lease was extended. */
bool session_handle_lease_grant(struct director_session *s, const struct lease_grant *grant,
				uint64_t now_us);
/* Call when an attempt is accepted or lost. Invalidates pending ATTACH requests. */
void session_inventory_changed(struct director_session *s);
/* Detach and schedule an attach round, which sends the current inventory. */
void session_detach(struct director_session *s, uint64_t now_us);

/* --- Timers --- */

/* If the director has not responded for half a lease, detach, store it in `out` and return true. */
bool session_check_timeout(struct director_session *s, uint64_t now_us, struct peer *out);
/* Return the next scheduler that is due an ATTACH. Call session_begin_attach() for it and repeat
 * until false. If `reuse_link` is false, its last request timed out: close the connection first. */
bool session_next_attach_target(struct director_session *s, uint64_t now_us, struct peer *out,
				bool *reuse_link);
/* Record that an ATTACH is being sent, and detach. Returns the request's serial. */
uint64_t session_begin_attach(struct director_session *s, const struct peer *to, uint64_t now_us);
/* If a lease request is due, schedule the next one and return true. The caller sends it. */
bool session_take_lease_request(struct director_session *s, uint64_t now_us);
/* `may_attach`: the inventory is complete, so attach rounds can run. */
uint64_t session_deadline_us(const struct director_session *s, bool may_attach);

/* Whether the lease is valid and the current director has granted one. A director sends KILL for
 * the attempts it has given up before its first grant. */
bool session_has_lease(const struct director_session *s, uint64_t now_us);
/* Whether a director answers the lease requests. One that has lost its quorum or its store keeps the
 * connection open, so the worker stays attached to it for half a lease. */
bool session_is_renewed(const struct director_session *s, uint64_t now_us);
/* The scheduler's name, or "" if unknown. */
const char *session_peer_name(const struct director_session *s, struct id id);
