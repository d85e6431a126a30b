/* SWIM membership and failure detection. An instance is one view of the cluster; a scheduler runs
 * two.
 *
 * See Das, Gupta and Motivala, DSN 2002 (SWIM), and Dadgar, Phillips and Currey, DSN 2018
 * (Lifeguard). gossip/README.md lists the differences. The code consumes events and emits effects;
 * it has no clock or socket, and its only randomness comes from the seed.
 *
 * Invariants, cited by number where they are enforced:
 *    1. A node id appears once in a view. A restart (higher boot) replaces the previous entry.
 *    2. Only the member itself raises its incarnation, which never decreases within a boot.
 *    3. Node info and leaves take effect only after their signatures are verified.
 *    4. A member that is dead or left at (boot, incarnation) returns only with a higher pair,
 *       even after its tombstone is reaped.
 *    5. An incarnation is saved before it is sent, and a version before it is logged, so
 *       neither decreases across a crash.
 *    6. Every table, queue and packet stays within core/base/limits.h. */
#pragma once

#include <stdint.h>

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/identity.h"
#include "core/proto/listing_page.h"
#include "core/proto/node_info.h"
#include "core/proto/trust.h"
#include "core/proto/user_event.h"
#include "gossip/member.h"
#include "gossip/node_info_cache.h"
#include "gossip/vivaldi.h"

#define SWIM_PROBE_INTERVAL_MS  1000u
#define SWIM_PROBE_TIMEOUT_MS   500u
#define SWIM_GOSSIP_INTERVAL_MS 200u
/* Lifeguard's alpha: the minimum suspicion timeout is alpha * log10(n) probe intervals. */
#define SWIM_SUSPICION_MULT 4u
/* Lifeguard's beta: the maximum suspicion timeout is beta times the minimum. */
#define SWIM_SUSPICION_MAX_MULT 6u
#define SWIM_LOG_MEMBERS_MAX    256u
#define SWIM_DEAD_RETENTION_MS  86400000u

/* Extensions of basic SWIM. test/swim disables them individually to measure their effect. */
enum swim_feature {
	SWIM_LHA_PROBE = 1u << 0,       /* Lifeguard: scale probe timing by local health */
	SWIM_LHA_SUSPICION = 1u << 1,   /* Lifeguard: confirmations shorten a suspicion */
	SWIM_BUDDY = 1u << 2,           /* Lifeguard: a ping informs the suspect */
	SWIM_PAUSE_DETECTION = 1u << 3, /* discard probes that span a local pause */
	SWIM_REPROBE = 1u << 4,         /* repeat failed probes and lost refutations */
	SWIM_DIGEST_SYNC = 1u << 5,     /* sync promptly when digests differ */
	/* Nacks confirm a suspicion, and one is required. */
	SWIM_NACK_CONFIRM = 1u << 6,
	/* A few members probe a reported suspect. */
	SWIM_VERIFY_SUSPECT = 1u << 7,
	SWIM_FLAP_DAMPING = 1u << 8, /* be more tolerant of members that flap */
	SWIM_PORT_CLOSED = 1u << 9,  /* a refused connection shortens a suspicion */
	/* Derive the direct timeout from the RTT. */
	SWIM_ADAPTIVE_TIMEOUT = 1u << 10,
	SWIM_RING_PROBE = 1u << 11,   /* members choose different probe targets */
	SWIM_EAGER_GOSSIP = 1u << 12, /* an idle member forwards a broadcast at once */
	SWIM_SWEEP = 1u << 13,        /* after a failure, look for more */
	SWIM_POSTPONE = 1u << 14,     /* false accusations and overload postpone deaths */
	SWIM_ALL_FEATURES = (1u << 15) - 1,
};

/* Records recent user events, for deduplication across restarts. */
#define SEEN_EVENTS_FILE "gossip/heard"

struct swim_config {
	enum view view;
	const struct identity *identity; /* signs our leave; must outlive the instance */
	const struct node_info *info;    /* this node's signed info; copied */
	struct bytes cluster;            /* cluster id; copied */
	struct bytes seen_events;        /* contents of SEEN_EVENTS_FILE, or empty */
	const struct trust *trust;       /* borrowed, or NULL; see swim_trust_changed() */
	uint64_t seed;
	/* In the fields from here to dead_retention_ms, 0 selects the default. */
	uint32_t probe_interval_ms;
	uint32_t probe_timeout_ms;
	uint32_t gossip_interval_ms;
	uint32_t suspicion_mult;
	uint32_t suspicion_max_mult;
	uint32_t log_members_max;
	uint32_t body_max;           /* bytes per datagram body, at most DATAGRAM_BODY_MAX */
	uint32_t dead_retention_ms;  /* how long dead members stay in the table */
	uint32_t tolerated_pause_ms; /* no member is declared dead for a pause of this length */
	uint32_t disabled_features;  /* bit mask of enum swim_feature */
	/* Shared by a node's views, and must outlive them. NULL creates a private cache. */
	struct node_info_cache *info_cache;
};

struct swim;

/* Create a view. `saved` is the contents of "gossip/<view>", or empty. Never fails: corrupt
 * contents are logged and ignored. Nothing is sent before the first step. */
struct swim *swim_open(const struct swim_config *config, struct bytes saved, uint64_t now_us);
void swim_close(struct swim *s); /* accepts NULL */

