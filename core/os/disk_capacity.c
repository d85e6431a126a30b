/* None of this needs privileges. A quota that cannot be read counts as none. */
#include "core/os/disk_capacity.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/dqblk_xfs.h>
#include <linux/magic.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/quota.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/fd.h"

#ifndef SYS_quotactl_fd
#define SYS_quotactl_fd 443
#endif

#define QUOTA_BLOCK_BYTES 1024u
#define BTRFS_ROOT_INODE  256u /* of every subvolume */

static void apply_quota(struct disk_amount *amount, uint64_t limit, uint64_t used)
{
	const uint64_t free = limit - min_u64(used, limit);

	if (limit != 0 && (amount->total == 0 || free < amount->free))
		*amount = (struct disk_amount){.total = limit, .free = free, .is_quota = true};
}

/* --- Users and groups --- */

static bool query_quota(int fd, dev_t device, unsigned command, unsigned type, uint32_t id,
			void *out)
{
	char path[48];

	if (syscall(SYS_quotactl_fd, fd, QCMD(command, type), id, out) == 0)
		return true;
	if (errno != ENOSYS || major(device) == 0)
		return false;
	/* Before Linux 5.14, the call takes the device. */
	snprintf(path, sizeof(path), "/dev/block/%u:%u", major(device), minor(device));
	return syscall(SYS_quotactl, QCMD(command, type), path, id, out) == 0;
}

/* A soft limit refuses writes once its grace period has ended. */
static uint64_t enforced_limit(uint64_t hard, uint64_t soft, uint64_t grace_end_s)
{
	return soft != 0 && grace_end_s != 0 && (uint64_t)time(NULL) >= grace_end_s ? soft : hard;
}

static void apply_quota_of(int fd, dev_t device, unsigned type, uint32_t id,
			   struct disk_capacity *out)
{
	struct dqblk quota;

	if (!query_quota(fd, device, Q_GETQUOTA, type, id, &quota))
		return;
	const uint64_t blocks =
		enforced_limit(quota.dqb_bhardlimit, quota.dqb_bsoftlimit, quota.dqb_btime);
	const uint64_t inodes =
		enforced_limit(quota.dqb_ihardlimit, quota.dqb_isoftlimit, quota.dqb_itime);

	apply_quota(&out->bytes, blocks * QUOTA_BLOCK_BYTES, quota.dqb_curspace);
	apply_quota(&out->inodes, inodes, quota.dqb_curinodes);
}

/* A file system may keep limits that it does not enforce. */
static void apply_owner_quotas(int fd, struct disk_capacity *out)
{
	struct fs_quota_stat state;
	struct stat st;

	if (fstat(fd, &st) != 0)
		return;
	if (query_quota(fd, st.st_dev, Q_XGETQSTAT, USRQUOTA, 0, &state) &&
	    (state.qs_flags & FS_QUOTA_UDQ_ENFD))
		apply_quota_of(fd, st.st_dev, USRQUOTA, st.st_uid, out);
	if (query_quota(fd, st.st_dev, Q_XGETQSTAT, GRPQUOTA, 0, &state) &&
	    (state.qs_flags & FS_QUOTA_GDQ_ENFD))
		apply_quota_of(fd, st.st_dev, GRPQUOTA, st.st_gid, out);
}

/* --- btrfs --- */

/* Returns 0 if there is no such file. */
static uint64_t read_number(const char *directory, const char *name)
{
	char path[160], text[32];

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	(void)read_file_string(path, text, sizeof(text));
	return strtoull(text, NULL, 10);
}

static void apply_qgroup(const char *qgroup, uint64_t uncommitted, struct disk_capacity *out)
{
	const uint64_t max_referenced = read_number(qgroup, "max_referenced");
	const uint64_t max_exclusive = read_number(qgroup, "max_exclusive");

	if (max_referenced == 0 && max_exclusive == 0)
		return;
	const uint64_t reserved = read_number(qgroup, "rsv_data");
	const uint64_t written = min_u64(reserved, uncommitted);

	apply_quota(&out->bytes, max_referenced, read_number(qgroup, "referenced") + written);
	apply_quota(&out->bytes, max_exclusive, read_number(qgroup, "exclusive") + written);
	out->pending_bytes = max_u64(out->pending_bytes, reserved);
}

static void read_btrfs(int fd, struct disk_capacity *out)
{
	struct btrfs_ioctl_fs_info_args info = {0};
	struct btrfs_ioctl_ino_lookup_args subvolume = {.objectid = BTRFS_ROOT_INODE};
	char id[2 * BTRFS_FSID_SIZE + 1], directory[64], qgroup[112];

	out->may_lag = true;
	if (ioctl(fd, BTRFS_IOC_FS_INFO, &info) != 0)
		return;
	sodium_bin2hex(id, sizeof(id), info.fsid, sizeof(info.fsid));
	snprintf(directory, sizeof(directory), "/sys/fs/btrfs/%.8s-%.4s-%.4s-%.4s-%.12s", id,
		 id + 8, id + 12, id + 16, id + 20);
	/* Extents that have been written belong to their files at once, but statfs() counts them only
	 * at the next commit. */
	const uint64_t uncommitted = read_number(directory, "allocation/data/bytes_reserved");

	out->bytes.free -= min_u64(uncommitted, out->bytes.free);
	out->pending_bytes = read_number(directory, "allocation/data/bytes_may_use");
	if (ioctl(fd, BTRFS_IOC_INO_LOOKUP, &subvolume) != 0)
		return;
	snprintf(qgroup, sizeof(qgroup), "%s/qgroups/0_%llu", directory,
		 (unsigned long long)subvolume.treeid);
	apply_qgroup(qgroup, uncommitted, out);
}

bool disk_capacity_read(int fd, struct disk_capacity *out)
{
	const int errnum = errno;
	struct statfs fs;

	*out = (struct disk_capacity){0};
	if (fstatfs(fd, &fs) != 0)
		return false;
	out->bytes.total = (uint64_t)fs.f_blocks * (uint64_t)fs.f_frsize;
	out->bytes.free = (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize;
	out->inodes.total = fs.f_files;
	out->inodes.free = fs.f_ffree;
	out->is_read_only = fs.f_flags & ST_RDONLY;
	if ((uint32_t)fs.f_type == BTRFS_SUPER_MAGIC)
		read_btrfs(fd, out);
	else
		apply_owner_quotas(fd, out);
	errno = errnum;
	return true;
}

bool disk_capacity_read_path(const char *path, struct disk_capacity *out)
{
	/* btrfs answers only for a directory that is open for reading. */
	const int readable = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD fd = readable >= 0 ? readable : open(path, O_PATH | O_CLOEXEC);

	*out = (struct disk_capacity){0};
	return fd >= 0 && disk_capacity_read(fd, out);
}
