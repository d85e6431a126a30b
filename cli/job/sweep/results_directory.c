/* The files of a results directory. */
#include "cli/job/sweep/results_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/shell_word.h"
#include "core/os/directory.h"
#include "core/os/fd.h"

#define INDEX_FILE         ".witan-results"
#define TEMPORARY_FILE     ".witan-results.new"
#define REPLACED_DIRECTORY ".replaced"
#define IGNORE_FILE        ".witanignore"
#define IGNORE_TEXT        "# Delete this file to upload these results.\n*\n"
#define NUMBERED_NAME_SIZE (ELEMENT_NAME_MAX + 16u)

static int fail_on(const struct results_directory *d, const char *verb, const char *name)
{
	return fail(EXIT_ERROR, "cannot %s %s/%s: %s", verb, d->path, name, strerror(errno));
}

/* As in any download, what root creates belongs to the owner of the directory that it is in. */
static void give_to_owner(int fd, int parent)
{
	struct stat st;

	if (geteuid() == 0 && fstat(parent, &st) == 0 && st.st_uid != 0)
		(void)!fchown(fd, st.st_uid, st.st_gid);
}

/* This and the next return -1 with errno set. */
static int create_file(int parent, const char *name)
{
	const int fd = openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);

	if (fd >= 0)
		give_to_owner(fd, parent);
	return fd;
}

static int open_subdirectory(int parent, const char *name)
{
	const bool is_new = mkdirat(parent, name, 0777) == 0;

	if (!is_new && errno != EEXIST)
		return -1;
	const int fd = directory_open(parent, name);

	if (fd >= 0 && is_new)
		give_to_owner(fd, parent);
	return fd;
}

