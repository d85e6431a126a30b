/* What the table of streams is made of. Private to link.c (what the cores ask) and link_doors.c (what the doors say). */
#ifndef NET_TRANSPORT_LINK_INTERNAL_H
#define NET_TRANSPORT_LINK_INTERNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "core/machine/outbox.h"
#include "net/transport/link.h"
#include "net/transport/link_table.h"

struct links {
	struct links_config config;
	struct channel_self self;
	uint8_t ratchet_secret[32]; /* what the next ephemeral key comes of */
	uint64_t dial_count;        /* numbers used up */
	struct link_table table;
	struct link
		*removed_links; /* ended in this step: somebody up the stack may still hold one */
	bool stepping;
	uint64_t now_us;
	uint64_t wall_us;
	struct buffer scratch; /* what is to be written, for the moment */
	struct links_stats stats;
};

/* A stream that is in no table yet; NULL: no memory, or LINKS_MAX. */
struct link *link_new(struct links *l, uint64_t conn, uint64_t now_us);
void link_free(struct link *link);
/* Out of the table; freed by links_free_removed, when nobody up the stack holds it. */
void link_remove(struct links *l, struct link *link);
void links_free_removed(struct links *l);
/* Hands what the scratch holds to the door. */
void link_flush_scratch(struct links *l, const struct link *link, struct outbox *outbox);
/* It was used: it is not idle. */
void link_touch(struct links *l, struct link *link, uint64_t now_us);
/* When the first of a list is due; UINT64_MAX: never. */
uint64_t link_list_deadline_us(const struct link_table *t, enum link_list list);

#endif
