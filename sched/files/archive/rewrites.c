/* A file's inotify watch ends with the first write. Adding a watch again returns the same number only
 * while it lasts and the name has the same inode, so no events need to be read. */
#include "sched/files/archive/rewrites.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/files/archive/change_detection.h"
#include "sched/files/archive/chunk_store.h"
#include "sched/files/archive/digest.h"
#include "sched/worker/report/report.h"

/* Unless the files are replaceable. All processes of the user share the kernel's limit. */
#define WATCHES_MAX 1024u
/* The command waits while old files are read, and the size of a shared directory has no bound. Leaving a
 * file out can hide a write, but never makes an old file pass. */
#define READ_BUDGET_BYTES   (64u << 20)
#define FILE_COST_MIN_BYTES 4096u

struct file_state {
	struct file_version link;   /* zero unless the name is a symbolic link */
	struct file_version target; /* zero if that leads nowhere */
	bool is_directory, is_regular;
};

struct old_file {
	char *replaceable_name; /* NULL unless an earlier result would replace it */
	int watch;              /* -1 if it has none */
	struct id handle;       /* only without a watch; see read_handle() */
	struct id content;      /* id_none if it was not read; see record_content() */
	struct file_state state;
};

struct rewrites {
	int inotify_fd;
	bool is_remote;
	uint64_t read_budget;  /* what is left of READ_BUDGET_BYTES */
	struct id_map by_name; /* digest_name() to an index in `files` */
	struct old_file *files;
	uint32_t count, capacity;
};

struct rewrites *rewrites_create(bool is_remote)
{
	struct rewrites *r = must_calloc(1, sizeof(*r));

	r->inotify_fd = -1;
	r->is_remote = is_remote;
	r->read_budget = READ_BUDGET_BYTES;
	id_map_init(&r->by_name, FILE_NAMES_MAX);
	return r;
}

static struct file_state read_state(const struct rewrites *r, const char *name)
{
	struct file_state state = {0};
	struct stat st;

	if (r->is_remote) /* NFS caches a file's status */
		(void)statx(AT_FDCWD, name, AT_STATX_FORCE_SYNC, STATX_BASIC_STATS,
			    &(struct statx){0});
	if (lstat(name, &st) != 0)
		return state;
	if (S_ISLNK(st.st_mode)) {
		state.link = file_version_of(&st);
		if (stat(name, &st) != 0)
			return state;
	}
	state.target = file_version_of(&st);
	state.is_directory = S_ISDIR(st.st_mode);
	state.is_regular = S_ISREG(st.st_mode);
	return state;
}

static int add_watch(const struct rewrites *r, const char *name, bool is_directory)
{
	return inotify_add_watch(r->inotify_fd, name,
				 (is_directory ? IN_DELETE_SELF : IN_MODIFY) | IN_ONESHOT);
}

/* Tells a new file from a deleted one whose inode number it has got. id_none if that is not supported. */
static struct id read_handle(const char *name)
{
	union {
		struct file_handle head;
		char bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
	} handle = {.head.handle_bytes = MAX_HANDLE_SZ};
	int mount_id;

	if (name_to_handle_at(AT_FDCWD, name, &handle.head, &mount_id, AT_SYMLINK_FOLLOW) != 0)
		return id_none;
	return digest_name(handle.bytes, sizeof(handle.head) + handle.head.handle_bytes);
}

