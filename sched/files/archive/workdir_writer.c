/* Each name is resolved one component at a time, through descriptors. */
#include "sched/files/archive/workdir_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/worker/report/disk_room.h"
#include "sched/worker/report/report.h"

#define ENTRY_BYTES     4096u /* about what a file takes besides its content */
#define DIRECTORY_FLAGS (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* Where an entry goes. */
struct place {
	const char *name;
	int parent_fd;
	char base[PATH_MAX]; /* the last component */
};

static bool refuse(const char *name, const char *why)
{
	return report("cannot unpack %s: %s", name, why);
}

static bool failed(const char *name)
{
	if (errno != ENOTDIR && errno != ELOOP)
		return report_errno("unpack ", name);
	return refuse(name, "a file or symbolic link is in place of a directory, and links are not "
			    "followed");
}

/* Creates the directory if it is missing. */
static bool descend(struct place *p)
{
	const int above = p->parent_fd;

	p->parent_fd = openat(above, p->base, DIRECTORY_FLAGS);
	if (p->parent_fd < 0 && errno == ENOENT && mkdirat(above, p->base, 0777) == 0)
		p->parent_fd = openat(above, p->base, DIRECTORY_FLAGS);
	const bool ok = p->parent_fd >= 0 || failed(p->name);

	fd_close(above);
	return ok;
}

/* The caller closes `parent_fd`, also after a failure. */
static bool place_open(struct place *p, const char *name)
{
	p->name = name;
	p->parent_fd = AT_FDCWD;
	strcpy(p->base, ".");
	if (name[0] == '/')
		return refuse(name, "its name is absolute");
	for (struct bytes rest = bytes_str(name); rest.len > 0;) {
		const struct bytes part = bytes_split(rest, '/', &rest);

		if (bytes_equal(part, BYTES("..")))
			return refuse(name, "its name contains `..`");
		if (part.len == 0 || bytes_equal(part, BYTES(".")))
			continue;
		if (strcmp(p->base, ".") != 0 && !descend(p))
			return false;
		bytes_to_string(part, p->base, sizeof(p->base));
	}
	return true;
}

/* After a creation has failed. A directory is removed only if it is empty. */
static bool remove_existing(const struct place *p)
{
	if (errno != EEXIST)
		return false;
	if (unlinkat(p->parent_fd, p->base, 0) == 0)
		return true;
	return errno == EISDIR && unlinkat(p->parent_fd, p->base, AT_REMOVEDIR) == 0;
}

static void set_mtime(const struct place *p, struct timespec mtime)
{
	(void)utimensat(p->parent_fd, p->base, (struct timespec[]){{.tv_nsec = UTIME_OMIT}, mtime},
			AT_SYMLINK_NOFOLLOW);
}

static bool write_content(int fd, struct tar_reader *reader, const struct tar_entry *entry)
{
	struct tar_piece piece;
	uint64_t end = 0;

	while (tar_reader_read(reader, &piece)) {
		if (piece.data.len == 0)
			continue;
		if (piece.offset != end && lseek(fd, (off_t)piece.offset, SEEK_SET) < 0)
			return failed(entry->name);
		if (!disk_room_take(piece.data.len) || !fd_write_all(fd, piece.data))
			return failed(entry->name);
		end = piece.offset + piece.data.len;
	}
	if (tar_reader_error(reader))
		return refuse(entry->name, tar_reader_error(reader));
	return end == entry->size || ftruncate(fd, (off_t)entry->size) == 0 || failed(entry->name);
}

static bool create_file(const struct place *p, struct tar_reader *reader,
			const struct tar_entry *entry)
{
	const int flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC;
	int fd = openat(p->parent_fd, p->base, flags, entry->permissions);

	if (fd < 0 && remove_existing(p))
		fd = openat(p->parent_fd, p->base, flags, entry->permissions);
	if (fd < 0)
		return failed(p->name);
	const bool ok = write_content(fd, reader, entry);

	return close(fd) == 0 ? ok : ok && failed(p->name);
}

