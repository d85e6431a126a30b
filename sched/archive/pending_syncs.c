/* Whatever cannot be synced by itself is covered by syncing its file system. */
#include "sched/archive/pending_syncs.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/report/report.h"

static bool failed(void)
{
	return report("cannot sync the files: %s", strerror(errno));
}

bool pending_syncs_enter(struct pending_syncs *p)
{
	struct stat st;

	if (stat(".", &st) != 0)
		return failed();
	if (st.st_dev == p->device)
		return true;
	if (!pending_syncs_flush(p))
		return false;
	p->directory_fd = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	p->device = st.st_dev;
	return true;
}

static bool add_file(struct pending_syncs *p, const char *path)
{
	struct stat st;

	if (lstat(path, &st) != 0)
		return false;
	for (size_t i = 0; i < p->count; i++)
		if (S_ISDIR(st.st_mode) && st.st_dev == p->device && p->files[i].inode == st.st_ino)
			return true;
	if (p->count == PENDING_SYNCS_MAX)
		return false;
	const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return false;
	p->files[p->count++] = (struct pending_file){fd, S_ISDIR(st.st_mode) ? st.st_ino : 0};
	return true;
}

void pending_syncs_add(struct pending_syncs *p, const char *path)
{
	if (!p->needs_file_system && !add_file(p, path))
		p->needs_file_system = true;
}

static bool sync_all(struct pending_syncs *p)
{
	for (size_t i = 0; !p->needs_file_system && i < p->count; i++) {
		if (fsync(p->files[i].fd) == 0)
			continue;
		if (errno != EINVAL) /* some file systems sync no directories */
			return failed();
		p->needs_file_system = true;
	}
	if (!p->needs_file_system)
		return true;
	if (p->directory_fd >= 0)
		return syncfs(p->directory_fd) == 0 || failed();
	sync();
	return true;
}

bool pending_syncs_flush(struct pending_syncs *p)
{
	if (p->device == 0)
		return true;
	const bool ok = sync_all(p);

	pending_syncs_fini(p);
	return ok;
}

void pending_syncs_fini(struct pending_syncs *p)
{
	for (size_t i = 0; i < p->count; i++)
		close(p->files[i].fd);
	if (p->device != 0)
		fd_close(p->directory_fd);
	*p = (struct pending_syncs){0};
}
