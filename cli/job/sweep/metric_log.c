/* Appends lists to the log, and checks those that it reads by their hashes. */
#include "cli/job/sweep/metric_log.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/sweep/owned_files.h"
#include "core/os/fd.h"

#define OPEN_FLAGS (O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

static int fail_to_write(const struct results_directory *d)
{
	return fail(EXIT_ERROR, "cannot write %s/" METRIC_LOG_FILE ": %s", d->path,
		    strerror(errno));
}

static int open_to_write(const struct results_directory *d)
{
	const int fd = openat(d->fd, METRIC_LOG_FILE, O_WRONLY | OPEN_FLAGS);

	return fd < 0 && errno == ENOENT ? owned_create_file(d->fd, METRIC_LOG_FILE) : fd;
}

int metric_log_append(struct results_directory *d, struct bytes list, struct metrics_place *out)
{
	*out = (struct metrics_place){0};
	if (list.len == 0)
		return EXIT_OK;
	const int fd = open_to_write(d);
	const off_t end = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;

	if (end < 0 || !fd_write_all(fd, list)) {
		fd_close(fd);
		return fail_to_write(d);
	}
	if (close(fd) != 0) /* NFS reports a full disk here */
		return fail_to_write(d);
	d->has_unsynced_metrics = true;
	*out = (struct metrics_place){(uint64_t)end, list.len, results_values_hash(&list, 1)};
	return EXIT_OK;
}

bool metric_log_is_same_list(struct metrics_place place, struct bytes list)
{
	return id_equal(results_values_hash(&list, 1), place.hash);
}

bool metric_log_read(const struct results_directory *d, int *fd, struct metrics_place place,
		     struct buffer *out)
{
	struct stat st;

	buffer_clear(out);
	if (place.size == 0)
		return true;
	if (*fd < 0)
		*fd = openat(d->fd, METRIC_LOG_FILE, O_RDONLY | OPEN_FLAGS);
	if (*fd < 0 || fstat(*fd, &st) != 0 || place.size > (uint64_t)st.st_size ||
	    !buffer_reserve(out, place.size))
		return false;
	const ssize_t len =
		TEMP_FAILURE_RETRY(pread(*fd, out->data, place.size, (off_t)place.offset));

	if (len < 0)
		return false;
	out->len = (size_t)len;
	return metric_log_is_same_list(place, buffer_bytes(out));
}

void metric_log_delete_if_unused(const struct results_directory *d, struct bytes entries)
{
	for (struct results_entry entry; results_index_next(&entries, &entry);)
		if (entry.metrics.size > 0)
			return;
	(void)unlinkat(d->fd, METRIC_LOG_FILE, 0);
}
