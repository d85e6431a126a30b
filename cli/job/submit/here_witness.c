/* A witness is .witan-here-UID/nonces. It only grows, because a job can be run again at any time. */
#include "cli/job/submit/here_witness.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/os/same_directory.h"

#define NONCES_FILE "nonces"

/* Sets errno if it returns false. */
static bool is_own(int fd)
{
	struct stat st;

	errno = EPERM;
	return fstat(fd, &st) == 0 && st.st_uid == geteuid();
}

/* A full disk may have left the file empty. */
static void hide_from_git(int folder_fd)
{
	AUTO_FD fd = openat(folder_fd, ".gitignore",
			    O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);

	if (fd >= 0 && is_own(fd) && lseek(fd, 0, SEEK_END) == 0)
		(void)!fd_write_all(fd, BYTES("*\n"));
}

/* NFS appends atomically only under a lock. The nonce must be on the server before a worker looks. */
static bool append_nonce(int fd, const struct here_proof *proof, struct here_witness *witness)
{
	(void)flock(fd, LOCK_EX);
	errno = ENOSPC; /* for a short write */
	if (write(fd, proof->nonce, sizeof(proof->nonce)) != sizeof(proof->nonce))
		return false;
	const off_t end = lseek(fd, 0, SEEK_CUR);

	witness->nonce_offset = (uint64_t)end - sizeof(proof->nonce);
	return end >= (off_t)sizeof(proof->nonce) && fdatasync(fd) == 0;
}

static bool is_on_device(const char *path, uint64_t device, struct stat *st)
{
	return stat(path, st) == 0 && st->st_dev == device;
}

/* `parent` ends with a slash, or is empty for the working directory. Sets errno on failure. */
static bool add_witness(const char *parent, const struct here_proof *proof,
			struct here_witness *witness)
{
	char path[HERE_PATH_SIZE - sizeof("/" NONCES_FILE)];
	uint64_t device;

	errno = ENAMETOOLONG;
	if (snprintf(path, sizeof(path), "%s" HERE_FOLDER_PREFIX "%u", parent, geteuid()) >=
	    (int)sizeof(path))
		return false;
	/* A group that shares the directory can copy and remove it. */
	if (mkdir(path, 0775) != 0 && errno != EEXIST)
		return false;
	AUTO_FD folder_fd = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (folder_fd < 0 || !is_own(folder_fd))
		return false;
	hide_from_git(folder_fd);
	AUTO_FD fd =
		openat(folder_fd, NONCES_FILE,
		       O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);

	if (fd < 0 || !is_own(fd) || !append_nonce(fd, proof, witness))
		return false;
	errno = EXDEV;
	if (!same_directory_identify(fd, &witness->inode, &device) || device != proof->device)
		return false;
	snprintf(witness->path, sizeof(witness->path), "%s/" NONCES_FILE, path);
	return true;
}

/* In the user's highest directory on this file system, which is the least likely to be cleaned.
 * For root, that would be a directory of the system. */
static bool add_witness_above(struct here_proof *proof)
{
	char path[HERE_PATH_SIZE] = "", highest[HERE_PATH_SIZE] = "";
	uint64_t child = proof->directory.number;
	struct stat st, root;

	if (geteuid() == 0 || stat("/", &root) != 0)
		return false;
	for (size_t len = 0; len + sizeof("../") <= sizeof(path); len += strlen("../")) {
		memcpy(path + len, "../", sizeof("../"));
		if (!is_on_device(path, proof->device, &st) || st.st_ino == child)
			break;
		const bool is_root = st.st_dev == root.st_dev && st.st_ino == root.st_ino;

		if (st.st_uid == geteuid() && !is_root && !(st.st_mode & S_IWOTH) &&
		    access(path, W_OK) == 0)
			memcpy(highest, path, sizeof(highest));
		child = st.st_ino;
	}
	return highest[0] && add_witness(highest, proof, &proof->outer);
}

static bool add_witness_at_home(struct here_proof *proof)
{
	const char *home = getenv("HOME");
	char path[HERE_PATH_SIZE];
	struct stat st;

	if (!home || home[0] != '/' || !is_on_device(home, proof->device, &st))
		return false;
	return snprintf(path, sizeof(path), "%s/", home) < (int)sizeof(path) &&
	       add_witness(path, proof, &proof->outer);
}

bool here_witness_prove(struct here_proof *proof, int *inner_error)
{
	if (!same_directory_identify(AT_FDCWD, &proof->directory, &proof->device) ||
	    !same_directory_read_boot(proof->boot))
		return false;
	randombytes_buf(proof->nonce, sizeof(proof->nonce));
	*inner_error = add_witness("", proof, &proof->inner) ? 0 : errno;
	if (!add_witness_above(proof))
		(void)add_witness_at_home(proof);
	return true;
}
