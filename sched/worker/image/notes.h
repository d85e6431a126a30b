/* Short texts in an owner's cache that spare a lookup. Any of them may be lost. */
#pragma once

#include <time.h>

#include "sched/worker/image/cache.h"

struct note {
	char text[1024]; /* "": there is none */
	time_t written;
};

struct note note_read(const struct cache *cache, struct cache_key key);
/* Also removes the notes that nobody has written for a long time. */
void note_write(const struct cache *cache, struct cache_key key, const char *text);
void note_remove(const struct cache *cache, struct cache_key key);
