/* Each entry is written from inside its parent directory, which is entered without following links.
 * A link that appears during the download therefore cannot redirect it. */
#include "sched/files/archive/destination.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/securebits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/files/archive/digest.h"
#include "sched/files/archive/file_digest.h"
#include "sched/files/archive/kept_apart.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "sched/shared/proto/results/result_losses.h"
#include "sched/worker/report/report.h"

#define WRITEBACK_BYTES    (8u << 20)
#define WRITEBACK_FILE_MIN (256u << 10)
#define UNNAMED_FILE_MIN   (256u << 10)
#define KEPT_SUFFIX_MAX    20
#define RECORD_SIZE_MAX    (1u << 30)
#define REPLACED_DIRECTORY ".replaced"
#define DIRECTORY_FLAGS    (O_PATH | O_DIRECTORY | O_CLOEXEC)

/* The entry that is being written. */
struct target {
	struct tar_reader *in;
	const struct tar_entry *entry;
	char name[PATH_MAX];
	const char *base; /* the last component of `name` */
	char temporary[32];
};

/* Root keeps its capabilities, because the directory may contain others that belong to root. If
 * the owner has no id in this user namespace, the files stay root's. */
static void act_as_owner(const char *directory)
{
	struct stat st;

	if (getuid() != 0 || stat(directory, &st) != 0 || seteuid(0) != 0 || st.st_uid == 0)
		return;
	(void)prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP);
	(void)!setegid(st.st_gid);
	(void)!seteuid(st.st_uid);
}

/* After chdir() has failed. New directories belong to the owner of the nearest one that exists. */
static bool create_and_enter(const char *directory)
{
	char component[PATH_MAX];

	if (errno != ENOENT || !directory[0] || (directory[0] == '/' && chdir("/") != 0))
		return false;
	for (struct bytes rest = bytes_str(directory); rest.len > 0;) {
		const struct bytes part = bytes_split(rest, '/', &rest);

		snprintf(component, sizeof(component), "%.*s", BYTES_ARG(part));
		if (part.len == 0 || chdir(component) == 0)
			continue;
		act_as_owner(".");
		if ((mkdir(component, 0777) != 0 && errno != EEXIST) || chdir(component) != 0)
			return false;
	}
	return true;
}

static bool failed_to_sync(void)
{
	return report("cannot sync the files: %s", strerror(errno));
}

bool destination_open(struct destination *d, const char *directory, uint64_t submitted_us)
{
	const bool is_entered = chdir(directory) == 0 || create_and_enter(directory);

	*d = (struct destination){.fd = is_entered ? open(".", DIRECTORY_FLAGS) : -1,
				  .submitted_us = submitted_us,
				  .kept_apart = BUFFER_INIT(RECORD_SIZE_MAX)};
	if (d->fd < 0)
		return report("cannot create %s: %s", directory, strerror(errno));
	act_as_owner(".");
	if (!pending_syncs_enter(&d->unsynced, d->fd)) {
		fd_close(d->fd);
		return failed_to_sync();
	}
	/* Even if the directory exists, because a download that was killed may have created it. */
	pending_syncs_add_with_ancestors(&d->unsynced, d->fd);
	id_map_init(&d->written, FILE_NAMES_MAX);
	return true;
}

static bool has_seen_full_disk;

bool destination_has_seen_full_disk(void)
{
	return has_seen_full_disk;
}

static bool failed(const struct target *t, const char *why)
{
	has_seen_full_disk = has_seen_full_disk || errno == ENOSPC || errno == EDQUOT;
	return report("cannot unpack %s: %s", t->name, why);
}

/* Create the directory if necessary, and enter it. Returns NULL, or why it cannot. */
static const char *enter(const char *component, mode_t mode, bool *created)
{
	struct stat st;

	if (strcmp(component, "..") == 0)
		return "its name contains `..`";
	const bool exists = lstat(component, &st) == 0;

	if (exists && S_ISLNK(st.st_mode))
		return "a symbolic link is in place of a directory, and links are not followed";
	if (exists && !S_ISDIR(st.st_mode))
		return "a file is in place of a directory";
	*created = !exists && mkdir(component, mode) == 0;
	if (!exists && !*created && errno != EEXIST)
		return strerror(errno);
	AUTO_FD fd = open(component, DIRECTORY_FLAGS | O_NOFOLLOW);

	return fd >= 0 && fchdir(fd) == 0 ? NULL : strerror(errno);
}

