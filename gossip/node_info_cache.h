/* Reference-counted cache of verified node info, interned by content.
 *
 * A node's two views, or all nodes of a simulation, share one entry per member and verify its
 * signature once. Zone, version and configuration fingerprint are in turn shared between
 * entries. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/proto/node_info.h"

struct shared_attributes;

struct cached_node_info {
	SLIST_ENTRY(cached_node_info) bucket_link;
	struct shared_attributes *shared;
	uint64_t digest; /* node_info_digest() */
	uint64_t boot;
	uint64_t revision;
	struct id id;
	struct addr addr; /* with the base port */
	uint32_t refs;
	uint16_t encoded_len;
	uint8_t public_key[32];
	uint8_t machine_hash[16];
	uint8_t signature[64];
	uint8_t roles;
	bool has_certificate : 1;
	bool certificate_verified : 1; /* set by gossip/authenticate.c */
	/* Name and labels, each NUL-terminated, then the certificate if there is one. */
	char text[];
};

struct node_info_cache;

struct node_info_cache *node_info_cache_open(void);
/* Accepts NULL. All entries must have been released. */
void node_info_cache_close(struct node_info_cache *cache);

/* Return a new reference to the matching entry, or NULL if there is none. */
struct cached_node_info *node_info_cache_acquire(struct node_info_cache *cache, struct id id,
						 uint64_t digest);
/* Return a new reference to the entry for `info`, creating it if needed. The caller must have
 * verified the signature. */
struct cached_node_info *node_info_cache_intern(struct node_info_cache *cache,
						const struct node_info *info);
/* Release a reference. Accepts a NULL entry. */
void node_info_cache_release(struct node_info_cache *cache, struct cached_node_info *entry);

/* Reconstruct the full node info from an entry. */
void node_info_cache_expand(const struct cached_node_info *entry, struct node_info *out);
