/* Overlays without privileges, whose lower layers are entries of the cache. Failures are reported. */
#pragma once

#include "sched/worker/image/cache.h"

/* As in Docker. Their paths must fit into one page of mount options. */
#define OVERLAY_LAYERS_MAX 128u
#define OVERLAY_UPPER      "upper"

struct overlay {
	const struct cache *cache;
	const struct cache_key *layers; /* the lowest first */
	uint32_t count;
	const char *subdirectory; /* of each entry */
};

/* Move this process into a new mount namespace. Unless it `keeps_users` of id_range.h, it also gets a
 * user namespace, in which its account has these ids. */
bool overlay_unshare(bool keeps_users, uint32_t uid, uint32_t gid);
/* After that, cover the current directory with the overlay, and enter it. Changes go to OVERLAY_UPPER
 * in the covered directory. */
bool overlay_mount(const struct overlay *overlay);
/* The same for `directory`, but this process only gets a descriptor of the overlay, which programs
 * inherit, or -1. Closing it unmounts the overlay. */
int overlay_open(const struct overlay *overlay, int directory);
