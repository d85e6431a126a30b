/* The files that a backup lacks because the cluster has lost them.
 *
 * The backup that it replaces may have their last copies, and so stays as PATH.before-loss-CODE. PATH.lost
 * lists the losses of the backup at PATH, so that this happens once for each. */
#pragma once

#include <limits.h>

#include "sched/state/kv.h"

struct kept_backup {
	char path[PATH_MAX + sizeof(".before-loss-01234567")]; /* empty if there is none */
};

/* `lost` has what needs each file, by the text of its blob's id. Both functions set errno on failure. */

/* Call before the backup at `path` is replaced. */
MUST_USE bool lost_files_keep_earlier(const struct kv *lost, const char *path,
				      struct kept_backup *out);
/* Call afterwards. Removes the list if nothing is lost. */
MUST_USE bool lost_files_write_list(const struct kv *lost, const char *path);