/* Sets the target's names. */
static bool enter_parent(const struct destination *d, struct target *t, const char *name)
{
	const char *why = fchdir(d->fd) == 0 ? NULL : strerror(errno);
	char *component = t->name;

	snprintf(t->name, sizeof(t->name), "%s", name);
	for (char *slash; !why && (slash = strchr(component, '/')); component = slash + 1) {
		bool created = false;

		*slash = '\0';
		why = component[0] ? enter(component, 0777, &created) : "its name is absolute";
		*slash = '/';
	}
	t->base = component;
	return !why || failed(t, why);
}

static void set_mtime(const char *path, struct timespec mtime)
{
	(void)utimensat(AT_FDCWD, path, (struct timespec[]){{.tv_nsec = UTIME_NOW}, mtime},
			AT_SYMLINK_NOFOLLOW);
}

static void defer(struct destination *d, const struct target *t)
{
	char *name = must_strdup(t->name);

	GROW(d->deferred, d->deferred_capacity, d->deferred_count + 1, 16);
	d->deferred[d->deferred_count++] = (struct deferred_entry){name, t->entry->mtime};
}

bool destination_is_abandoned(void)
{
	sigset_t pending;

	return sigpending(&pending) == 0 && sigismember(&pending, SIGINT) == 1;
}

/* Let the disk write during the download, so that the final sync has little left to do. Small files
 * are left to that sync, which writes them together. */
static void start_writeback(int fd, uint64_t *started, uint64_t end, uint64_t size)
{
	if (size < WRITEBACK_FILE_MIN || (end < size && end < *started + WRITEBACK_BYTES))
		return;
	(void)sync_file_range(fd, (off_t)*started, (off_t)(end - *started), SYNC_FILE_RANGE_WRITE);
	*started = end;
}

/* Holes are not written. */
static bool copy_content(const struct target *t, int fd)
{
	struct tar_piece piece;
	uint64_t end = 0;     /* of the data so far */
	uint64_t started = 0; /* the disk is writing the file up to here */

	while (tar_reader_read(t->in, &piece)) {
		for (size_t done = 0; done < piece.data.len;) {
			const ssize_t n = pwrite(fd, piece.data.data + done, piece.data.len - done,
						 (off_t)(piece.offset + done));

			if (n < 0)
				return failed(t, strerror(errno));
			done += (size_t)n;
		}
		end = piece.offset + piece.data.len;
		start_writeback(fd, &started, end, t->entry->size);
	}
	if (tar_reader_error(t->in) && destination_is_abandoned())
		return false;
	if (tar_reader_error(t->in))
		return failed(t, "the download ended early, or the archive is damaged");
	if (end == t->entry->size)
		return true;
	return ftruncate(fd, (off_t)t->entry->size) == 0 || failed(t, strerror(errno));
}

/* A file without a name vanishes if this process is killed. Small ones are not worth the extra calls.
 * Returns -1 if the file needs a name from the start. */
static int open_unnamed(const struct tar_entry *entry)
{
	if (entry->size < UNNAMED_FILE_MIN || access("/proc/self/fd", X_OK) != 0)
		return -1;
	return open(".", O_WRONLY | O_TMPFILE | O_CLOEXEC, entry->permissions);
}

static bool link_temporary(const struct target *t, int fd)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (linkat(AT_FDCWD, path, AT_FDCWD, t->temporary, AT_SYMLINK_FOLLOW) != 0)
		return failed(t, strerror(errno));
	return true;
}

static bool write_temporary(const struct target *t, bool sync)
{
	if (t->entry->kind == TAR_LINK)
		return symlink(t->entry->target, t->temporary) == 0 || failed(t, strerror(errno));
	int fd = open_unnamed(t->entry);
	const bool is_unnamed = fd >= 0;

	if (!is_unnamed)
		fd = open(t->temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
			  t->entry->permissions);
	if (fd < 0)
		return failed(t, strerror(errno));
	bool ok = copy_content(t, fd);

	if (ok && is_unnamed)
		ok = link_temporary(t, fd);
	if (ok && sync && fdatasync(fd) != 0)
		ok = failed(t, strerror(errno));
	return close(fd) == 0 ? ok : ok && failed(t, strerror(errno));
}

static bool differs_from_local(const struct target *t)
{
	const struct id digest = digest_path(t->base);

	return id_is_none(digest) || !id_equal(digest, digest_path(t->temporary));
}

