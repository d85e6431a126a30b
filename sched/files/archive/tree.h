/* An incremental upload on the worker: its verified manifest, and its packs. Errors are printed. */
#pragma once

#include "sched/files/archive/pack_reader.h"

struct tree {
	struct pack_set packs;
	struct bytes manifest; /* all its entries are valid */
	uint32_t entry_count;
	uint64_t size; /* about the disk space that its files take */
};

/* `packs` has the root's parts and trailer. The caller frees the manifest, also after a failure. */
bool tree_load_manifest(struct tree *tree);

/* The first call receives the tree, and later ones return the same. NULL after a failure.
 * Only the `expected` root is accepted, whichever the socket names. */
const struct tree *tree_receive(int fd, const struct blob_id *expected);
/* Wait for the last part, which allows the command of an early start to run. */
bool tree_await_parts(void);
/* Before the command starts: restore its limit on descriptors, and close the packs, after which
 * `packs.fds` is NULL. */
void tree_release_packs(void);
