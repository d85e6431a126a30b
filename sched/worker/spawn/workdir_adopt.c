/* A recursive chown that cannot leave its tree. */
#include "sched/worker/spawn/workdir_adopt.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/linux_compat.h"

/* Each level takes 1 KiB of a spawn thread's stack. Deeper files keep their owner. */
#define ADOPT_DEPTH_MAX 64u

struct adoption {
	struct stat top;
	uid_t uid;
	gid_t gid;
};

static void adopt_entries(const struct adoption *a, int parent_fd, unsigned depth);

/* A file with several links keeps its owner, because it may also be one of the node's. */
static void adopt_entry(const struct adoption *a, int dir_fd, const char *name, unsigned depth)
{
	AUTO_FD fd = openat(dir_fd, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0 && st.st_dev == a->top.st_dev && st.st_uid == a->top.st_uid &&
	    (S_ISDIR(st.st_mode) || st.st_nlink == 1)) {
		if (S_ISDIR(st.st_mode) && depth < ADOPT_DEPTH_MAX)
			adopt_entries(a, fd, depth + 1);
		(void)!fchownat(fd, "", a->uid, a->gid, AT_EMPTY_PATH);
	}
}

static void adopt_entries(const struct adoption *a, int parent_fd, unsigned depth)
{
	AUTO_FD fd = openat(parent_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	alignas(struct dirent64) char entries[512];
	ssize_t len;

	if (fd < 0)
		return;
	while ((len = linux_getdents64(fd, entries, sizeof(entries))) > 0)
		for (ssize_t offset = 0; offset < len;) {
			const struct dirent64 *entry = (const void *)(entries + offset);

			offset += entry->d_reclen;
			if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
				adopt_entry(a, fd, entry->d_name, depth);
		}
}

bool workdir_adopt(uid_t uid, gid_t gid)
{
	struct adoption a = {.uid = uid, .gid = gid};

	if (stat(".", &a.top) != 0 || chmod(".", 0700) != 0)
		return false;
	if (a.top.st_uid == uid)
		return true;
	adopt_entries(&a, AT_FDCWD, 0);
	return chown(".", uid, gid) == 0; /* last, so the owner's jobs stay out until then */
}
