/* Compares the working directory with a submitter's. */
#include "sched/worker/os/same_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/shared/proto/os_error.h"

bool same_directory_identify(int fd, struct here_inode *inode, uint64_t *device)
{
	struct statx st;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &st) != 0)
		return false;
	*inode = (struct here_inode){.number = st.stx_ino};
	if (st.stx_mask & STATX_BTIME)
		inode->created_ns =
			(uint64_t)st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec;
	*device = makedev(st.stx_dev_major, st.stx_dev_minor);
	return true;
}

bool same_directory_read_boot(uint8_t out[HERE_BOOT_SIZE])
{
	AUTO_FD fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);

	return fd >= 0 && read(fd, out, HERE_BOOT_SIZE) == HERE_BOOT_SIZE;
}

static bool is_same_kernel(const struct here_proof *proof)
{
	uint8_t boot[HERE_BOOT_SIZE];

	return same_directory_read_boot(boot) && memcmp(boot, proof->boot, sizeof(boot)) == 0;
}

/* An overlay shows the files of another directory, but keeps what is written to itself. */
static bool is_in_overlay(void)
{
	struct statfs fs;

	return statfs(".", &fs) == 0 && fs.f_type == OVERLAYFS_SUPER_MAGIC;
}

static void note_error(int *transient_errnum)
{
	if (os_error_is_transient(errno))
		*transient_errnum = errno;
}

/* Opening the file makes an NFS client check its cache with the server. */
static bool has_witness(const struct here_proof *proof, const struct here_witness *witness,
			uint64_t directory_device, int *transient_errnum)
{
	AUTO_FD fd = open(witness->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
	uint8_t nonce[HERE_NONCE_SIZE];
	struct here_inode inode;
	uint64_t device;

	if (fd < 0 || !same_directory_identify(fd, &inode, &device)) {
		note_error(transient_errnum);
		return false;
	}
	if (device != directory_device || !here_inodes_agree(inode, witness->inode))
		return false;
	const ssize_t len = pread(fd, nonce, sizeof(nonce), (off_t)witness->nonce_offset);

	if (len < 0)
		note_error(transient_errnum);
	return len == sizeof(nonce) && memcmp(nonce, proof->nonce, sizeof(nonce)) == 0;
}

static enum directory_match match_of_error(int errnum)
{
	if (errnum == ENOENT || errnum == ENOTDIR || errnum == ELOOP)
		return DIRECTORY_MISSING;
	return errnum == EACCES || errnum == EPERM ? DIRECTORY_FORBIDDEN : DIRECTORY_UNREADABLE;
}

enum directory_match same_directory_enter(const char *path, const struct here_proof *proof,
					  int *transient_errnum)
{
	struct here_inode inode;
	uint64_t device;

	if (chdir(path) != 0 || !same_directory_identify(AT_FDCWD, &inode, &device)) {
		note_error(transient_errnum);
		return match_of_error(errno);
	}
	if (!here_inodes_agree(inode, proof->directory))
		return DIRECTORY_OTHER;
	if (device == proof->device && is_same_kernel(proof))
		return DIRECTORY_SAME;
	if (is_in_overlay())
		return DIRECTORY_OTHER;
	if (has_witness(proof, &proof->inner, device, transient_errnum) ||
	    has_witness(proof, &proof->outer, device, transient_errnum))
		return DIRECTORY_SAME;
	return DIRECTORY_UNPROVEN;
}

const char *same_directory_explain(enum directory_match match, const struct here_proof *proof)
{
	if (match == DIRECTORY_MISSING)
		return "your directory is missing; share it, or use --upload";
	if (match == DIRECTORY_UNREADABLE)
		return "the file system of your directory fails; repair its mount";
	if (match == DIRECTORY_FORBIDDEN)
		return "you may not enter the directory";
	if (match == DIRECTORY_OTHER)
		return "that path is another directory than yours; share it, or use --upload";
	if (!here_proof_has_witness(proof))
		return "nothing proves that the directory is yours, because you cannot write to it";
	return "the directory is a copy of yours, or its .witan-here-* was deleted";
}