static int open_content(const char *name)
{
	return open(name, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

/* There an ordinary store through a mapping changes no time, and memory bounds what there is to read. */
static bool is_on_tmpfs(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) == 0 && fs.f_type == TMPFS_MAGIC;
}

static bool take_from_budget(struct rewrites *r, uint64_t size)
{
	const uint64_t cost = max_u64(size, FILE_COST_MIN_BYTES);

	if (cost > r->read_budget)
		return false;
	r->read_budget -= cost;
	return true;
}

static void record_content(struct rewrites *r, struct old_file *file, const char *name)
{
	if (!file->state.is_regular)
		return;
	AUTO_FD path_fd = open(name, O_PATH | O_CLOEXEC);

	if (path_fd < 0 || (file->watch >= 0 && file_system_tracks_stores(path_fd)))
		return;
	if (!is_on_tmpfs(path_fd) && !take_from_budget(r, file->state.target.size))
		return;
	AUTO_FD fd = open_content(name);

	if (fd >= 0)
		file->content = digest_data_blocks(fd);
}

/* A directory's name may end with a slash. */
static struct id key_of(const char *name)
{
	size_t len = strlen(name);

	while (len > 0 && name[len - 1] == '/')
		len--;
	return digest_name(name, len);
}

static void add_file(struct rewrites *r, const char *name, bool is_replaceable)
{
	if (id_map_add(&r->by_name, key_of(name), r->count) != OK)
		return;
	struct old_file file = {.watch = -1, .state = read_state(r, name)};

	if (r->count == 0)
		r->inotify_fd = inotify_init1(IN_CLOEXEC);
	if (is_replaceable || r->count < WATCHES_MAX)
		file.watch = add_watch(r, name, file.state.is_directory);
	if (file.watch < 0)
		file.handle = read_handle(name);
	record_content(r, &file, name);
	if (is_replaceable)
		file.replaceable_name = must_strdup(name);
	GROW(r->files, r->capacity, r->count + 1, 16);
	r->files[r->count++] = file;
}

void rewrites_add(void *rewrites, const char *name)
{
	add_file(rewrites, name, false);
}

void rewrites_add_replaceable(struct rewrites *r, const char *name)
{
	add_file(r, name, true);
}

static bool have_same_size_and_mtime(const struct file_version *a, const struct file_version *b)
{
	return a->size == b->size && a->mtime_s == b->mtime_s && a->mtime_ns == b->mtime_ns;
}

static bool are_known_to_differ(struct id a, struct id b)
{
	return !id_is_none(a) && !id_is_none(b) && !id_equal(a, b);
}

static bool has_new_size_or_mtime(const struct file_state *before, const struct file_state *now)
{
	if (!have_same_size_and_mtime(&now->link, &before->link))
		return true;
	return !now->is_directory && !have_same_size_and_mtime(&now->target, &before->target);
}

static bool was_replaced(const struct old_file *file, const struct file_state *now,
			 const char *name)
{
	return now->target.inode != file->state.target.inode ||
	       are_known_to_differ(file->handle, read_handle(name));
}

static bool has_new_content(const struct old_file *file, const struct file_state *now,
			    const char *name)
{
	AUTO_FD fd = now->is_regular && !id_is_none(file->content) ? open_content(name) : -1;

	return fd >= 0 && are_known_to_differ(file->content, digest_data_blocks(fd));
}

static enum file_age judge(const struct rewrites *r, const struct old_file *file, const char *name)
{
	const struct file_state *before = &file->state;
	const struct file_state now = read_state(r, name);
	const bool is_watched = file->watch >= 0;

	if (now.is_directory != before->is_directory || has_new_size_or_mtime(before, &now))
		return FILE_WRITTEN;
	if (is_watched && add_watch(r, name, now.is_directory) != file->watch)
		return FILE_WRITTEN;
	if (!is_watched && was_replaced(file, &now, name))
		return FILE_WRITTEN;
	if (has_new_content(file, &now, name))
		return FILE_WRITTEN;
	if (is_watched || now.is_directory)
		return FILE_OLD;
	const bool has_same_ctime = now.target.ctime_s == before->target.ctime_s &&
				    now.target.ctime_ns == before->target.ctime_ns;

	return has_same_ctime ? FILE_OLD : FILE_UNDECIDED;
}

void rewrites_report_undecided(const char *name)
{
	report("cannot tell whether the job wrote %s: only its ctime is new, and it got no inotify "
	       "watch; if the job copies it with its times, have it touch the file afterwards",
	       name);
}

bool rewrites_mark(const struct rewrites *r, struct uploaded_files *uploaded)
{
	bool is_decided = true;

	for (uint32_t i = 0; r && i < r->count; i++) {
		const char *name = r->files[i].replaceable_name;
		const enum file_age age = name ? judge(r, &r->files[i], name) : FILE_OLD;

		if (age == FILE_WRITTEN)
			uploaded_files_mark_changed(uploaded, name);
		if (age == FILE_UNDECIDED && is_decided) {
			rewrites_report_undecided(name);
			is_decided = false;
		}
	}
	return is_decided;
}

enum file_age rewrites_judge(const struct rewrites *r, const char *name)
{
	const uint32_t index = r ? id_map_find(&r->by_name, key_of(name)) : ID_MAP_NONE;

	return index == ID_MAP_NONE ? FILE_WRITTEN : judge(r, &r->files[index], name);
}
