/* How `job exec` finds the namespaces of an attempt: by symbolic links in its scratch directory. */
#pragma once

#include "sched/worker/image/cache.h"

struct join_target {
	int pid_fd;
	char directory[PATH_MAX];
	struct cache_key key; /* of the image or upload */
};

/* scratch_open() for this attempt. */
bool joins_open_scratch(const struct cache *cache, struct scratch *out);
/* Offer the namespaces of this process. Reports a failure. */
bool joins_accept(const struct scratch *scratch, const char *directory, struct cache_key key);
void joins_refuse(const struct scratch *scratch);
/* Wait for the attempt's offer. The session's helper ends this process when the job ends or the client
 * leaves. */
void joins_await(const struct cache *cache, const char *subject, struct join_target *out);
