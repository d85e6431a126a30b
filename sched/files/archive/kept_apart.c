/* Reads and writes the record of the files that were kept apart. */
#include "sched/files/archive/kept_apart.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/shared/proto/results/result_merger.h"
#include "sched/worker/report/report.h"

#define TEMPORARY_RECORD KEPT_APART_RECORD ".new"

struct apart_name apart_name_of(const char *name)
{
	struct apart_name last = {0};

	for (const char *dot = name; (dot = strchr(dot, '.')); dot++) {
		const size_t start = (size_t)(dot - name), len = result_suffix_len(name, start);

		if (len > 0 && start + len > last.len)
			last = (struct apart_name){.len = start + len, .original_len = start};
	}
	return last;
}

bool kept_apart_read(int directory, struct buffer *out)
{
	AUTO_FD fd = openat(directory, KEPT_APART_RECORD,
			    O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 ? errno == ENOENT : fd_read_all(fd, out))
		return true;
	return report_errno("read ", KEPT_APART_RECORD);
}

bool kept_apart_write(int directory, struct bytes names)
{
	if (names.len == 0)
		return unlinkat(directory, KEPT_APART_RECORD, 0) == 0 ||
		       report_errno("delete ", KEPT_APART_RECORD);
	(void)unlinkat(directory, TEMPORARY_RECORD, 0);
	AUTO_FD fd =
		openat(directory, TEMPORARY_RECORD, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);

	if (fd >= 0 && fd_write_all(fd, names) &&
	    renameat(directory, TEMPORARY_RECORD, directory, KEPT_APART_RECORD) == 0)
		return true;
	return report_errno("write ", KEPT_APART_RECORD);
}
