/* A file's inotify watch ends with the first write. Adding a watch again returns the same number only
 * while it lasts and the name has the same inode, so no events need to be read. */
#include "sched/archive/rewrites.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/archive/chunk_store.h"
#include "sched/archive/digest.h"

/* Unless the files are replaceable. All processes of the user share the kernel's limit. */
#define WATCHES_MAX 128u

struct file_state {
	struct file_version link;   /* zero unless the name is a symbolic link */
	struct file_version target; /* zero if that leads nowhere */
	bool is_directory;
};

struct old_file {
	char *replaceable_name; /* NULL unless an earlier result would replace it */
	int watch;              /* -1 if it has none; then any new ctime counts as a write */
	struct file_state state;
};

struct rewrites {
	int inotify_fd;
	bool is_remote;
	struct id_map by_name; /* digest_name() to an index in `files` */
	struct old_file *files;
	uint32_t count, capacity;
};

struct rewrites *rewrites_create(bool is_remote)
{
	struct rewrites *r = must_calloc(1, sizeof(*r));

	r->inotify_fd = -1;
	r->is_remote = is_remote;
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
	return state;
}

static int add_watch(const struct rewrites *r, const char *name, bool is_directory)
{
	return inotify_add_watch(r->inotify_fd, name,
				 (is_directory ? IN_DELETE_SELF : IN_MODIFY) | IN_ONESHOT);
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

static bool was_written(const struct rewrites *r, const struct old_file *file, const char *name)
{
	const struct file_state *before = &file->state;
	const struct file_state now = read_state(r, name);

	if (now.is_directory != before->is_directory)
		return true;
	if (!have_same_size_and_mtime(&now.link, &before->link))
		return true;
	if (!now.is_directory && !have_same_size_and_mtime(&now.target, &before->target))
		return true;
	if (file->watch >= 0)
		return add_watch(r, name, now.is_directory) != file->watch;
	if (now.is_directory)
		return now.target.inode != before->target.inode;
	return memcmp(&now.target, &before->target, sizeof(now.target)) != 0;
}

void rewrites_mark(const struct rewrites *r, struct uploaded_files *uploaded)
{
	for (uint32_t i = 0; r && i < r->count; i++) {
		const char *name = r->files[i].replaceable_name;

		if (name && was_written(r, &r->files[i], name))
			uploaded_files_mark_changed(uploaded, name);
	}
}

bool rewrites_is_old(const struct rewrites *r, const char *name)
{
	const uint32_t index = r ? id_map_find(&r->by_name, key_of(name)) : ID_MAP_NONE;

	return index != ID_MAP_NONE && !was_written(r, &r->files[index], name);
}