/* Handle an event, then run due timers. Uses DATAGRAM, FRAME (FRAME_GOSSIP) and NOTIFY_CANDIDATE
 * for this view, and LINK, LINK_ACKED, DISK, VERIFIED and WAKE. Ignores all others, including
 * SIGNAL (see swim_log_members). */
void swim_step(struct swim *s, const struct event *event, struct outbox *outbox);
uint64_t swim_deadline_us(const struct swim *s);
/* The view of a FRAME_GOSSIP body, or VIEW_COUNT if it has none that is known. */
enum view swim_frame_view(struct bytes body);

/* Sign and broadcast a leave. Keep stepping until swim_has_left(), which takes at most two
 * seconds. */
void swim_leave(struct swim *s, uint64_t now_us, struct outbox *outbox);
bool swim_has_left(const struct swim *s);
/* Call before swim_leave(). A leave with an odd incarnation says that the agent may only
 * be restarting. */
void swim_prepare_leave(struct swim *s, bool may_restart);
/* Give a member its floor early. Its tombstone, now or later, then counts as removed and is not
 * listed. A member that is alive refutes that as it does a death. */
void swim_remove_member(struct swim *s, struct id id, uint64_t boot, uint64_t incarnation);
/* Find the member-only node that a removal means by a name or id prefix, or NULL. Returns how
 * many listed tombstones fit. */
uint32_t swim_find_removable(struct swim *s, const char *name, const struct member **out);
/* Publish new node info. It must be signed and have the same boot and a higher revision. Copies
 * `info`. */
void swim_update_node_info(struct swim *s, const struct node_info *info, uint64_t now_us,
			   struct outbox *outbox);
/* Remove the members that the trust state no longer allows. A revoked one is reported as left. */
void swim_trust_changed(struct swim *s, uint64_t now_us, struct outbox *outbox);
void swim_set_log_members_max(struct swim *s, uint32_t members_max);

/* Number of live (alive or suspect) members, including this node. */
uint32_t swim_size(const struct swim *s);
/* True during a lasting overload in a large cluster, so that retries should wait. */
bool swim_is_backing_off(const struct swim *s);
/* The longest that they should wait, because an overload may never end. */
uint64_t swim_backoff_max_us(const struct swim *s);
uint64_t swim_version(const struct swim *s);
/* Increases whenever a member or tombstone is added, changed or reaped. It restarts with each boot. */
uint64_t swim_revision(const struct swim *s);
/* True while more members are expected: none of the saved peers has answered, or a sync or the
 * verification of its members is in progress. */
bool swim_is_incomplete(const struct swim *s);
/* Count live members, including this node, that have all of `roles` and none of
 * `excluded_roles`. */
uint32_t swim_count(const struct swim *s, uint8_t roles, uint8_t excluded_roles);
/* Find the successor of `after` on the ring of id hashes, among alive peers with all of `roles`.
 * Starting from their own ids spreads nodes over the peers, and iterating visits them all. Returns
 * false if there is none. */
bool swim_next_member(const struct swim *s, struct id after, uint8_t roles, struct id *out);
/* Find a member or tombstone; NULL if unknown. Valid until the next step. */
const struct member *swim_find(const struct swim *s, struct id id);
/* Node info of a member or tombstone; NULL if unknown. The next call, or swim_list_members,
 * overwrites it. */
const struct node_info *swim_node_info(struct swim *s, struct id id);
/* Visit every live member, including this node, in an unspecified but deterministic order. */
void swim_for_each(const struct swim *s, void (*visit)(void *context, const struct member *member),
		   void *context);
/* Address of a clone that has replaced this node in the view; a zeroed address if none is known. */
struct addr swim_conflict_addr(const struct swim *s);
/* True while members answer this node's probes only over streams. Datagrams then use streams too. */
bool swim_udp_is_blocked(const struct swim *s);
/* True while no member has been heard for a few seconds, although some still count as live. */
bool swim_hears_nobody(const struct swim *s);
/* This node's network coordinate. */
const struct vivaldi_coordinate *swim_coordinate(const struct swim *s);

/* On a scheduler or worker: set the director, or none, that member-only nodes are told about. */
void swim_set_director(struct swim *s, struct id director, struct epoch epoch);
/* On a member-only node: the director according to its peers, if that is a live scheduler and the
 * report is recent; otherwise none. */
struct id swim_director(const struct swim *s);
struct epoch swim_director_epoch(const struct swim *s);

/* Broadcast a user event or query. Every member, including this node, gets NOTIFY_USER_EVENT. Sets
 * the event's origin, boot, Lamport time and age; the caller sets the rest. Returns ERR_FULL if too
 * many events are active, or ERR_TOO_BIG if the signed event does not fit a datagram. */
MUST_USE enum err swim_send_user_event(struct swim *s, struct user_event *event, uint64_t now_us,
				       struct outbox *outbox);
/* Respond to a query that has `timeout_ms` left. Its origin gets NOTIFY_QUERY_RESPONSE, possibly
 * more than once. */
void swim_respond(struct swim *s, const struct query_response *response, uint32_t timeout_ms,
		  uint64_t now_us, struct outbox *outbox);

/* Log the full member list. */
void swim_log_members(struct swim *s, uint64_t now_us, struct outbox *outbox);
/* Fill a page of member_view, including tombstones, sorted by address. */
void swim_list_members(struct swim *s, uint64_t now_us, struct listing_page *page);
