/* Where an image comes from: a registry with its login, or an archive file. */
#pragma once

#include <sys/stat.h>

#include "sched/shared/proto/exec/job_image.h"
#include "sched/worker/image/cache.h"
#include "sched/worker/image/tool.h"

struct source {
	struct image_reference reference;
	char digest[IMAGE_DIGEST_LEN + 1]; /* "" until it is resolved */
	bool allows_stale,
		is_stale;  /* the tag's previous digest, if the registry does not answer */
	bool has_fallback; /* the job can run without this pull */
	/* The rest is valid between source_open() and source_close(). */
	int fd; /* the archive or the authentication file, which the tools inherit */
	struct stat opened;
	char skopeo_name[IMAGE_REFERENCE_MAX + 64];
	char auth_option[64];
};

/* `text` must outlive the source. Does no I/O. */
bool source_init(struct source *source, const char *text, struct pull_error *error);
/* Resolves the digest if there is none. Fails if an archive does not have the given one. */
bool source_open(struct source *source, const struct cache *cache, struct pull_error *error);
/* Make skopeo read the archive from another file, whose path is short. */
void source_set_archive_path(struct source *source, const char *path);
/* Whether an archive is still as source_open() found it. */
bool source_is_unchanged(const struct source *source, struct pull_error *error);
void source_close(const struct source *source);
/* HOST[:PORT] */
struct bytes source_registry(const struct source *source);
/* The image's name in the cache. Requires the digest. */
struct cache_key source_key(const struct source *source);
/* After a refusal or an exhausted quota, make source_open() fail for the array's other elements on this
 * worker. Likewise for all jobs with a fallback, if the registry is unavailable. */
void source_record_failure(const struct source *source, const struct cache *cache,
			   const struct pull_error *error);
/* Close the secret with the login, and remove its variable: the image must not see it. */
void source_drop_login(void);
