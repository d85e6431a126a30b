/* The user namespace from the launcher, in which the account is root and its subordinate ids are the
 * other users. See "Users" in README.md. */
#pragma once

#include "sched/worker/image/cache.h"

/* Enter the namespace on IMAGE_RANGE_FD, if there is one. The launcher may pass a text instead. */
void id_range_enter(void);
bool id_range_is_entered(void);
/* That text, which says why the account has no range; or "". */
const char *id_range_problem(void);
/* The number of uids in this process's namespace. */
uint32_t id_range_count(void);
/* The key of the image `key` with the owners that its files have in this range. */
struct cache_key id_range_cache_key(struct cache_key key);
/* False for a network file system, whose server knows nothing of the namespace. */
bool id_range_applies_to(struct bytes path);
