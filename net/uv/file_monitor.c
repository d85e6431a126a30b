/* Measures the disk, looks for a dropped replica, and checks the configuration file when it has changed. */
#include "net/uv/file_monitor.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/disk_capacity.h"
#include "core/os/fd.h"
#include "sched/store/embedded/embedded.h"

#define INTERVAL_S 5u
#define HANG_S     20u

struct measurement {
	struct blocking_task task;
	struct file_monitor *monitor;
	char *data_dir, *config_path; /* copies, because a hung thread outlives the loop */
	struct host_disk disk;
	char dropped_dir[sizeof(((struct host_status *)0)->dropped_dir)];
	bool tries_write;
	uint64_t config_stamp;
};

static struct host_disk measure_disk(const char *path)
{
	struct disk_capacity disk;

	if (!disk_capacity_read_path(path, &disk))
		return (struct host_disk){.failure = "cannot be read"};
	return (struct host_disk){.total_bytes = disk.bytes.total,
				  .free_bytes = disk.bytes.free,
				  .total_inodes = disk.inodes.total,
				  .free_inodes = disk.inodes.free,
				  .has_byte_quota = disk.bytes.is_quota,
				  .has_inode_quota = disk.inodes.is_quota,
				  .failure = disk.is_read_only ? "is read-only" : NULL};
}

/* An ext4 that has aborted its journal can still call itself writable, and a file server may not
 * tell its quotas. */
static void try_write(const char *data_dir, struct host_disk *disk)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/.write-test.new", data_dir);
	AUTO_FD fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	const int errnum = fd < 0 || write(fd, "\n", 1) != 1 || fsync(fd) != 0 ? errno : 0;

	(void)unlink(path);
	if (errnum == EROFS || errnum == EIO)
		disk->failure = "refuses writes";
	if (errnum == EDQUOT && !host_disk_lacks_room(disk)) {
		disk->free_bytes = 0;
		disk->has_byte_quota = true;
	}
}

static void find_dropped_dir(struct measurement *measurement)
{
	DIR *directory = opendir(measurement->data_dir);
	char *last = measurement->dropped_dir;
	const struct dirent *entry;

	if (!directory)
		return;
	while ((entry = readdir(directory)) != NULL) {
		const size_t size = strlen(entry->d_name) + 1;

		if (fnmatch(DROPPED_DIR_PATTERN, entry->d_name, 0) == 0 &&
		    size <= sizeof(measurement->dropped_dir) && strcmp(entry->d_name, last) > 0)
			memcpy(last, entry->d_name, size);
	}
	closedir(directory);
}

static uint64_t stamp_of(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return UINT64_MAX;
	return (uint64_t)st.st_ctim.tv_sec * 1000000000 + (uint64_t)st.st_ctim.tv_nsec + st.st_ino +
	       (uint64_t)st.st_size;
}

static void measure(struct blocking_task *task)
{
	struct measurement *measurement = (struct measurement *)task;

	measurement->disk = measure_disk(measurement->data_dir);
	if (!measurement->disk.failure && measurement->tries_write)
		try_write(measurement->data_dir, &measurement->disk);
	find_dropped_dir(measurement);
	measurement->config_stamp = stamp_of(measurement->config_path);
}

void file_monitor_check_config(struct file_monitor *monitor)
{
	const struct loop_options *options = monitor->options;
	char *error = monitor->status->config_error;

	if (options->check_config && options->check_config(options->log_context, error))
		error[0] = '\0';
}

static void apply(struct file_monitor *monitor, const struct measurement *measurement)
{
	struct host_status *status = monitor->status;
	const bool has_changed =
		monitor->config_stamp != 0 && monitor->config_stamp != measurement->config_stamp;

	monitor->measurement = NULL;
	monitor->config_stamp = measurement->config_stamp;
	status->disk = measurement->disk;
	memcpy(status->dropped_dir, measurement->dropped_dir, sizeof(status->dropped_dir));
	if (has_changed || status->config_error[0] != '\0')
		file_monitor_check_config(monitor);
}

static void finish(struct blocking_task *task, bool cancelled)
{
	struct measurement *measurement = (struct measurement *)task;

	if (!cancelled)
		apply(measurement->monitor, measurement);
	free(measurement->data_dir);
	free(measurement->config_path);
	free(measurement);
}

void file_monitor_tick(struct file_monitor *monitor)
{
	/* The wait for a thread says nothing of the disk. */
	if (monitor->measurement && blocking_pool_retry(monitor->pool, monitor->measurement))
		return;
	if (monitor->measurement && monitor->ticks >= HANG_S)
		monitor->status->disk.failure = "does not respond";
	if (monitor->measurement || (monitor->ticks > 0 && monitor->ticks < INTERVAL_S)) {
		monitor->ticks++;
		return;
	}
	const struct host_disk *disk = &monitor->status->disk;
	struct measurement *measurement = must_malloc(sizeof(*measurement));

	*measurement = (struct measurement){
		.task = {.run = measure, .done = finish},
		.monitor = monitor,
		.tries_write = monitor->write_errors != monitor->measured_write_errors ||
			       disk->failure || (disk->has_byte_quota && disk->free_bytes == 0),
		.data_dir = must_strdup(monitor->options->root),
		.config_path = must_strdup(monitor->options->config->path)};
	monitor->status->data_dir = monitor->options->root;
	monitor->measurement = &measurement->task;
	monitor->ticks = 1;
	monitor->measured_write_errors = monitor->write_errors;
	blocking_pool_submit(monitor->pool, &measurement->task);
}