/* Directories stay writable, so that they can be filled and removed. */
static bool create_directory(const struct place *p, const struct tar_entry *entry)
{
	const mode_t mode = entry->permissions | 0700;
	struct stat st;

	if (mkdirat(p->parent_fd, p->base, mode) == 0)
		return true;
	if (errno != EEXIST || fstatat(p->parent_fd, p->base, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return failed(p->name);
	if (S_ISDIR(st.st_mode))
		return true;
	if (S_ISLNK(st.st_mode))
		return refuse(p->name,
			      "a symbolic link is in its place, and links are not followed");
	if (unlinkat(p->parent_fd, p->base, 0) != 0 || mkdirat(p->parent_fd, p->base, mode) != 0)
		return failed(p->name);
	return true;
}

static bool create_link(const struct place *p, const char *target)
{
	if (symlinkat(target, p->parent_fd, p->base) == 0)
		return true;
	return (remove_existing(p) && symlinkat(target, p->parent_fd, p->base) == 0) ||
	       failed(p->name);
}

static bool is_same_file(const struct place *a, const struct place *b)
{
	struct stat first, second;

	return fstatat(a->parent_fd, a->base, &first, AT_SYMLINK_NOFOLLOW) == 0 &&
	       fstatat(b->parent_fd, b->base, &second, AT_SYMLINK_NOFOLLOW) == 0 &&
	       first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

static bool link_to(const struct place *p, const struct place *target)
{
	/* GNU tar stores a file that is named twice as a link to itself. */
	if (is_same_file(p, target))
		return true;
	if (linkat(target->parent_fd, target->base, p->parent_fd, p->base, 0) == 0)
		return true;
	return (remove_existing(p) &&
		linkat(target->parent_fd, target->base, p->parent_fd, p->base, 0) == 0) ||
	       failed(p->name);
}

static bool create_hard_link(const struct place *p, const char *target_name)
{
	struct place target;
	const bool ok = place_open(&target, target_name) && link_to(p, &target);

	fd_close(target.parent_fd);
	return ok;
}

static bool create(struct workdir_writer *w, const struct place *p, struct tar_reader *reader,
		   const struct tar_entry *entry)
{
	must(entry->kind != TAR_SPECIAL);
	if (!disk_room_take(ENTRY_BYTES))
		return failed(p->name);
	if (entry->kind == TAR_HARD_LINK)
		return create_hard_link(p, entry->target);
	if (entry->kind == TAR_DIRECTORY) {
		if (!create_directory(p, entry))
			return false;
		GROW(w->directories, w->directory_capacity, w->directory_count + 1, 16);
		w->directories[w->directory_count++] =
			(struct written_directory){must_strdup(entry->name), entry->mtime};
		return true;
	}
	const bool ok = entry->kind == TAR_LINK ? create_link(p, entry->target)
						: create_file(p, reader, entry);

	if (ok)
		set_mtime(p, entry->mtime);
	return ok;
}

bool workdir_writer_add(struct workdir_writer *w, struct tar_reader *reader,
			const struct tar_entry *entry)
{
	struct place place;
	const bool ok = place_open(&place, entry->name) && create(w, &place, reader, entry);

	fd_close(place.parent_fd);
	return ok;
}

/* A later entry may have replaced an empty directory. */
static void finish_directory(const struct written_directory *directory)
{
	struct place p;
	struct stat st;

	if (place_open(&p, directory->name) &&
	    fstatat(p.parent_fd, p.base, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode))
		set_mtime(&p, directory->mtime);
	fd_close(p.parent_fd);
}

void workdir_writer_fini(struct workdir_writer *w)
{
	for (size_t i = 0; i < w->directory_count; i++) {
		finish_directory(&w->directories[i]);
		free(w->directories[i].name);
	}
	free(w->directories);
}
