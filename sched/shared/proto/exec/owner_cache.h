/* The name of an owner's cache directory on a worker.
 *
 *     spool/NAME/work                 for jobs that the keeper starts; the outer directory is a guard
 *     LAUNCHER_DIR/work/UID/NAME      for the launcher's; an empty spool/NAME stands for it
 *
 * The worker chooses the name and removes spool/NAME (sched/worker/owner_caches.h). */
#pragma once

#include <stdint.h>

#include "sched/shared/proto/exec/spool_path.h"

#define OWNER_CACHE_VARIABLE "WITAN_CACHE"
#define OWNER_CACHE_INNER    "/work"

struct owner_cache_key {
	uint64_t owner;   /* a hash of the name */
	uint32_t variant; /* how its jobs run, since they can share files only under the same uid */
	uint32_t serial;  /* a new cache never has the name of one that awaits its removal */
};

struct owner_cache_name {
	char s[48]; /* "": no cache */
};

struct owner_cache_name owner_cache_name(struct owner_cache_key key);
/* "spool/NAME/work" */
struct spool_path owner_cache_path(const struct owner_cache_name *name);
/* Accepts only what owner_cache_name() returns. `out` may be NULL. */
bool owner_cache_parse(const char *name, struct owner_cache_key *out);
