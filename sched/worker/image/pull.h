/* Brings an image into the cache: skopeo copies it, and umoci unpacks it. */
#pragma once

#include "sched/worker/image/source.h"
#include "sched/worker/image/stack.h"

/* Whether the image's files keep their owners, which makes it another entry in the cache. */
enum image_owners {
	OWNERS_DROPPED,
	OWNERS_KEPT,
	OWNERS_KEPT_IF_ROOT /* if its own user is root */
};

struct pulled_image {
	int fd; /* as from cache_use() */
	struct cache_key key;
	struct image_config config;
	struct layer_stack stack;
};

/* Use a cached image without its stack. Release it after a failure too. */
bool pulled_image_open(struct pulled_image *image, const struct cache *cache, struct cache_key key);
void pulled_image_release(struct pulled_image *image);
/* Use the cached image, after pulling it if necessary. Requires the digest. */
bool pull_if_missing(struct source *source, const struct cache *cache, enum image_owners owners,
		     struct pulled_image *out, struct pull_error *error);
