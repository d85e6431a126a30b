/* Whom to ask first. Discovery yields addresses worth a join, for a view; it never says who is a member: the join
 * handshake does (cluster, keys, protocol version).
 *
 * It composes the mechanisms (multicast, static, dns, file, surveys of APIs) and never gives up: each asks on with
 * jittered back-off while this node
 * is alone, and slowly for ever after, so that islands which formed apart find each other.
 *
 * Invariants
 *   1. No address is given that was not configured, resolved or asked for as configured, or told in an opened beacon.
 *   2. The own address, and an address that turned out to be this node, is not given.
 *   3. Candidates of one step are at most CANDIDATES_MAX for each view and list of targets.
 *   4. A failed question keeps the last good answer.
 *   5. A mechanism always has a deadline. */
#ifndef DISCOVERY_DISCOVERY_H
#define DISCOVERY_DISCOVERY_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/listing.h"
#include "discovery/provider.h"

#define DISCOVERY_PROVIDERS_MAX 5u /* mechanisms that ask an API: each once */

struct discovery_config {
	bool multicast;
	struct id id;          /* our own */
	struct addr self;      /* what we tell others: private (or advertised) address, port P */
	uint8_t roles;         /* enum role: a scheduler asks for both views */
	uint16_t default_port; /* of seeds that name none */
	/* Used during discovery_open only; NULL: not this mechanism. Lists are checked: `host[:port],…` */
	const char *seeds, *dns_names, *file;
	uint64_t rng_seed; /* of the randomness */
	/* where beacons go (for the sheet), and their longest spacing: at first and at last */
	struct addr groups[MULTICAST_GROUPS_MAX];
	uint32_t group_count, beacon_min_ms, beacon_max_ms;
	/* seeds: first and longest wait while alone, longest after a join */
	uint32_t retry_min_ms, retry_max_ms, retry_joined_ms;
	/* APIs; discovery_open owns them from then on, whatever it returns */
	struct discovery_provider providers[DISCOVERY_PROVIDERS_MAX];
	uint32_t provider_count;
	uint32_t poll_interval_ms; /* longest time between two rounds after a join */
};

struct discovery;

/* NULL without memory. */
struct discovery *discovery_open(const struct discovery_config *config, uint64_t now_us);
void discovery_close(struct discovery *d); /* takes NULL */
/* Other seeds, names, file and survey_every_ms: nothing else of `lists` is looked at. What stood in a list already keeps
 * its state. */
void discovery_reload(struct discovery *d, const struct discovery_config *reloaded,
		      uint64_t now_us);

/* WAKE, RESOLVED, READ, FETCHED, BEACON, MULTICAST, NOTIFY_JOINED and NOTIFY_MEMBER; ignores others. */
void discovery_step(struct discovery *d, const struct event *event, struct outbox *outbox);
uint64_t discovery_deadline_us(const struct discovery *d);

/* One row for each mechanism and seed. The sheet is initialised here and the caller's to end. */
void discovery_list_status(const struct discovery *d, uint64_t now_us,
			   struct listing_builder *listing);

#endif
