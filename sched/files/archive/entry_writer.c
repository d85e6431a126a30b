/* Reads one file, directory or link, and appends it to a tar archive. */
#include "sched/files/archive/entry_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/fd.h"
#include "sched/files/archive/left_out.h"
#include "sched/files/archive/link_target.h"
#include "sched/worker/os/credential_files.h"
#include "sched/worker/report/report.h"

#define READ_BYTES (256 << 10)
/* Per file; later holes are sent as zeros. Readers that use libarchive take quadratic time for the list. */
#define DATA_RANGES_MAX 10000u

bool entry_writer_read_failed(struct entry_writer *w, const char *path, int errnum)
{
	if (w->tolerate_changes && errnum == ENOENT)
		return true;
	/* See entry_writer_refuse_outside(). */
	const bool may_be_outside = w->is_confined && !link_target_has_parent_inside(path);

	report("cannot read %s: %s", may_be_outside ? w->pattern : path, strerror(errnum));
	w->incomplete = true;
	return w->tolerate_changes;
}

static void describe(struct entry_writer *w, enum tar_kind kind, const char *name,
		     const struct stat *st)
{
	const struct uploaded_file *uploaded =
		w->uploaded ? uploaded_files_find(w->uploaded, name) : NULL;
	struct tar_entry *entry = &w->entry;

	/* It fits, because the kernel has accepted a path that ends with it. */
	(void)tar_entry_set_name(entry, bytes_str(name));
	entry->kind = kind;
	entry->permissions = st->st_mode & 0777;
	entry->size = kind == TAR_FILE ? (uint64_t)st->st_size : 0;
	entry->mtime = (struct timespec){st->st_mtime > 0 ? st->st_mtime : 0, st->st_mtim.tv_nsec};
	entry->was_uploaded = uploaded && !uploaded->unchanged && !uploaded->is_input;
	entry->uploaded = entry->was_uploaded ? uploaded->digest : id_none;
	entry->overwrote = kind != TAR_DIRECTORY && name_set_excludes(w->dropped, name, false);
	w->ranges.count = 0;
}

static bool write_header(struct entry_writer *w)
{
	return tar_writer_begin_entry(&w->archive, &w->entry, &w->ranges);
}

/* Lists the ranges that hold data, if the file has holes. The last range ends at the file's size,
 * and may be empty. */
static void describe_holes(struct entry_writer *w, int fd, const struct stat *st)
{
	off_t end = 0;

	if (st->st_blocks >= st->st_size / S_BLKSIZE)
		return;
	for (uint32_t count = 1; end < st->st_size; count++) {
		off_t start = lseek(fd, end, SEEK_DATA);

		if (start < 0)
			start = errno == ENXIO ? st->st_size : end;
		if (start > st->st_size)
			start = st->st_size;
		end = count < DATA_RANGES_MAX ? lseek(fd, start, SEEK_HOLE) : -1;
		if (end <= start || end > st->st_size)
			end = st->st_size;
		if (end - start < st->st_size)
			tar_ranges_add(&w->ranges, (uint64_t)start, (uint64_t)(end - start));
	}
}

/* Moves `range` past what has been written. That is less than all if the file has shrunk. */
static bool write_range(struct entry_writer *w, int fd, const char *path, struct tar_range *range)
{
	static char data[READ_BYTES];

	while (range->len > 0) {
		const ssize_t n =
			pread(fd, data, min_u64(range->len, sizeof(data)), (off_t)range->offset);

		if (n <= 0)
			return n == 0 || report("cannot read %s: %s", path, strerror(errno));
		if (!tar_writer_write(&w->archive, bytes_of(data, (size_t)n)))
			return false;
		range->offset += (size_t)n;
		range->len -= (size_t)n;
	}
	return true;
}

/* `known` is the start of the content, if that has been read. */
static bool write_content(struct entry_writer *w, int fd, const char *path, struct bytes known)
{
	if (w->ranges.count == 0 && known.len > 0 && known.len == w->entry.size)
		return tar_writer_write(&w->archive, known);
	if (w->ranges.count == 0)
		tar_ranges_add(&w->ranges, 0, w->entry.size);
	for (size_t i = 0; i < w->ranges.count; i++) {
		struct tar_range left = w->ranges.items[i];

		if (!write_range(w, fd, path, &left))
			return false;
		if (left.len > 0)
			return w->tolerate_changes || report("%s shrank while it was read", path);
	}
	return true;
}

/* Files in /proc and /sys state a size that is not that of their content. They use no blocks. */
static bool has_false_size(int fd, const struct stat *listed)
{
	const off_t last = listed->st_size > 0 ? listed->st_size - 1 : 0;
	struct stat now;
	char end[2];

	if (listed->st_blocks > 0 || pread(fd, end, sizeof(end), last) == listed->st_size - last)
		return false;
	return fstat(fd, &now) == 0 && now.st_size == listed->st_size;
}

/* Empty unless the file must be left out if it is a credential. Valid until the next call. */
static struct bytes read_possible_credential(const struct entry_writer *w, const FTSENT *file,
					     int fd)
{
	static uint8_t content[CREDENTIAL_SIZE_MAX];
	const off_t size = file->fts_statp->st_size;

	if (!w->leaves_out_credentials || file->fts_level == 0 || size > CREDENTIAL_SIZE_MAX)
		return BYTES("");
	const ssize_t len = pread(fd, content, (size_t)size, 0);

	return bytes_of(content, len > 0 ? (size_t)len : 0);
}

