/* Creation of zero-filled WAL segments. */
#include "net/os/wal_prealloc.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/os/safe_path.h"

/* The ".new" suffix makes startup delete a spare that a crash left unfinished. */
#define SPARE_NAME      ".spare"
#define SPARE_TEMP_NAME ".spare.new"
#define CHUNK_SIZE      (64u << 10)
/* Limits the dirty data that the WAL's own syncs may have to wait behind. */
#define CHUNKS_PER_SYNC 8u

static int claim_spare(int dir_fd, const char *leaf, uint32_t size)
{
	struct stat st;
	int fd = openat(dir_fd, SPARE_NAME, O_RDWR | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return -1;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size == (off_t)size &&
	    renameat2(dir_fd, SPARE_NAME, dir_fd, leaf, RENAME_NOREPLACE) == 0)
		return fd;
	close(fd);
	unlinkat(dir_fd, SPARE_NAME, 0);
	return -1;
}

/* On failure returns false and sets errno. */
static bool zero_fill(int fd, uint32_t size)
{
	static const uint8_t zeros[CHUNK_SIZE];
	uint32_t chunks = 0;

	/* Fail before writing anything if the space is not available. */
	if (fallocate(fd, 0, 0, size) < 0)
		return false;
	for (uint32_t offset = 0; offset < size;) {
		size_t len = size - offset < CHUNK_SIZE ? size - offset : CHUNK_SIZE;
		ssize_t n = pwrite(fd, zeros, len, offset);

		if (n <= 0)
			return false;
		offset += (uint32_t)n;
		if (++chunks % CHUNKS_PER_SYNC == 0 && fdatasync(fd) < 0)
			return false;
	}
	return fsync(fd) == 0;
}

/* Allocate without zero-filling, for when the WAL outruns its spares. Fails only if the disk or
 * its quota is full; a file system without fallocate() is fine. */
static bool reserve_space(int fd, uint32_t size)
{
	return fallocate(fd, 0, 0, size) == 0 || (errno != ENOSPC && errno != EDQUOT);
}

int wal_prealloc_create(int dir_fd, const char *leaf, uint32_t size)
{
	int fd = claim_spare(dir_fd, leaf, size);

	if (fd >= 0)
		return fd;
	fd = openat(dir_fd, leaf, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return -1;
	bool spare_in_progress = faccessat(dir_fd, SPARE_TEMP_NAME, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
	if ((!spare_in_progress && zero_fill(fd, size)) || reserve_space(fd, size))
		return fd;
	close(fd);
	unlinkat(dir_fd, leaf, 0);
	errno = ENOSPC;
	return -1;
}

void wal_prealloc_prepare_spare(int root_fd, const char *name, uint32_t size)
{
	const char *leaf;
	struct stat st;
	AUTO_FD dir_fd = safe_path_open_parent(root_fd, name, &leaf);

	must(size > 0);
	if (dir_fd < 0)
		return;
	if (fstatat(dir_fd, SPARE_NAME, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_size == (off_t)size)
		return;
	int fd = openat(dir_fd, SPARE_TEMP_NAME,
			O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd >= 0) {
		bool filled = zero_fill(fd, size);

		close(fd);
		if (!filled || renameat(dir_fd, SPARE_TEMP_NAME, dir_fd, SPARE_NAME) < 0)
			unlinkat(dir_fd, SPARE_TEMP_NAME, 0);
	}
}
