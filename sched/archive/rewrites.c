/* Each file gets an inotify watch that ends with the first write. Adding a watch again returns the same
 * number only while it lasts and the name has the same inode, so no events need to be read. */
#include "sched/archive/rewrites.h"

#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/archive/create.h"

#define WATCH_MASK (IN_MODIFY | IN_ONESHOT | IN_DONT_FOLLOW)

struct watched_file {
	char *name;
	int watch; /* -1 if the kernel granted none; then any new ctime counts as a write */
	struct timespec ctime;
};

struct rewrites {
	int inotify_fd;
	struct watched_file *files;
	size_t count, capacity;
};

struct search {
	struct rewrites *rewrites;
	struct name_set earlier;
};

static void watch_file(void *context, const char *name)
{
	struct search *search = context;
	struct rewrites *r = search->rewrites;
	struct stat st;

	if (!name_set_excludes(&search->earlier, name, false) || lstat(name, &st) != 0)
		return;
	if (r->count == 0)
		r->inotify_fd = inotify_init1(IN_CLOEXEC);
	GROW(r->files, r->capacity, r->count + 1, 16);
	r->files[r->count++] =
		(struct watched_file){.name = must_strdup(name),
				      .watch = inotify_add_watch(r->inotify_fd, name, WATCH_MASK),
				      .ctime = st.st_ctim};
}

struct rewrites *rewrites_watch(const struct earlier_results *earlier, struct bytes patterns)
{
	struct search search = {.rewrites = must_calloc(1, sizeof(struct rewrites))};

	name_set_init(&search.earlier);
	earlier_results_list(earlier, &search.earlier);
	list_result_names(patterns, watch_file, &search);
	name_set_fini(&search.earlier);
	return search.rewrites;
}

static bool was_written(const struct rewrites *r, const struct watched_file *file)
{
	struct stat st;

	if (file->watch >= 0)
		return inotify_add_watch(r->inotify_fd, file->name, WATCH_MASK) != file->watch;
	return lstat(file->name, &st) != 0 || st.st_ctim.tv_sec != file->ctime.tv_sec ||
	       st.st_ctim.tv_nsec != file->ctime.tv_nsec;
}

void rewrites_mark(const struct rewrites *r, struct uploaded_files *uploaded)
{
	for (size_t i = 0; r && i < r->count; i++)
		if (was_written(r, &r->files[i]))
			uploaded_files_mark_changed(uploaded, r->files[i].name);
}
