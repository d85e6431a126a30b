/* The table of a node's links, with three hash indexes and timeout lists.
 *
 * Every link is indexed by connection number. It is also indexed by (peer, purpose) once the peer
 * id is known or expected, and by (address, purpose) if it is outbound. All links on a list have
 * the same timeout, so the first one expires first and no heap is needed. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/machine/event.h"
#include "net/transport/channel.h"

enum link_index { LINK_BY_CONN, LINK_BY_PEER, LINK_BY_ADDR, LINK_INDEX_COUNT };

/* Each link is on one of these lists. link_events.c moves it.
 *
 *   dialled ---> OUTBOUND_HANDSHAKE --+  handshake done   +--> GOSSIP or ENROLMENT, by purpose
 *   accepted --> INBOUND_HANDSHAKE ---+-------------------+--> PERSISTENT otherwise
 *   accepted on the local socket ----------------------------> PERSISTENT */
enum link_list {
	LINK_INBOUND_HANDSHAKE,  /* expires after SLOW_HANDSHAKE_TIMEOUT_MS */
	LINK_OUTBOUND_HANDSHAKE, /* expires after HANDSHAKE_TIMEOUT_MS */
	LINK_SLOW_HANDSHAKE,     /* outbound and connected; expires like an inbound one */
	LINK_GOSSIP,             /* in LRU order; expires after LINK_IDLE_GOSSIP_MS */
	LINK_ENROLMENT,          /* expires after ENROLMENT_LINK_TTL_MS */
	LINK_RELAY_CLIENT,       /* in LRU order; expires after RELAY_IDLE_MS */
	LINK_PERSISTENT,         /* never expires */
	LINK_LIST_COUNT,
};

/* How an outbound link reaches its peer. See link_relay.c. */
enum link_route {
	LINK_DIRECT,
	LINK_TO_RELAY, /* in the handshake with a scheduler that is asked to relay */
	LINK_RELAYED,  /* through that scheduler to the director */
};

struct link {
	uint64_t conn;
	SLIST_ENTRY(link) bucket_entries[LINK_INDEX_COUNT];
	TAILQ_ENTRY(link) list_entry; /* on `list`, or on links.removed_links */
	enum link_list list;
	uint64_t last_active_us; /* when dialled, accepted or last used */
	bool outbound;
	bool connected;            /* the driver has reported the connection */
	bool up;                   /* EVENT_LINK up was delivered */
	bool idle;                 /* it has expired on LINK_GOSSIP */
	bool removed;              /* freed at the end of the step */
	bool certificate_verified; /* the CA signed the certificate in the peer's hello */
	bool certificate_outdated; /* ours has changed since the peer was sent it */
	bool congested;            /* as the driver has last reported */
	uint8_t enrolment_requests;
	uint8_t purpose;
	uint32_t uid;
	char *account;    /* the name of `uid`, or NULL */
	struct id peer;   /* actual or expected peer; none if neither is known */
	struct addr addr; /* dialled address, or source IP with the hello's port */
	enum link_route route;
	struct id relay;     /* LINK_RELAYED: the scheduler in between */
	struct link *splice; /* on that scheduler: the link to which input is copied */
	struct channel channel;
	struct buffer pending_frames; /* encoded frames queued during the handshake */
	size_t burst_bytes; /* the output that the driver may hold beyond CHANNEL_CONGESTED_BYTES */
	uint64_t burst_turn; /* the last turn with output */
};

SLIST_HEAD(link_bucket, link);
TAILQ_HEAD(link_queue, link);

/* Must not be moved after link_table_init(). */
struct link_table {
	struct link_bucket *buckets; /* bucket_count for each index in turn */
	uint32_t bucket_count;       /* per index; a power of two */
	uint32_t count;
	struct {
		struct link_queue links;
		uint32_t count;
	} lists[LINK_LIST_COUNT];
};

void link_table_init(struct link_table *t);
void link_table_fini(struct link_table *t); /* must be empty */
/* Index `link` and append it to its list. The caller has set conn, purpose, peer, addr, outbound
 * and list, and keeps ownership. */
void link_table_add(struct link_table *t, struct link *link);
void link_table_remove(struct link_table *t, struct link *link);
/* Move `link` to the end of `list`. */
void link_table_move(struct link_table *t, struct link *link, enum link_list list);
void link_table_set_peer(struct link_table *t, struct link *link, struct id peer);

/* The link that has been on `list` longest, or NULL. */
static inline struct link *link_table_first(const struct link_table *t, enum link_list list)
{
	return TAILQ_FIRST(&t->lists[list].links);
}

struct link *link_table_find_by_conn(const struct link_table *t, uint64_t conn);
/* The best link to `peer`: established before pending, outbound before inbound. NULL if none. */
struct link *link_table_find_by_peer(const struct link_table *t, struct id peer, uint8_t purpose);
/* An established link to `peer` with a boot number below `boot`, or NULL. */
struct link *link_table_find_stale(const struct link_table *t, struct id peer, uint8_t purpose,
				   uint64_t boot);
/* The best outbound link to `addr`, whichever node is there, or NULL. */
struct link *link_table_find_by_addr(const struct link_table *t, struct addr addr, uint8_t purpose);
