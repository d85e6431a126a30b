/* Names each owner's cache directory (sched/shared/proto/exec/owner_cache.h), and evicts it.
 *
 * A cache is in use while an attempt that has it is starting or running. Only an unused one is evicted,
 * and the owner's next attempt gets another name, so it never sees a cache that is partly deleted.
 * An unused cache is awaited, and goes last, if its owner has an attempt that is about to start, or a job between two steps.
 * The names in the spool are the only record. After a restart, all count as just used. */
#pragma once

#include "core/machine/outbox.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/shared/proto/messages/keeper_status.h"
#include "sched/shared/proto/messages/worker_protocol.h"

struct worker;

struct owner_cache {
	struct owner_cache_key key;
	uint64_t used_us; /* or awaited; 0 until the first turn after loading */
	enum cache_need { CACHE_IS_IDLE, CACHE_IS_AWAITED, CACHE_IS_IN_USE } need;
};

enum cache_disk { CACHE_DISK_DATA, CACHE_DISK_LAUNCHER, CACHE_DISK_COUNT };

/* Starts as zero. */
struct owner_caches {
	struct owner_cache *items;
	uint32_t count, capacity;
	uint32_t last_serial;
	struct cache_disk_sample {
		uint64_t free_bytes, taken_us;
		uint64_t lost_bytes; /* in the ten seconds after that, at the rate before it */
		uint64_t next_eviction_us;
	} samples[CACHE_DISK_COUNT];
};

void owner_caches_fini(struct owner_caches *caches);
/* At startup, for each name in the spool. */
void owner_caches_load_name(struct owner_caches *caches, const char *name);
/* The cache for an attempt or session that is about to start, or "" if it gets none. */
struct owner_cache_name owner_caches_use(struct worker *w, const struct assignment *assignment,
					 bool is_isolated, struct outbox *outbox);
/* Evict what the free space of the data directory, or the keeper's latest status, calls for. Returns
 * whether a cache on the data directory's disk was evicted. */
bool owner_caches_trim(struct worker *w, const struct keeper_status *status, uint64_t free_bytes,
		       struct outbox *outbox);
/* If an input of this size does not fit on the data directory's disk, evict its caches up to that need. */
void owner_caches_make_room(struct worker *w, uint64_t bytes, enum cache_need up_to,
			    struct outbox *outbox);
