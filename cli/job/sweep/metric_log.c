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

static int fail_on(const struct results_directory *d, const char *verb)
{
	return fail(EXIT_ERROR, "cannot %s %s/" METRIC_LOG_FILE ": %s", verb, d->path,
		    strerror(errno));
}

static int fail_damaged(const struct results_directory *d)
{
	return fail(EXIT_ERROR,
		    "%s/" METRIC_LOG_FILE
		    " is missing or damaged; restore it, or give --results a new directory",
		    d->path);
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
		return fail_on(d, "write");
	}
	if (close(fd) != 0) /* NFS reports a full disk here */
		return fail_on(d, "write");
	d->has_unsynced_metrics = true;
	*out = (struct metrics_place){(uint64_t)end, list.len, results_values_hash(&list, 1)};
	return EXIT_OK;
}

int metric_log_read(const struct results_directory *d, int *fd, struct metrics_place place,
		    struct buffer *out)
{
	struct stat st;

	buffer_clear(out);
	if (place.size == 0)
		return EXIT_OK;
	if (*fd < 0)
		*fd = openat(d->fd, METRIC_LOG_FILE, O_RDONLY | OPEN_FLAGS);
	if (*fd < 0 || fstat(*fd, &st) != 0)
		return errno == ENOENT ? fail_damaged(d) : fail_on(d, "read");
	if (place.size > (uint64_t)st.st_size)
		return fail_damaged(d);
	if (!buffer_reserve(out, place.size))
		return fail(EXIT_ERROR, "out of memory");
	const ssize_t len =
		TEMP_FAILURE_RETRY(pread(*fd, out->data, place.size, (off_t)place.offset));

	if (len < 0)
		return fail_on(d, "read");
	out->len = (size_t)len;
	const struct bytes list = buffer_bytes(out);

	return id_equal(results_values_hash(&list, 1), place.hash) ? EXIT_OK : fail_damaged(d);
}

void metric_log_delete_if_unused(const struct results_directory *d, struct bytes entries)
{
	for (struct results_entry entry; results_index_next(&entries, &entry);)
		if (entry.metrics.size > 0)
			return;
	(void)unlinkat(d->fd, METRIC_LOG_FILE, 0);
}
