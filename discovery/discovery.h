/* Peer discovery: produces candidate addresses for gossip to join. The join handshake, not
 * discovery, decides membership by checking cluster id, keys and protocol version.
 *
 * The mechanisms are multicast, static seeds, DNS, a file and API providers. Each retries with
 * jittered backoff while the node is alone. After a join it continues slowly, so that clusters
 * which formed separately merge.
 *
 * Invariants:
 *    1. Every candidate comes from a configured source or an authenticated beacon.
 *    2. An address known to belong to this node is never a candidate.
 *    3. One step emits at most CANDIDATES_MAX candidates per view and seed list.
 *    4. A failed lookup keeps the last good result.
 *    5. An enabled mechanism always has a deadline. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/listing.h"
#include "discovery/provider.h"

#define DISCOVERY_PROVIDERS_MAX 5u /* one of each kind */
#define DISCOVERY_ERROR_MAX     256u

/* A mechanism from a higher layer. It gets every event, and ignores fetch tokens not its own. */
struct discovery_extension {
	void (*step)(struct discovery_extension *self, const struct event *event,
		     struct outbox *outbox);
	uint64_t (*deadline_us)(const struct discovery_extension *self);
	void (*list_status)(const struct discovery_extension *self, uint64_t now_us,
			    struct listing_builder *listing);
	void (*close)(struct discovery_extension *self);
};

struct discovery_config {
	bool multicast;
	bool searching;        /* no node runs at `self`; see struct beacon */
	struct id id;          /* this node */
	struct addr self;      /* our advertised address, with the base port */
	uint8_t roles;         /* enum node_role; a scheduler needs candidates for both views */
	uint16_t default_port; /* for addresses that have none */
	/* Borrowed only during discovery_open or discovery_reload. NULL disables the mechanism. The
	 * lists are already validated: `host[:port],…`. */
	const char *seeds, *dns_names, *file;
	uint64_t rng_seed;
	/* Multicast groups, for display only. */
	struct addr groups[MULTICAST_GROUPS_MAX];
	uint32_t group_count;
	/* discovery_open takes ownership of these. */
	struct discovery_provider providers[DISCOVERY_PROVIDERS_MAX];
	uint32_t provider_count;
	struct discovery_extension *extension; /* likewise; may be NULL */
	uint32_t poll_interval_ms;             /* after a join; large clusters poll less often */
	/* For the listing: if connections to `addr` keep the node from joining, writes why and returns
	 * true. May be NULL. */
	bool (*describe_failure)(void *context, struct addr addr, char out[DISCOVERY_ERROR_MAX]);
	void *context;
};

struct discovery;

struct discovery *discovery_open(const struct discovery_config *config, uint64_t now_us);
void discovery_close(struct discovery *d); /* accepts NULL */
/* Apply new seeds, dns_names, file and poll_interval_ms; other fields are ignored. Seeds that
 * remain keep their state. */
void discovery_reload(struct discovery *d, const struct discovery_config *reloaded,
		      uint64_t now_us);

/* Handles WAKE, RESOLVED, READ, FETCHED, BEACON, MULTICAST, NOTIFY_JOINED and NOTIFY_MEMBER.
 * Ignores other events. */
void discovery_step(struct discovery *d, const struct event *event, struct outbox *outbox);
uint64_t discovery_deadline_us(const struct discovery *d);

/* Initialize `listing` with one row per mechanism and seed. The caller finishes and frees it. */
void discovery_list_status(const struct discovery *d, uint64_t now_us,
			   struct listing_builder *listing);
/* While the node has joined nobody, and its seeds fail: writes the first of them, and how many
 * others there are, and returns true. */
bool discovery_describe_failed_seeds(const struct discovery *d, char out[DISCOVERY_ERROR_MAX]);
/* The error of a file or provider that cannot be read, or NULL. Seeds that do not answer are none. */
const char *discovery_failure(const struct discovery *d, const char **mechanism);
