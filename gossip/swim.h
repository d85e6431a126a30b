/* SWIM: who is here, and who is gone. One instance is one view of the cluster; a scheduler runs two.
 *
 * The paper is Das, Gupta, Motivala, DSN 2002 (SWIM), with Dadgar, Phillips, Currey, DSN 2018 (Lifeguard); where we
 * differ from them gossip/README.md says so. This core has no clock, no socket and no randomness but its seed: it is
 * told events and answers with effects.
 *
 * Invariants, quoted where they are kept:
 *   1. A view shows one identity once: a restart (higher boot) replaces the earlier life.
 *   2. Only the member itself raises its incarnation; what is known of one life never goes back.
 *   3. Facts are used only after their signature was checked; `left` only after the leaver's was.
 *   4. What was dead or left at (boot, incarnation) comes back only by something newer, also after it was reaped.
 *   5. No incarnation is told, and no `ver` shown, before the disk holds it: neither goes back over a crash.
 *   6. Every table, queue and packet stays within core/base/limits.h. */
#ifndef GOSSIP_SWIM_H
#define GOSSIP_SWIM_H

#include <stdbool.h>
#include <stdint.h>

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/identity.h"
#include "core/proto/listing.h"
#include "core/proto/node_info.h"
#include "core/proto/user_event.h"
#include "gossip/member.h"
#include "gossip/node_info_cache.h"
#include "gossip/vivaldi.h"

#define SWIM_PROBE_INTERVAL_MS  1000u
#define SWIM_PROBE_TIMEOUT_MS   500u
#define SWIM_GOSSIP_INTERVAL_MS 200u
#define SWIM_SUSPICION_MULT     4u /* Lifeguard's shortest suspicion: alpha * log10(n) probe periods */
#define SWIM_SUSPICION_MAX_MULT 6u /* longest suspicion: beta times that */
#define SWIM_LOG_MEMBERS_MAX    256u
#define SWIM_DEAD_RETENTION_MS  86400000u

/* Ideas that can be left out, each by itself: test/swim measures what each is worth, and begins with the bare papers. */
enum swim_feature {
	SWIM_LHA_PROBE = 1u << 0,       /* Lifeguard: a sick node asks rarely and waits long */
	SWIM_LHA_SUSPICION = 1u << 1,   /* Lifeguard: a lone accuser is believed late */
	SWIM_BUDDY = 1u << 2,           /* Lifeguard: a ping tells the suspect */
	SWIM_PAUSE_DETECTION = 1u << 3, /* who was stopped accuses nobody for it */
	SWIM_REPROBE = 1u << 4, /* accuser and accused ask and answer until they hear each other */
	SWIM_DIGEST_SYNC = 1u << 5, /* views are compared when a ping shows that they differ */
	SWIM_NACK_CONFIRM =
		1u << 6, /* whom we had ask are witnesses; who has none accuses nobody */
	SWIM_VERIFY_SUSPECT =
		1u << 7,             /* a few of those who hear an accusation ask for themselves */
	SWIM_FLAP_DAMPING = 1u << 8, /* whoever returned, or refuted often, is doubted longer */
	SWIM_PORT_CLOSED = 1u << 9,  /* a port closed on a living machine ends a doubt sooner */
	SWIM_ADAPTIVE_TIMEOUT =
		1u << 10, /* others are asked as soon as an answer is later than usual */
	SWIM_ALL_FEATURES = (1u << 11) - 1,
};

/* Which events were heard, beside what a view saves. */
#define SEEN_EVENTS_FILE "gossip/heard"

struct swim_config {
	enum view view;
	const struct identity *identity; /* signs our leave; outlives the swim */
	const struct node_info *info;    /* ours, signed; copied */
	struct bytes cluster;            /* the cluster's id; copied */
	struct bytes seen_events; /* what an earlier life left in SEEN_EVENTS_FILE, or empty */
	uint64_t seed;
	uint32_t probe_interval_ms; /* 0 in this and the next seven: the default */
	uint32_t probe_timeout_ms;
	uint32_t gossip_interval_ms;
	uint32_t suspicion_mult;
	uint32_t suspicion_max_mult;
	uint32_t log_members_max;
	uint32_t body_max;          /* bytes of one datagram's body: DATAGRAM_BODY_MAX */
	uint32_t dead_retention_ms; /* how long the dead are kept, and retried: a day */
	uint32_t disabled_features; /* enum swim_feature, or-ed */
	struct node_info_cache *
		info_cache; /* where facts are kept; shared by the views of a node; outlives. NULL: own */
};

