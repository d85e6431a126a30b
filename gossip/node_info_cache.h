/* Facts, kept once by content.
 *
 * A card is a member's facts whose signature was checked. Cards are counted: the two views of a node, or the thousand nodes
 * of a simulator, that know the same facts hold the same card, and check its signature once. What a member has in common
 * with many others is its breed, and is kept once for all of them. */
#ifndef GOSSIP_NODE_INFO_CACHE_H
#define GOSSIP_NODE_INFO_CACHE_H

#include <stdint.h>

#include "core/proto/node_info.h"

struct breed;

struct card {
	struct card *next; /* in its chain */
	struct breed *breed;
	uint64_t digest; /* facts_digest */
	uint64_t boot;
	uint64_t tags;
	struct id id;
	struct addr addr; /* port P */
	uint32_t refs;
	uint8_t key[32];
	uint8_t machine[16];
	uint8_t signature[64];
	uint8_t roles;
	char text[]; /* name, labels; each with its end */
};

struct cards;

struct cards *cards_open(void);
void cards_close(struct cards *c); /* takes NULL; every card must have been dropped */

/* A new hold on a card of exactly this digest; NULL when there is none. */
struct card *card_find(struct cards *c, struct id id, uint64_t digest);
/* A new hold on a card with these facts, made when there is none. The signature has been checked. */
struct card *card_keep(struct cards *c, const struct facts *facts);
void card_drop(struct cards *c, struct card *card); /* takes NULL */

void card_facts(const struct card *card, struct facts *out);

#endif
