/* Evicts entries from image caches (sched/worker/image/cache.h). Follows no symbolic link, so the launcher
 * can use it as root. */
#pragma once

#include <stdint.h>

#include "sched/worker/os/image_scratch.h"

#define IMAGE_KEY_LEN   64u    /* of the name of an owner's cache, and of an entry */
#define IMAGE_SIZE_FILE "size" /* in an entry */

/* The caches of all owners: ACCOUNT/`subdirectory`/OWNER in the directory `accounts_fd`. */
struct image_caches {
	int accounts_fd;
	const char *subdirectory;
	bool acts_as_accounts; /* with image_account_enter() */
	bool is_disk_low;      /* running jobs need the room, so no owner is spared */
	scratch_remover *remove;
	const void *context;
};

/* Returns false if the entry is missing or in use. */
bool image_entry_evict(int cache_fd, const char *key, scratch_remover *remove, const void *context);

/* While the caches together are larger than the disk's free space, evict the least recently used
 * entries. The owner of the latest entry keeps all, so only image_cache_max limits a lone owner. */
void image_caches_trim(const struct image_caches *caches);