struct swim;

/* Never fails: a damaged `saved` (the bytes last PUT to "gossip/<view>", or empty) is told in the log and left out.
 * Nothing is sent before the first step. */
struct swim *swim_open(const struct swim_config *config, struct bytes saved, uint64_t now_us);
void swim_close(struct swim *s); /* takes NULL */

/* DATAGRAM, FRAME (FRAME_GOSSIP of this view), LINK, DISK, VERIFIED, WAKE and NOTIFY_CANDIDATE (of this view). Others
 * are ignored, SIGNAL too: swim_log_members is for that. A frame's body begins with its view, one byte. */
void swim_step(struct swim *s, const struct event *event, struct outbox *outbox);
uint64_t swim_deadline_us(const struct swim *s);

/* Leaves: signs it and hands it out until swim_has_left() says that it was told often enough, to wait for which longer than
 * two seconds is of no use. */
void swim_leave(struct swim *s, uint64_t now_us, struct outbox *outbox);
bool swim_has_left(const struct swim *s);
/* New facts of the same boot, signed, with higher `tags`; copied. */
void swim_update_node_info(struct swim *s, const struct node_info *info, uint64_t now_us,
			   struct outbox *outbox);
/* Another log_members_max. */
void swim_set_log_members_max(struct swim *s, uint32_t members_max);

/* Alive and suspect members, ourselves included. */
uint32_t swim_size(const struct swim *s);
uint64_t swim_version(const struct swim *s);
/* The largest `ver` that a block has shown, or that an earlier life may have: never goes back. */
uint64_t swim_printed_version(const struct swim *s);
/* Members here (alive or suspect) that have all of `roles` and none of `without`; ourselves included. */
uint32_t swim_count(const struct swim *s, uint8_t roles, uint8_t excluded_roles);
/* One that is alive and has all of `roles`, ourselves left out: whose id is the next above `after`, around the circle of all
 * ids. So each node that begins at its own picks its own, and whoever goes on from there meets all. */
bool swim_next_member(const struct swim *s, struct id after, uint8_t roles, struct id *out);
/* Borrowed until the next step; tombstones too. NULL when unknown. */
const struct member *swim_find(const struct swim *s, struct id id);
/* Facts of a member here, or of a tombstone: lent until the next call of this function. NULL when unknown. */
const struct node_info *swim_node_info(struct swim *s, struct id id);
/* Calls `each` for every member here, ourselves included, in no promised (but a deterministic) order. */
void swim_for_each(const struct swim *s, void (*visit)(void *context, const struct member *member),
		   void *context);
/* Where another node runs with our identity and is heard in our place, since our disk was copied; none: nowhere that we know of. */
struct addr swim_conflict_addr(const struct swim *s);
/* Where we stand among the others. */
const struct vivaldi_coordinate *swim_coordinate(const struct swim *s);

/* Has everybody hear it, ourselves too: NOTIFY_USER_EVENT. Of `notice` the name, texts, uid and wait are given, the rest is set.
 * ERR_FULL: too much is under way. */
MUST_USE enum err swim_send_user_event(struct swim *s, struct user_event *event, uint64_t now_us,
				       struct outbox *outbox);
/* Answers a query, for whose answers is still waited so long. It comes out there as NOTIFY_QUERY_RESPONSE, perhaps more than once. */
void swim_respond(struct swim *s, const struct query_response *response, uint32_t timeout_ms,
		  uint64_t now_us, struct outbox *outbox);

/* Logs the whole block. */
void swim_log_members(struct swim *s, uint64_t now_us, struct outbox *outbox);
/* Rows for `witan members`, tombstones included, sorted by address. */
extern const char *const swim_columns[];
void swim_list_members(struct swim *s, uint64_t now_us, struct listing_builder *listing);

#endif
