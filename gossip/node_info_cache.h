/* Facts, kept once by content.
 *
 * A card is a member's facts whose signature was checked. Cards are counted: the two views of a node, or the thousand nodes
 * of a simulator, that know the same facts hold the same card, and check its signature once. What a member has in common
 * with many others is its breed, and is kept once for all of them. */
#ifndef GOSSIP_NODE_INFO_CACHE_H
#define GOSSIP_NODE_INFO_CACHE_H

#include <stdint.h>
#include <sys/queue.h>

#include "core/proto/node_info.h"

struct shared_attributes;

struct cached_node_info {
	SLIST_ENTRY(cached_node_info) bucket_link; /* in its chain */
	struct shared_attributes *shared;
	uint64_t digest; /* node_info_digest */
	uint64_t boot;
	uint64_t revision;
	struct id id;
	struct addr addr; /* port P */
	uint32_t refs;
	uint8_t public_key[32];
	uint8_t machine_hash[16];
	uint8_t signature[64];
	uint8_t roles;
	char text[]; /* name, labels; each with its end */
};

struct node_info_cache;

struct node_info_cache *node_info_cache_open(void);
void node_info_cache_close(
	struct node_info_cache *cache); /* takes NULL; every card must have been dropped */

/* A new hold on a card of exactly this digest; NULL when there is none. */
struct cached_node_info *node_info_cache_acquire(struct node_info_cache *cache, struct id id,
						 uint64_t digest);
/* A new hold on a card with these facts, made when there is none. The signature has been checked. */
struct cached_node_info *node_info_cache_intern(struct node_info_cache *cache,
						const struct node_info *info);
void node_info_cache_release(struct node_info_cache *cache,
			     struct cached_node_info *entry); /* takes NULL */

void node_info_cache_expand(const struct cached_node_info *entry, struct node_info *out);

#endif
