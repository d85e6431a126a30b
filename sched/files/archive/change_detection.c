/* Checks a file's times, its file system and its writers. */
#include "sched/files/archive/change_detection.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <sys/vfs.h>
#include <time.h>

/* Timestamps advance in ticks of the kernel's clock, or in up to 2 s on some file systems. */
#define TICK_NS       20000000
#define COARSE_TICK_S 2

void change_detection_init(struct change_detection *d)
{
	*d = (struct change_detection){0};
	clock_gettime(CLOCK_REALTIME, &d->scan_started);
	/* A process that opens a file for writing during our lease causes this signal. */
	signal(SIGIO, SIG_IGN);
}

/* As in git: a file that changes again within the same tick keeps its timestamps, so only those that
 * predate the scan prove anything. */
static bool predates_scan(const struct change_detection *d, struct timespec time)
{
	const struct timespec scan = d->scan_started;

	if (time.tv_sec < scan.tv_sec - COARSE_TICK_S)
		return true;
	if (time.tv_nsec == 0 || time.tv_sec > scan.tv_sec)
		return false;
	return (scan.tv_sec - time.tv_sec) * 1000000000LL + scan.tv_nsec - time.tv_nsec > TICK_NS;
}

/* tmpfs maps a page as writable when it is first read. On overlayfs, a lease misses the mappings of
 * the file underneath. NFS and FUSE cache times, and have writers that this kernel does not see. */
bool file_system_tracks_stores(int fd)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) != 0)
		return false;
	const unsigned type = (unsigned)fs.f_type;

	return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC;
}

/* The kernel grants a read lease only if the file is neither open nor mapped for writing, and only to
 * its owner or root. It is released at once, because it makes writers wait. */
static bool has_no_writer(int fd)
{
	if (fcntl(fd, F_SETLEASE, F_RDLCK) != 0)
		return false;
	(void)fcntl(fd, F_SETLEASE, F_UNLCK);
	return true;
}

bool change_detection_covers(struct change_detection *d, int fd, const struct file_version *listed)
{
	const struct timespec modified = {(time_t)listed->mtime_s, (long)listed->mtime_ns};
	const struct timespec changed = {(time_t)listed->ctime_s, (long)listed->ctime_ns};
	struct stat st;

	if (!predates_scan(d, modified) || !predates_scan(d, changed))
		return false;
	if (listed->device != d->device && fstat(fd, &st) == 0) {
		d->device = st.st_dev;
		d->tracks_stores = file_system_tracks_stores(fd);
	}
	return listed->device == d->device && d->tracks_stores && has_no_writer(fd);
}
