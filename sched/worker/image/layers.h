/* A cached image keeps its compressed layers, as hard links that it shares with the owner's other
 * images. skopeo does not download a blob that its destination already has. A layer that cannot be
 * linked is only downloaded again. */
#pragma once

#include <jansson.h>

#include "sched/worker/image/cache.h"

/* The OCI image layout in a pull's scratch directory. */
#define LAYOUT_DIRECTORY "layout"
#define LAYOUT_TAG       "image"
#define LAYOUT           LAYOUT_DIRECTORY ":" LAYOUT_TAG
#define LAYOUT_MARKER    "{\"imageLayoutVersion\": \"1.0.0\"}" /* the file oci-layout */

/* Put all cached layers into a new layout. */
void layers_offer(const struct cache *cache, int scratch_fd);
/* Add the layout's blobs that `manifest` names to an image, up to `room` bytes. Returns their size. */
uint64_t layers_keep(int scratch_fd, struct bytes manifest, int image_fd, uint64_t room);
/* Returns whether the layout had a damaged layer of `manifest`, and then removes the cache's copies. */
bool layers_discard_damaged(const struct cache *cache, int scratch_fd, struct bytes manifest);
/* Make the directory `fd`, which is beside the layout, the layout of an image with only one of its
 * layers. Sets errno on failure. */
bool layers_select(int fd, json_t *descriptor, const char *uncompressed_digest);