static bool add_content(struct entry_writer *w, const FTSENT *file, const char *name, int fd)
{
	if (has_false_size(fd, file->fts_statp)) {
		report("cannot read %s: its size is not that of its content; use a copy of it",
		       file->fts_path);
		w->incomplete = true;
		return w->tolerate_changes;
	}
	const struct bytes known = read_possible_credential(w, file, fd);

	if (credential_content_matches(known)) {
		left_out_add(file->fts_path);
		return true;
	}
	describe(w, TAR_FILE, name, file->fts_statp);
	describe_holes(w, fd, file->fts_statp);
	bool ok = write_header(w) && write_content(w, fd, file->fts_path, known);
	struct stat now;

	if (ok && fstat(fd, &now) == 0 &&
	    (now.st_size != file->fts_statp->st_size ||
	     memcmp(&now.st_mtim, &file->fts_statp->st_mtim, sizeof(now.st_mtim)) != 0)) {
		w->has_changing_file = true;
		if (w->tolerate_changes)
			report("%s changed while it was saved", file->fts_path);
		else
			ok = report("%s changed while it was read; try again once it is complete, "
				    "or list it in .witanignore",
				    file->fts_path);
	}
	return ok;
}

/* Here and below, `path_fd` is the file opened with O_PATH, or -1 to use its path. */
static int open_regular(const FTSENT *file, int path_fd)
{
	const int flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC;
	char link[32];

	if (path_fd < 0)
		return open(file->fts_path, flags | (file->fts_level > 0 ? O_NOFOLLOW : 0));
	snprintf(link, sizeof(link), "/proc/self/fd/%d", path_fd);
	return open(link, flags);
}

static bool add_regular(struct entry_writer *w, const FTSENT *file, const char *name, int path_fd)
{
	AUTO_FD fd = open_regular(file, path_fd);

	if (fd < 0)
		return entry_writer_read_failed(w, file->fts_path, errno);
	return add_content(w, file, name, fd);
}

static bool add_directory(struct entry_writer *w, const FTSENT *file, const char *name)
{
	describe(w, TAR_DIRECTORY, name, file->fts_statp);
	return name[0] == '\0' || write_header(w);
}

static bool add_symlink(struct entry_writer *w, const FTSENT *file, const char *name, int path_fd)
{
	const size_t room = sizeof(w->entry.target) - 1;
	const ssize_t len = path_fd >= 0 ? readlinkat(path_fd, "", w->entry.target, room)
					 : readlink(file->fts_path, w->entry.target, room);

	if (len < 0)
		return entry_writer_read_failed(w, file->fts_path, errno);
	w->entry.target[len] = '\0';
	describe(w, TAR_LINK, name, file->fts_statp);
	tar_entry_observer *const on_entry = w->archive.on_entry;

	/* A link that leads nowhere is saved, but does not count as the output of a download path. */
	if (on_entry && access(file->fts_path, F_OK) != 0)
		w->archive.on_entry = NULL;
	const bool ok = write_header(w);

	w->archive.on_entry = on_entry;
	return ok;
}

static bool add_entry(struct entry_writer *w, const FTSENT *file, const char *name, int path_fd)
{
	switch (file->fts_info) {
	case FTS_D:
		return add_directory(w, file, name);
	case FTS_F:
		return add_regular(w, file, name, path_fd);
	case FTS_SL:
	case FTS_SLNONE:
		return add_symlink(w, file, name, path_fd);
	case FTS_DNR:
	case FTS_ERR:
	case FTS_NS:
		return entry_writer_read_failed(w, file->fts_path, file->fts_errno);
	case FTS_DEFAULT:         /* sockets, pipes and devices are left out */
		if (!w->uploaded) /* they have no content that results could lack */
			report(LEFT_OUT_FORMAT, file->fts_path);
		return file->fts_level > 0 || w->tolerate_changes;
	default:
		return true;
	}
}

/* It names only the pattern, because the names that matched may be the worker's. */
void entry_writer_refuse_outside(struct entry_writer *w)
{
	if (!w->has_refused_pattern)
		report("cannot save %s: a link leads out of the job's directory; copy the file "
		       "instead",
		       w->pattern);
	w->has_refused_pattern = w->incomplete = true;
}

/* A parallel step can put a link into the path at any time. So the file is checked after it is opened,
 * and then read only through that descriptor. */
static bool add_confined_entry(struct entry_writer *w, const FTSENT *file, const char *name)
{
	const int kind = file->fts_info;
	const bool is_link = kind == FTS_SL || kind == FTS_SLNONE;
	struct stat st;

	if (kind != FTS_F && kind != FTS_D && !is_link)
		return add_entry(w, file, name, -1);
	const int no_follow = is_link || file->fts_level > 0 ? O_NOFOLLOW : 0;
	AUTO_FD fd = open(file->fts_path, O_PATH | O_CLOEXEC | no_follow);

	if (fd < 0 || fstat(fd, &st) != 0)
		return entry_writer_read_failed(w, file->fts_path, errno);
	if (!link_target_is_inside(fd)) {
		entry_writer_refuse_outside(w);
		return true;
	}
	if ((st.st_mode & S_IFMT) != (file->fts_statp->st_mode & S_IFMT)) {
		report("%s changed while it was saved", file->fts_path);
		w->has_changing_file = true;
		return true;
	}
	const FTSENT opened = {
		.fts_info = file->fts_info, .fts_path = file->fts_path, .fts_statp = &st};

	return add_entry(w, &opened, name, fd);
}

bool entry_writer_add(struct entry_writer *w, const FTSENT *file, const char *name)
{
	return w->is_confined ? add_confined_entry(w, file, name) : add_entry(w, file, name, -1);
}

bool entry_writer_add_open(struct entry_writer *w, const FTSENT *file, const char *name, int fd)
{
	return file->fts_info == FTS_D ? add_directory(w, file, name)
				       : add_content(w, file, name, fd);
}
