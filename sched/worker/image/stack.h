/* The unpacked layers of an image. Each is an entry of the cache, with what it changes in the layers
 * below. Its key covers all of those, so images share the layers that they begin with. */
#pragma once

#include "sched/worker/image/config.h"
#include "sched/worker/image/overlay.h"
#include "sched/worker/image/tool.h"

struct layer_stack {
	bool has_owners; /* the files keep their owners, which makes them other entries */
	uint32_t count;
	struct cache_key keys[OVERLAY_LAYERS_MAX]; /* the lowest first */
	int fds[OVERLAY_LAYERS_MAX];               /* as from cache_use() */
};

struct unpack_request {
	const struct cache *cache;
	const struct scratch *scratch; /* with the image in LAYOUT_DIRECTORY */
	const struct image_config *config;
	int image_fd; /* the image's own entry, which is not in the cache yet */
	struct pull_error *error;
};

/* These start with an empty stack, and leave it empty after a failure. */

/* Use the layers of the cached image `key`. Fails if one has been evicted. */
bool stack_use(struct layer_stack *stack, const struct cache *cache, struct cache_key key,
	       const struct image_config *config);
/* Use the image's layers, after unpacking those that are not cached. If they cannot be stacked, the
 * stack stays empty, and the image's own entry gets all files. It stops early above the quota, which the
 * caller must check. */
bool stack_unpack(struct layer_stack *stack, const struct unpack_request *request,
		  struct bytes manifest);

/* Move the new layers out of `scratch`, once cache_add() has synced them with their image. */
void stack_add_to_cache(const struct layer_stack *stack, const struct cache *cache,
			const struct scratch *scratch);
uint64_t stack_size(const struct layer_stack *stack);
void stack_release(struct layer_stack *stack);