static bool exists(int parent, const char *name)
{
	struct stat st;

	return fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

static int replace_file(const struct results_directory *d, const char *name, struct bytes content)
{
	(void)unlinkat(d->fd, TEMPORARY_FILE, 0);
	AUTO_FD fd = create_file(d->fd, TEMPORARY_FILE);

	if (fd >= 0 && fd_write_all(fd, content) && fsync(fd) == 0 &&
	    renameat(d->fd, TEMPORARY_FILE, d->fd, name) == 0 && fsync(d->fd) == 0)
		return EXIT_OK;
	const int code = fail_on(d, "write", name);

	(void)unlinkat(d->fd, TEMPORARY_FILE, 0);
	return code;
}

static int write_index(const struct results_directory *d, struct bytes entries)
{
	AUTO_BUFFER index = BUFFER_INIT(RESULTS_INDEX_MAX);

	if (results_index_add_header(&index, &d->header) != OK ||
	    buffer_append(&index, entries) != OK)
		return fail(EXIT_ERROR, "the table of results is too large");
	return replace_file(d, INDEX_FILE, buffer_bytes(&index));
}

/* --- Opening --- */

/* Hidden files, such as those of a file manager, cannot collide with an element. */
static bool has_visible_files(int fd)
{
	DIR *list = directory_list(fd, ".");
	bool found = false;

	if (!list)
		return true;
	for (const struct dirent *entry; !found && (entry = readdir(list));)
		found = entry->d_name[0] != '.';
	closedir(list);
	return found;
}

static int read_index(struct results_directory *d)
{
	if (!file_read_at(d->fd, INDEX_FILE, &d->content))
		return fail_on(d, "read", INDEX_FILE);
	if (!results_index_read(buffer_bytes(&d->content), &d->header, &d->entries))
		return fail(EXIT_ERROR,
			    "%s/" INDEX_FILE " is damaged, or from a later version; give --results "
			    "a new directory",
			    d->path);
	return EXIT_OK;
}

/* Locks the directory. Leaves the content empty if the directory has no job yet. */
static int read_for_job(struct results_directory *d, struct id job, const char *named_by)
{
	if (faccessat(d->fd, ".", W_OK, AT_EACCESS) != 0)
		return fail_on(d, "write to", "");
	/* Not every network file system can lock. */
	if (flock(d->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return fail(EXIT_ERROR,
			    "another witan command is writing to %s; try again after it", d->path);
	if (!has_visible_files(d->fd))
		return EXIT_OK;
	if (!exists(d->fd, INDEX_FILE))
		return fail(EXIT_USAGE, "%s is not empty; give --results a new directory", d->path);
	const int code = read_index(d);

	if (code != EXIT_OK)
		return code;
	if (!id_equal(d->header.job, job))
		return fail(EXIT_USAGE,
			    "%s holds the results of job %.8s; give --results a new directory, or "
			    "repair that job with `witan job rerun --results %s`",
			    d->path, id_text(d->header.job).s, shell_word(d->path).s);
	if (named_by && strcmp(named_by, d->header.named_by) != 0)
		return fail(
			EXIT_USAGE,
			"the directories in %s are named by %s; leave out --results-by, or give "
			"--results a new directory",
			d->path, d->header.named_by[0] ? d->header.named_by : "index");
	return EXIT_OK;
}

static void open_path(struct results_directory *d, const char *path)
{
	*d = (struct results_directory){.path = path,
					.fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
					.content = BUFFER_INIT(RESULTS_INDEX_MAX)};
}

static int fail_to_create(const char *path)
{
	return fail(EXIT_ERROR, "cannot use `%s` for the results: %s", path, strerror(errno));
}

/* Whether the nearest parent that exists is writable. */
static bool can_create(const char *path)
{
	char parent[PATH_MAX];

	snprintf(parent, sizeof(parent), "%s%s", path[0] == '/' ? "" : "./", path);
	for (char *slash; path[0] && (slash = strrchr(parent, '/'));) {
		*slash = '\0';
		if (faccessat(AT_FDCWD, parent[0] ? parent : "/", W_OK, AT_EACCESS) == 0)
			return true;
		if (errno != ENOENT)
			break;
	}
	return false;
}

int results_directory_check(const char *path, struct id job, const char *named_by)
{
	struct results_directory d;
	int code = EXIT_OK;

	open_path(&d, path);
	if (d.fd >= 0)
		code = read_for_job(&d, job, named_by);
	else if (errno != ENOENT || !can_create(path))
		code = fail_to_create(path);
	results_directory_close(&d);
	return code;
}

int results_directory_find_job(const char *path, struct id *out)
{
	struct results_directory d;

	open_path(&d, path);
	const int code =
		exists(d.fd, INDEX_FILE)
			? read_index(&d)
			: fail(EXIT_USAGE, "%s holds no job's results; give the job's ID", path);

	*out = d.header.job;
	results_directory_close(&d);
	return code;
}

static int claim(struct results_directory *d, struct id job, const char *named_by)
{
	int code = EXIT_OK;

	d->header.job = job;
	snprintf(d->header.named_by, sizeof(d->header.named_by), "%s", named_by ? named_by : "");
	if (!exists(d->fd, IGNORE_FILE))
		code = replace_file(d, IGNORE_FILE, BYTES(IGNORE_TEXT));
	return code == EXIT_OK ? write_index(d, d->entries) : code;
}

int results_directory_open(struct results_directory *d, const char *path, struct id job,
			   const char *named_by)
{
	open_path(d, path);
	if (d->fd < 0 && errno == ENOENT && directory_create(path, 0777) == OK) {
		open_path(d, path);
		AUTO_FD parent = d->fd >= 0 ? directory_open(d->fd, "..") : -1;

		if (parent >= 0)
			give_to_owner(d->fd, parent);
	}
	if (d->fd < 0)
		return fail_to_create(path);
	if (!pending_syncs_enter(&d->unsynced, d->fd))
		return fail_on(d, "open", "");
	/* Even if the directory exists, because a command that was killed may have created it. */
	pending_syncs_add_with_ancestors(&d->unsynced, d->fd);
	const int code = read_for_job(d, job, named_by);

	return code == EXIT_OK && d->content.len == 0 ? claim(d, job, named_by) : code;
}

void results_directory_close(struct results_directory *d)
{
	pending_syncs_fini(&d->unsynced);
	fd_close(d->fd);
	buffer_fini(&d->content);
}

/* --- Elements --- */

bool results_directory_has(const struct results_directory *d, const char *name)
{
	return exists(d->fd, name);
}

static int move_to_replaced(struct results_directory *d, const char *name)
{
	AUTO_FD replaced = open_subdirectory(d->fd, REPLACED_DIRECTORY);
	char kept[NUMBERED_NAME_SIZE];
	uint32_t number = 0;

	if (replaced < 0)
		return fail_on(d, "create", REPLACED_DIRECTORY);
	pending_syncs_add(&d->unsynced, replaced, ".");
	do
		snprintf(kept, sizeof(kept), "%s.%u", name, ++number);
	while (exists(replaced, kept));
	return renameat(d->fd, name, replaced, kept) == 0 ? EXIT_OK : fail_on(d, "move", name);
}

int results_directory_add(struct results_directory *d, const char *name)
{
	if (!pending_syncs_enter(&d->unsynced, d->fd))
		return fail_on(d, "open", "");
	pending_syncs_add(&d->unsynced, d->fd, ".");
	const int code = exists(d->fd, name) ? move_to_replaced(d, name) : EXIT_OK;

	if (code != EXIT_OK)
		return code;
	AUTO_FD fd = open_subdirectory(d->fd, name);

	return fd >= 0 ? EXIT_OK : fail_on(d, "create", name);
}

static void name_output(const char *stream, uint32_t number, char out[NUMBERED_NAME_SIZE])
{
	snprintf(out, NUMBERED_NAME_SIZE, number > 1 ? "%s~%u" : "%s", stream, number - 1);
}

int results_directory_open_output(const struct results_directory *d, const char *name,
				  const char *stream, uint32_t number)
{
	AUTO_FD directory = directory_open(d->fd, name);
	char file[NUMBERED_NAME_SIZE];

	name_output(stream, number, file);
	return directory < 0
		       ? -1
		       : openat(directory, file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

int results_directory_create_output(const struct results_directory *d, const char *name,
				    const char *stream, uint32_t *number, FILE **out)
{
	AUTO_FD directory = directory_open(d->fd, name);
	char file[NUMBERED_NAME_SIZE];

	if (directory < 0)
		return fail_on(d, "open", name);
	*number = 0;
	do
		name_output(stream, ++*number, file);
	while (exists(directory, file));
	const int fd = create_file(directory, file);

	*out = fd >= 0 ? fdopen(fd, "w") : NULL;
	if (*out)
		return EXIT_OK;
	fd_close(fd);
	return fail_on(d, "write to", name);
}

void results_directory_finish(struct results_directory *d, const char *name)
{
	pending_syncs_add_tree(&d->unsynced, d->fd, name);
}

int results_directory_save(struct results_directory *d, struct bytes entries)
{
	AUTO_BUFFER table = BUFFER_INIT(RESULTS_INDEX_MAX);
	struct results_entry entry;

	if (!pending_syncs_flush(&d->unsynced))
		return fail_on(d, "sync", "");
	const int code = write_index(d, entries);

	if (code != EXIT_OK)
		return code;
	enum err err = buffer_append(&table, d->header.line);

	while (err == OK && results_index_next(&entries, &entry))
		err = buffer_append(&table, entry.line);
	if (err != OK)
		return fail(EXIT_ERROR, "out of memory");
	return replace_file(d, RESULTS_TABLE, buffer_bytes(&table));
}
