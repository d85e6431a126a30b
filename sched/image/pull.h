/* Brings an image into the cache: skopeo copies it, and umoci unpacks it. */
#pragma once

#include "sched/image/source.h"

/* Returns what cache_use() does, after pulling the image unless it is cached or another process
 * does so first. The source needs a digest. On failure returns -1, and the cache has no trace of
 * the image. */
int pull_if_missing(struct source *source, const struct cache *cache, struct pull_error *error);