/* Whether the local file is no longer the version that the job started from. */
static bool is_edited(const struct destination *d, const struct target *t, const struct stat *local)
{
	const struct id uploaded = t->entry->uploaded;
	const uint64_t changed_us =
		(uint64_t)local->st_ctime * 1000000 + (uint64_t)local->st_ctim.tv_nsec / 1000;

	if (id_is_none(uploaded) && (d->submitted_us == 0 || changed_us < d->submitted_us))
		return false;
	return !path_has_digest(t->base, uploaded);
}

/* A second link leaves no moment without the file. Not every file system has links. */
static bool keep_local(const struct target *t, const char *why)
{
	const int directory_len = (int)(t->base - t->name);
	char kept[NAME_MAX + 1];
	struct stat st;

	for (uint32_t n = 1;; n++) {
		snprintf(kept, sizeof(kept), "%.*s.local-%" PRIu32, NAME_MAX - KEPT_SUFFIX_MAX,
			 t->base, n);
		if (link(t->base, kept) == 0)
			break;
		if (errno == EEXIST || lstat(kept, &st) == 0)
			continue;
		if (rename(t->base, kept) != 0)
			return report("cannot keep the local version of %s: %s", t->name,
				      strerror(errno));
		break;
	}
	report("warning: %s %s; the local version is now %.*s%s", t->name, why, directory_len,
	       t->name, kept);
	return true;
}

/* Whether a local link leads to the entry's content, in a file that this download leaves alone. It
 * does if the job ran in this directory, and the entry is the copy of that link's target. */
static bool is_link_to_same(const struct destination *d, const struct target *t)
{
	char text[PATH_MAX] = "", name[PATH_MAX];
	struct stat st;

	if (t->entry->kind != TAR_FILE || readlink(t->base, text, sizeof(text) - 1) < 0 ||
	    !result_link_resolve(t->name, text, name) || download_patterns_match(d->patterns, name))
		return false;
	if (lstat(text, &st) != 0 || !S_ISREG(st.st_mode) ||
	    (uint64_t)st.st_size != t->entry->size || st.st_mtime != t->entry->mtime.tv_sec)
		return false;
	const struct id digest = digest_path(text);

	return !id_is_none(digest) && id_equal(digest, digest_path(t->temporary));
}

/* Returns false if it was marked before. */
static bool mark_written(struct destination *d, const char *name, size_t len)
{
	return id_map_add(&d->written, digest_name(name, len), 0) != ERR_EXISTS;
}

/* Looks at the local file only now, because writing the temporary one can take long. */
static bool replace(struct destination *d, const struct target *t)
{
	const bool is_first = mark_written(d, t->name, strlen(t->name));
	struct stat local;
	const char *why = d->is_of_failed_job ? "is from a job that did not succeed"
					      : "changed both here and in the job";
	const bool has_local = is_first && lstat(t->base, &local) == 0 && !S_ISDIR(local.st_mode);

	if (has_local && is_link_to_same(d, t))
		return unlink(t->temporary) == 0 || failed(t, strerror(errno));
	if (has_local && (d->is_of_failed_job || is_edited(d, t, &local)) &&
	    differs_from_local(t) && !keep_local(t, why))
		return false;
	set_mtime(t->temporary, t->entry->mtime);
	return rename(t->temporary, t->base) == 0 || failed(t, strerror(errno));
}

static bool write_file(struct destination *d, struct target *t, bool unchanged)
{
	uint64_t suffix = (uint64_t)getpid();
	struct stat local;
	const bool exists = lstat(t->base, &local) == 0;

	if (exists && unchanged) {
		if (S_ISREG(local.st_mode) && (local.st_size != (off_t)t->entry->size ||
					       local.st_mtime != t->entry->mtime.tv_sec))
			report("kept the local %s: the job did not change its copy", t->name);
		if (S_ISREG(local.st_mode)) /* a download that was killed may have written it */
			pending_syncs_add(&d->unsynced, AT_FDCWD, t->base);
		return true;
	}
	(void)!getrandom(&suffix, sizeof(suffix), 0);
	snprintf(t->temporary, sizeof(t->temporary), ".witan-%016" PRIx64, suffix);
	if (!write_temporary(t, exists) || !replace(d, t)) {
		unlink(t->temporary);
		return false;
	}
	if (t->entry->kind == TAR_FILE)
		pending_syncs_add(&d->unsynced, AT_FDCWD, t->base);
	return true;
}

/* --- Files that are kept apart --- */

static bool was_written(const struct destination *d, const char *name, size_t len)
{
	return id_map_find(&d->written, digest_name(name, len)) != ID_MAP_NONE;
}

