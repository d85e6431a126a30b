/* Results name the uploaded version of each file that the job has changed, so that a download can tell
 * it from a local edit. Version 0.4.0 recognizes only the hash of the content, which a manifest with
 * heads lacks (file_digest.h). It is computed here, from the packs, and for those files alone. */
#pragma once

#include "sched/archive/uploaded.h"

/* Whether results with these patterns may need the packs. */
bool content_digests_need_packs(const struct tree *tree, struct bytes patterns);
/* Replace the digests of the changed files. That takes a temporary file in the current directory.
 * After a failure, or once `has_time` returns false, they stay as they are, and an older client keeps a
 * needless local copy. A small upload ignores `has_time`. */
void content_digests_compute(struct uploaded_files *files, const struct tree *tree,
			     bool (*has_time)(void));
