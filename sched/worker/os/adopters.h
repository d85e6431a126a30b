/* The children of this process that adopt its jobs' orphans in its place: the inits of sandboxes.
 * One thread changes the set, and any may read it. */
#pragma once

#include <stdint.h>

#define ADOPTERS_MAX 1024u

/* False if the set is full. */
bool adopters_add(int32_t pid);
void adopters_remove(int32_t pid);
bool adopters_contain(int32_t pid);
/* Returns their number. */
uint32_t adopters_list(int32_t out[ADOPTERS_MAX]);
bool adopters_exist(void);