/* Call before the entry is written. The suffix may be that of a directory above it. */
static bool record_kept_apart(struct destination *d, const char *name)
{
	const struct apart_name apart = apart_name_of(name);

	if (apart.len == 0 || was_written(d, name, apart.len))
		return true;
	if (name[apart.len] == '/')
		(void)mark_written(d, name, apart.len);
	if (buffer_append(&d->kept_apart, bytes_of(name, apart.len)) != OK ||
	    buffer_append(&d->kept_apart, bytes_of("", 1)) != OK)
		return report("cannot unpack %s: too many files are kept apart", name);
	return true;
}

/* The cluster may no longer have that version, so it is not deleted. Counts it in `moved`. */
static bool move_to_replaced(const struct destination *d, const char *name, uint32_t *moved)
{
	struct target t = {0};
	char old_path[PATH_MAX + sizeof("../")], kept[NAME_MAX + 1];
	struct stat st;
	bool created;
	uint32_t number = 0;

	if (fstatat(d->fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return true;
	if (!enter_parent(d, &t, name))
		return false;
	const char *why = enter(REPLACED_DIRECTORY, 0777, &created);

	snprintf(old_path, sizeof(old_path), "../%s", t.base);
	do
		snprintf(kept, sizeof(kept), "%.*s.%" PRIu32, NAME_MAX - KEPT_SUFFIX_MAX, t.base,
			 ++number);
	while (!why && lstat(kept, &st) == 0);
	if (why || rename(old_path, kept) != 0)
		return report("cannot move the outdated %s to " REPLACED_DIRECTORY ": %s", name,
			      why ? why : strerror(errno));
	++*moved;
	return true;
}

bool destination_replace_kept_apart(struct destination *d)
{
	AUTO_BUFFER earlier = BUFFER_INIT(RECORD_SIZE_MAX);
	char name[PATH_MAX], first_moved[PATH_MAX] = "";
	uint32_t moved = 0;
	bool ok = kept_apart_read(d->fd, &earlier);

	for (struct bytes rest = buffer_bytes(&earlier); ok && rest.len > 0;) {
		if (!bytes_to_string(bytes_split(rest, '\0', &rest), name, sizeof(name)))
			continue;
		const struct apart_name apart = apart_name_of(name);

		if (apart.len == 0 || name[apart.len] != '\0' || was_written(d, name, apart.len))
			continue;
		if (moved == 0)
			memcpy(first_moved, name, apart.len + 1);
		if (!d->is_partial && was_written(d, name, apart.original_len))
			ok = move_to_replaced(d, name, &moved);
		else
			ok = record_kept_apart(d, name);
	}
	if (moved > 0)
		report("moved %" PRIu32
		       " version(s) that an earlier download kept apart, such as %s, "
		       "to " REPLACED_DIRECTORY,
		       moved, first_moved);
	if (!ok || earlier.len + d->kept_apart.len == 0)
		return ok;
	return kept_apart_write(d->fd, buffer_bytes(&d->kept_apart));
}

/* --- The whole download --- */

bool destination_sync(struct destination *d)
{
	return pending_syncs_flush(&d->unsynced) || failed_to_sync();
}

bool destination_write(struct destination *d, struct tar_reader *in, const struct tar_entry *entry,
		       bool unchanged)
{
	struct target t = {.in = in, .entry = entry};
	bool created = false;

	if (entry->is_kept_apart && !record_kept_apart(d, entry->name))
		return false;
	if (!enter_parent(d, &t, entry->name))
		return false;
	if (!pending_syncs_enter(&d->unsynced, AT_FDCWD))
		return failed_to_sync();
	pending_syncs_add_with_ancestors(&d->unsynced, AT_FDCWD);
	if (entry->kind != TAR_DIRECTORY)
		return write_file(d, &t, unchanged);
	/* Directories stay writable, so that they can be filled and removed. */
	const char *why = enter(t.base, entry->permissions | 0700, &created);

	if (created)
		defer(d, &t);
	if (!unchanged)
		(void)mark_written(d, t.name, strlen(t.name));
	if (!why)
		pending_syncs_add(&d->unsynced, AT_FDCWD, ".");
	return !why || failed(&t, why);
}

void destination_close(struct destination *d)
{
	for (size_t i = 0; i < d->deferred_count; i++) {
		const struct deferred_entry *entry = &d->deferred[i];
		struct target t = {0};

		if (enter_parent(d, &t, entry->name))
			set_mtime(t.base, entry->mtime);
		free(entry->name);
	}
	free(d->deferred);
	id_map_fini(&d->written);
	buffer_fini(&d->kept_apart);
	pending_syncs_fini(&d->unsynced);
	close(d->fd);
}
