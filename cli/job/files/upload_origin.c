/* One file for each job, in jobs/XX/ of the cache. XX is the start of the job's id, so that a
 * submission has to look for expired records in only a small part of them. */
#include "cli/job/files/upload_origin.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/limits.h"
#include "core/os/cache_directory.h"
#include "core/os/directory.h"
#include "core/os/fd.h"

/* Far longer than a failed job stays in the history. */
#define EXPIRY_S   (90 * 86400)
#define RECORD_MAX (PATH_MAX + FRAME_MAX)

void upload_origin_fini(struct upload_origin *origin)
{
	buffer_fini(&origin->paths);
}

static int open_records(struct id job)
{
	const struct id_text text = id_text(job);
	const char name[] = {text.s[0], text.s[1], '\0'};
	char path[PATH_MAX];

	if (!cache_directory_find("jobs", path))
		return -1;
	AUTO_FD jobs = directory_open(AT_FDCWD, path);

	(void)mkdirat(jobs, name, 0700);
	return directory_open(jobs, name);
}

static void remove_expired(int records)
{
	DIR *list = directory_list(records, ".");
	const time_t oldest = time(NULL) - EXPIRY_S;
	struct stat st;

	if (!list)
		return;
	for (const struct dirent *entry; (entry = readdir(list));)
		if (fstatat(records, entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    S_ISREG(st.st_mode) && st.st_mtime < oldest)
			unlinkat(records, entry->d_name, 0);
	closedir(list);
}

void upload_origin_save(const struct upload_origin *origin, struct id job)
{
	AUTO_FD records = open_records(job);
	char directory[PATH_MAX];

	if (records < 0 || !realpath(origin->directory, directory))
		return;
	remove_expired(records);
	AUTO_FD fd = openat(records, id_text(job).s,
			    O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	if (!fd_write_all(fd, bytes_of(directory, strlen(directory) + 1)) ||
	    !fd_write_all(fd, buffer_bytes(&origin->paths)))
		unlinkat(records, id_text(job).s, 0);
}

bool upload_origin_decode(struct bytes record, struct upload_origin *out)
{
	struct bytes paths;

	if (record.len == 0 || record.data[0] != '/' || record.data[record.len - 1] != '\0')
		return false;
	const struct bytes directory = bytes_split(record, '\0', &paths);

	buffer_clear(&out->paths);
	return paths.len > 0 &&
	       bytes_to_string(directory, out->directory, sizeof(out->directory)) &&
	       buffer_append(&out->paths, paths) == OK;
}

bool upload_origin_load(struct id job, struct upload_origin *out)
{
	AUTO_FD records = open_records(job);
	AUTO_BUFFER record = BUFFER_INIT(RECORD_MAX);

	return records >= 0 && file_read_at(records, id_text(job).s, &record) &&
	       upload_origin_decode(buffer_bytes(&record), out);
}
