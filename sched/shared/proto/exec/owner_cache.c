/* Formats and parses the names of owners' caches. */
#include "sched/shared/proto/exec/owner_cache.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct owner_cache_name owner_cache_name(struct owner_cache_key key)
{
	struct owner_cache_name name;

	snprintf(name.s, sizeof(name.s), "cache-%016" PRIx64 "-%08" PRIx32 "-%08" PRIx32, key.owner,
		 key.variant, key.serial);
	return name;
}

struct spool_path owner_cache_path(const struct owner_cache_name *name)
{
	struct spool_path path;

	snprintf(path.s, sizeof(path.s), "spool/%s" OWNER_CACHE_INNER, name->s);
	return path;
}

bool owner_cache_parse(const char *name, struct owner_cache_key *out)
{
	struct owner_cache_key key;

	if (sscanf(name, "cache-%16" SCNx64 "-%8" SCNx32 "-%8" SCNx32, &key.owner, &key.variant,
		   &key.serial) != 3)
		return false;
	if (strcmp(owner_cache_name(key).s, name) != 0)
		return false;
	if (out != NULL)
		*out = key;
	return true;
}
