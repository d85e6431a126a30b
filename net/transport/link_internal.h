/* Link manager state, private to link.c and link_events.c. */
#ifndef NET_TRANSPORT_LINK_INTERNAL_H
#define NET_TRANSPORT_LINK_INTERNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/machine/outbox.h"
#include "net/transport/certificate_cache.h"
#include "net/transport/link.h"
#include "net/transport/link_table.h"

struct links {
	struct links_config config;
	struct channel_self self;
	uint8_t ratchet_secret[32]; /* source of the next ephemeral key */
	uint64_t dial_count;        /* used to number outbound links */
	struct link_table table;
	struct certificate presented; /* ours, as of the last links_trust_changed() */
	uint8_t ca_key[32];           /* likewise; a conversion that starts again replaces it */
	struct certificate_cache verified;
	/* Removed during this step, but not yet freed: a caller may still hold a pointer. */
	struct link_queue removed_links;
	bool stepping;
	uint64_t now_us;
	uint64_t wall_us;
	struct buffer scratch; /* output on its way to the outbox */
	struct links_stats stats;
};

/* Allocate a link that is not yet in the table. Returns NULL at LINKS_MAX or when out of memory. */
struct link *link_new(struct links *l, uint64_t conn, uint64_t now_us);
void link_free(struct link *link);
/* Remove a link from the table. It stays valid until links_free_removed(). */
void link_remove(struct links *l, struct link *link);
void links_free_removed(struct links *l);
/* Emit the scratch buffer as output on `link`, and clear it. */
void link_flush_scratch(struct links *l, const struct link *link, struct outbox *outbox);
/* Restart the idle timeout of a gossip link. */
void link_touch(struct links *l, struct link *link, uint64_t now_us);
/* When the first link of `list` times out; UINT64_MAX for never. */
uint64_t link_list_deadline_us(const struct link_table *t, enum link_list list);

#endif
