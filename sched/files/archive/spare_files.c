/* Files are kept by inode, because a pattern can reach one through a symbolic link. */
#include "sched/files/archive/spare_files.h"

#include <fcntl.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "sched/files/archive/create.h"
#include "sched/shared/proto/exec/job_tmpdir.h"

struct inode_set {
	ino_t *items;
	size_t count, capacity;
};

static int compare_inodes(const void *a, const void *b)
{
	const ino_t x = *(const ino_t *)a, y = *(const ino_t *)b;

	return (x > y) - (x < y);
}

static void add_inode(void *context, const struct stat *st)
{
	struct inode_set *set = context;

	GROW(set->items, set->capacity, set->count + 1, 64);
	set->items[set->count++] = st->st_ino;
}

static bool has_inode(const void *context, const struct stat *st)
{
	const struct inode_set *set = context;

	return set->count > 0 &&
	       bsearch(&st->st_ino, set->items, set->count, sizeof(*set->items), compare_inodes);
}

static void prune_tmpdir(const struct inode_set *kept)
{
	const char *path = getenv(TMPDIR_VARIABLE);

	if (!path || strcmp(path, "/tmp") == 0) /* a container's, which is not the machine's */
		return;
	AUTO_FD fd = directory_open(AT_FDCWD, path);

	if (fd >= 0)
		tree_prune(fd, has_inode, kept);
}

void spare_files_delete(bool is_private, struct bytes download, struct bytes checkpoint)
{
	struct inode_set kept = {0};

	list_results(download, add_inode, &kept);
	list_results(checkpoint, add_inode, &kept);
	if (kept.count > 0)
		qsort(kept.items, kept.count, sizeof(*kept.items), compare_inodes);
	prune_tmpdir(&kept);
	if (is_private)
		tree_prune(AT_FDCWD, has_inode, &kept);
	free(kept.items);
}
