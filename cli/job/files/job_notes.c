/* The files are in jobs/XX/ of the cache. XX is the start of the job's id, so that a submission has to
 * look for expired ones in only a small part of them. */
#include "cli/job/files/job_notes.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/os/cache_directory.h"
#include "core/os/directory.h"
#include "core/os/fd.h"

/* Far longer than a failed job stays in the history. */
#define EXPIRY_S (90 * 86400)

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

void job_notes_save(struct id job, const char *suffix, struct bytes content)
{
	AUTO_FD records = open_records(job);
	char name[NAME_MAX];

	if (records < 0)
		return;
	remove_expired(records);
	snprintf(name, sizeof(name), "%s%s", id_text(job).s, suffix);
	AUTO_FD fd =
		openat(records, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd >= 0)
		(void)!fd_write_all(fd, content);
}

bool job_notes_load(struct id job, const char *suffix, struct buffer *out)
{
	AUTO_FD records = open_records(job);
	char name[NAME_MAX];

	snprintf(name, sizeof(name), "%s%s", id_text(job).s, suffix);
	return records >= 0 && file_read_at(records, name, out);
}
