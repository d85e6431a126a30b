/* Remembers where a job's upload came from, so that `witan job rerun` can read the same paths again.
 *
 * The record is in the user's cache, and not in the job: the paths mean something only on this
 * machine, and a cluster must not be able to choose which local files are sent to it. */
#pragma once

#include <limits.h>

#include "core/base/bytes.h"
#include "core/base/id.h"

struct upload_origin {
	char directory[PATH_MAX];
	struct buffer paths; /* NUL-terminated strings, relative to it */
};

void upload_origin_fini(struct upload_origin *origin);
#define AUTO_UPLOAD_ORIGIN __attribute__((cleanup(upload_origin_fini))) struct upload_origin

/* A failure is silent, because a rerun then asks for the paths. */
void upload_origin_save(const struct upload_origin *origin, struct id job);
/* Replaces the directory and the paths of `out`. Returns false if there is no record. */
bool upload_origin_load(struct id job, struct upload_origin *out);
/* The same for the content of a record: the absolute directory and the paths, each ending with NUL. */
bool upload_origin_decode(struct bytes record, struct upload_origin *out);
