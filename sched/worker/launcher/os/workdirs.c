/* Creates, reuses and discards working directories. */
#include "sched/worker/launcher/os/workdirs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/os/tree_removal.h"
#include "sched/worker/launcher/host/protected_path.h"
#include "sched/worker/os/image_eviction.h"
#include "sched/worker/os/unlinked_files.h"

#define PRIVATE_MODE    0700
#define WORKDIR_PATTERN "*-*-*-*-*.[0-9]*"
#define PRIVATE_PATTERN WORKDIR_PATTERN ".*"
/* Only these name a supervisor. Other private workdirs may be in use by an outdated keeper's jobs. */
#define OWNED_PATTERN  PRIVATE_PATTERN ".*"
#define TMPDIR_PATTERN "tmp.[0-9]*"

static int open_or_create(int parent_fd, const char *name, mode_t mode)
{
	const int fd = directory_open(parent_fd, name);

	if (fd >= 0 || errno != ENOENT || (mkdirat(parent_fd, name, mode) != 0 && errno != EEXIST))
		return fd;
	return directory_open(parent_fd, name);
}

/* Each process that has work/ open locks the byte at its pid. The workdirs themselves cannot be used
 * for that, because jobs lock them. */
static struct flock owner_lock(pid_t pid, short type)
{
	return (struct flock){.l_type = type, .l_whence = SEEK_SET, .l_start = pid, .l_len = 1};
}

bool workdirs_open(struct workdirs *w, const char *root, struct os_error *error)
{
	char work[sizeof(w->root) + 8], trash[sizeof(work)];

	if (strcmp(w->root, root) == 0)
		return true;
	workdirs_close(w);
	if (mkdir(root, 0755) != 0 && errno != EEXIST)
		return os_error_set(error, "mkdir", root);
	if (!path_is_protected(root)) {
		snprintf(error->text, sizeof(error->text),
			 "launcher_dir and the directories above it must be writable only by root");
		return false;
	}
	snprintf(work, sizeof(work), "%s/work", root);
	snprintf(trash, sizeof(trash), "%s/trash", root);
	w->work_fd = open_or_create(AT_FDCWD, work, 0711);
	if (w->work_fd < 0)
		return os_error_set(error, "mkdir", work);
	w->trash_fd = open_or_create(AT_FDCWD, trash, PRIVATE_MODE);
	if (w->trash_fd < 0) {
		fd_close(w->work_fd);
		return os_error_set(error, "mkdir", trash);
	}
	struct flock lock = owner_lock(getpid(), F_RDLCK);

	w->is_locked = fcntl(w->work_fd, F_OFD_SETLK, &lock) == 0;
	w->account_fd = -1;
	snprintf(w->root, sizeof(w->root), "%s", root);
	return true;
}

static void discard(const struct workdirs *w, int parent_fd, const char *name)
{
	char unique[64];

	if (unlinkat(parent_fd, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
		return;
	snprintf(unique, sizeof(unique), "%d.%llu", (int)getpid(),
		 (unsigned long long)clock_wall_us());
	/* On a full disk this can fail. The next probe tries again. */
	if (renameat(parent_fd, name, w->trash_fd, unique) == 0)
		kill(w->main_pid, TRASH_SIGNAL);
}

static void discard_private_name(struct workdirs *w)
{
	if (w->private_name[0] != '\0')
		discard(w, w->account_fd, w->private_name);
	w->private_name[0] = '\0';
}

static void close_account(struct workdirs *w)
{
	discard_private_name(w);
	fd_close(w->account_fd);
	w->account_fd = -1;
}

void workdirs_close(struct workdirs *w)
{
	if (w->root[0] == '\0')
		return;
	close_account(w);
	close(w->work_fd);
	close(w->trash_fd);
	w->root[0] = '\0';
}

/* Give a directory that root has just created to the user. She cannot substitute another of root's
 * with this mode: moving a directory takes write permission on it. */
static bool hand_over(int fd, const struct job_user *user)
{
	struct stat st;

	if (fd < 0 || fstat(fd, &st) != 0)
		return false;
	if (st.st_uid == user->uid)
		return true;
	errno = EEXIST;
	return st.st_uid == 0 && (st.st_mode & 0777) == PRIVATE_MODE &&
	       fchown(fd, user->uid, user->gid) == 0;
}

bool workdirs_set_account(struct workdirs *w, const struct job_user *user, struct os_error *error)
{
	char name[16];
	struct stat st;

	if (w->account_fd >= 0 && w->uid == user->uid && fstat(w->account_fd, &st) == 0 &&
	    (st.st_mode & 07777) == PRIVATE_MODE && st.st_nlink > 0)
		return true;
	close_account(w);
	snprintf(name, sizeof(name), "%u", (unsigned)user->uid);
	snprintf(w->account_path, sizeof(w->account_path), "%s/work/%s", w->root, name);
	w->uid = user->uid;
	w->account_fd = open_or_create(w->work_fd, name, PRIVATE_MODE);
	if (hand_over(w->account_fd, user) && fchmod(w->account_fd, PRIVATE_MODE) == 0)
		return true;
	os_error_set(error, "mkdir", w->account_path);
	close_account(w);
	return false;
}

static bool create_workdir(const struct workdirs *w, const char *name, const struct job_user *user)
{
	AUTO_FD fd = open_or_create(w->account_fd, name, PRIVATE_MODE);

	return hand_over(fd, user);
}

bool workdirs_create_image_cache(struct workdirs *w, const struct job_user *user,
				 struct os_error *error)
{
	w->uses_image_cache = true;
	return create_workdir(w, IMAGE_CACHE_NAME, user) ||
	       os_error_set(error, "mkdir " IMAGE_CACHE_NAME " in", w->account_path);
}

bool workdirs_prepare_cache(const struct workdirs *w, const struct owner_cache_name *name,
			    const struct job_user *user, char path[KEEPER_TEXT_MAX])
{
	if (!owner_cache_parse(name->s, NULL))
		return false;
	AUTO_FD fd = open_or_create(w->account_fd, name->s, PRIVATE_MODE);

	if (hand_over(fd, user))
		(void)fchmod(fd, PRIVATE_MODE);
	snprintf(path, KEEPER_TEXT_MAX, "%s/%s", w->account_path, name->s);
	return true;
}

/* An earlier supervisor with this pid may have left one. */
bool workdirs_create_tmpdir(struct workdirs *w, const struct job_user *user, struct os_error *error)
{
	snprintf(w->tmpdir_name, sizeof(w->tmpdir_name), "tmp.%d", (int)getpid());
	discard(w, w->work_fd, w->tmpdir_name);
	AUTO_FD guard = open_or_create(w->work_fd, w->tmpdir_name, PRIVATE_MODE);
	AUTO_FD inner = guard < 0 ? -1 : open_or_create(guard, TMPDIR_INNER_NAME, PRIVATE_MODE);

	return (hand_over(inner, user) && hand_over(guard, user)) ||
	       os_error_set(error, "mkdir TMPDIR in", w->root);
}

/* A rename costs a twentieth of creating and removing a directory. */
static bool prepare_private(struct workdirs *w, const char *name, const struct job_user *user)
{
	const bool reused = w->private_name[0] != '\0' &&
			    renameat(w->account_fd, w->private_name, w->account_fd, name) == 0;

	if (!reused)
		discard_private_name(w);
	snprintf(w->private_name, sizeof(w->private_name), "%s", name);
	return reused || create_workdir(w, name, user);
}

bool workdirs_prepare(struct workdirs *w, const struct assignment *assignment,
		      const struct job_user *user, char path[KEEPER_TEXT_MAX],
		      struct os_error *error)
{
	const struct attempt attempt = assignment->attempt;
	char name[sizeof(w->private_name)];
	struct stat st;
	bool ready;

	if (assignment->run == 0) {
		const int len = snprintf(name, sizeof(name), "%s.%u.%u", id_text(attempt.job).s,
					 attempt.step, attempt.number);

		if (w->is_locked)
			snprintf(name + len, sizeof(name) - (size_t)len, ".%d", (int)getpid());
		ready = prepare_private(w, name, user);
	} else {
		snprintf(name, sizeof(name), "%s.%u", id_text(attempt.job).s, assignment->run);
		ready = assignment->creates_workdir
				? create_workdir(w, name, user)
				: fstatat(w->account_fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
	}
	snprintf(path, KEEPER_TEXT_MAX, "%s/%s", w->account_path, name);
	return ready || os_error_set(error, "mkdir", path);
}

static bool is_reusable(const struct workdirs *w)
{
	DIR *directory = directory_list(w->account_fd, w->private_name);
	uint32_t count = 0;
	struct stat st;

	if (directory == NULL)
		return false;
	while (count <= 2 && readdir(directory) != NULL)
		count++;
	const bool reusable = count == 2 && fstat(dirfd(directory), &st) == 0 &&
			      st.st_uid == w->uid && (st.st_mode & 07777) == PRIVATE_MODE;

	closedir(directory);
	return reusable;
}

static void discard_scratch(const void *context, int parent, const char *name, int fd)
{
	(void)fd;
	discard(context, parent, name);
}

static void trim_image_caches(const struct workdirs *w, bool is_disk_low)
{
	image_caches_trim(&(struct image_caches){.accounts_fd = w->work_fd,
						 .subdirectory = IMAGE_CACHE_NAME,
						 .is_disk_low = is_disk_low,
						 .remove = discard_scratch,
						 .context = w});
}

void workdirs_trim_image_caches(const struct workdirs *w)
{
	trim_image_caches(w, true);
}

static void clean_image_caches(const struct workdirs *w)
{
	image_scratch_sweep_account(w->account_fd, IMAGE_CACHE_NAME, discard_scratch, w);
	trim_image_caches(w, false);
}

struct kept_name {
	char s[80];
};

/* Without dots, so that it matches no workdir's pattern. */
static struct kept_name kept_name(const char *prefix, struct attempt attempt)
{
	struct kept_name name;

	snprintf(name.s, sizeof(name.s), "%s%s_%u_%u", prefix, id_text(attempt.job).s, attempt.step,
		 attempt.number);
	return name;
}

bool workdirs_keep_private(struct workdirs *w, struct attempt attempt, bool is_cache,
			   char path[KEEPER_TEXT_MAX])
{
	const struct kept_name unpacked = kept_name(LAUNCHER_UNPACKED_PREFIX, attempt);
	const struct kept_name name =
		is_cache ? kept_name(LAUNCHER_CACHED_PREFIX, attempt) : unpacked;
	const char *current = basename(path);
	const bool is_private = w->private_name[0] != '\0' && strcmp(current, w->private_name) == 0;

	if (!is_private && strcmp(current, unpacked.s) != 0)
		return false;
	if (strcmp(current, name.s) == 0)
		return true;
	if (renameat(w->account_fd, current, w->account_fd, name.s) != 0)
		return false;
	if (is_private)
		w->private_name[0] = '\0';
	snprintf(path, KEEPER_TEXT_MAX, "%s/%s", w->account_path, name.s);
	return true;
}

void workdirs_discard_kept(const struct workdirs *w, struct attempt attempt)
{
	discard(w, w->account_fd, kept_name(LAUNCHER_UNPACKED_PREFIX, attempt).s);
}

/* `attempt` is JOB_STEP_NUMBER. */
static bool spool_lacks(int spool_fd, const char *attempt, const char *file)
{
	char path[2 * (NAME_MAX + 1)];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", attempt, file);
	for (char *c = path; (c = strchr(c, '_'));)
		*c = '.';
	return fstatat(spool_fd, path, &st, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT;
}

/* The keeper creates the marker only after the job's end, but before the agent writes the status. */
static bool is_evicted(int spool_fd, const char *attempt)
{
	if (spool_lacks(spool_fd, attempt, RESULTS_FILE))
		return true;
	return !spool_lacks(spool_fd, attempt, "status") &&
	       spool_lacks(spool_fd, attempt, UNPACKED_DIRECTORY);
}

void workdirs_end_job(struct workdirs *w)
{
	if (w->uses_image_cache)
		clean_image_caches(w);
	w->uses_image_cache = false;
	if (w->tmpdir_name[0] != '\0')
		discard(w, w->work_fd, w->tmpdir_name);
	w->tmpdir_name[0] = '\0';
	if (w->private_name[0] != '\0' && !is_reusable(w))
		discard_private_name(w);
}

/* A lock does not conflict with its own holder, so our own workdir seems to have lost its owner. */
static bool has_lost_owner(const struct workdirs *w, const char *name)
{
	if ((fnmatch(OWNED_PATTERN, name, 0) != 0 && fnmatch(TMPDIR_PATTERN, name, 0) != 0) ||
	    strcmp(name, w->private_name) == 0)
		return false;
	struct flock lock = owner_lock((pid_t)strtol(strrchr(name, '.') + 1, NULL, 10), F_WRLCK);

	return fcntl(w->work_fd, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
}

/* With `spool_fd` -1, all private workdirs are unused. */
static bool is_unused(const struct workdirs *w, const char *name, int spool_fd)
{
	struct stat st;

	if (text_has_prefix(name, LAUNCHER_UNPACKED_PREFIX))
		return spool_fd >= 0 &&
		       spool_lacks(spool_fd, name + strlen(LAUNCHER_UNPACKED_PREFIX), RESULTS_FILE);
	if (text_has_prefix(name, LAUNCHER_CACHED_PREFIX))
		return spool_fd >= 0 && is_evicted(spool_fd, name + strlen(LAUNCHER_CACHED_PREFIX));
	if (fnmatch(PRIVATE_PATTERN, name, 0) == 0 || fnmatch(TMPDIR_PATTERN, name, 0) == 0)
		return spool_fd < 0 || has_lost_owner(w, name);
	if (fnmatch(WORKDIR_PATTERN, name, 0) != 0 && !owner_cache_parse(name, NULL))
		return false;
	return spool_fd >= 0 && fstatat(spool_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0 &&
	       errno == ENOENT;
}

static void discard_unused(const struct workdirs *w, int spool_fd)
{
	DIR *accounts = directory_list(w->work_fd, ".");
	const struct dirent *entry;

	while (accounts != NULL && (entry = readdir(accounts)) != NULL) {
		if (fnmatch(TMPDIR_PATTERN, entry->d_name, 0) == 0) {
			if (is_unused(w, entry->d_name, spool_fd))
				discard(w, w->work_fd, entry->d_name);
			continue;
		}
		DIR *account =
			entry->d_name[0] == '.' ? NULL : directory_list(w->work_fd, entry->d_name);

		if (account == NULL)
			continue;
		while ((entry = readdir(account)) != NULL)
			if (is_unused(w, entry->d_name, spool_fd))
				discard(w, dirfd(account), entry->d_name);
		image_scratch_sweep_account(dirfd(account), IMAGE_CACHE_NAME, discard_scratch, w);
		closedir(account);
	}
	if (accounts != NULL)
		closedir(accounts);
}

void workdirs_discard_unused(const struct workdirs *w, int spool_fd)
{
	if (spool_fd >= 0)
		discard_unused(w, spool_fd);
}

void workdirs_discard_private(const struct workdirs *w)
{
	discard_unused(w, -1);
}

/* Its private workdir, or the one that its steps share. */
static bool is_workdir_of(const char *name, struct attempt attempt)
{
	char prefix[80];

	if (!text_has_prefix(name, id_text(attempt.job).s))
		return false;
	snprintf(prefix, sizeof(prefix), "%s.%u.%u.", id_text(attempt.job).s, attempt.step,
		 attempt.number);
	return fnmatch(PRIVATE_PATTERN, name, 0) != 0 || text_has_prefix(name, prefix);
}

static void measure_account(DIR *account, struct attempt attempt, struct tree_usage *usage)
{
	for (const struct dirent *entry; (entry = readdir(account)) != NULL;)
		if (is_workdir_of(entry->d_name, attempt))
			tree_usage_add(dirfd(account), entry->d_name, usage);
	image_scratch_measure(dirfd(account), IMAGE_CACHE_NAME, attempt, usage);
}

/* Other accounts are not searched, because their users could create the job's names there. */
void workdirs_measure(const struct workdirs *w, struct attempt attempt, uid_t uid, pid_t supervisor,
		      struct tree_usage *usage)
{
	char name[16], tmpdir[sizeof(w->tmpdir_name)];
	struct stat work;

	snprintf(name, sizeof(name), "%u", (unsigned)uid);
	DIR *account = directory_list(w->work_fd, name);

	if (account != NULL) {
		measure_account(account, attempt, usage);
		closedir(account);
	}
	snprintf(tmpdir, sizeof(tmpdir), "tmp.%d", (int)supervisor);
	tree_usage_add(w->work_fd, tmpdir, usage);
	if (fstat(w->work_fd, &work) == 0)
		unlinked_files_add(supervisor, work.st_dev, usage);
}

static void measure_cache_in(const struct workdirs *w, const char *account,
			     const struct owner_cache_name *name, struct tree_usage *usage)
{
	AUTO_FD account_fd = directory_open(w->work_fd, account);

	if (account_fd >= 0 && owner_cache_parse(name->s, NULL))
		tree_usage_add(account_fd, name->s, usage);
}

void workdirs_measure_cache(const struct workdirs *w, const struct owner_cache_name *name,
			    uid_t uid, struct tree_usage *usage)
{
	char account[16];

	snprintf(account, sizeof(account), "%u", (unsigned)uid);
	measure_cache_in(w, account, name, usage);
}

void workdirs_measure_any_cache(const struct workdirs *w, const struct owner_cache_name *name,
				struct tree_usage *usage)
{
	DIR *accounts = directory_list(w->work_fd, ".");
	uint32_t uid;

	if (accounts == NULL)
		return;
	for (const struct dirent *entry; (entry = readdir(accounts)) != NULL;)
		if (text_to_u32(entry->d_name, &uid) == OK)
			measure_cache_in(w, entry->d_name, name, usage);
	closedir(accounts);
}

void workdirs_name_private(const char *root, struct attempt attempt, uid_t uid, pid_t supervisor,
			   struct file_ownership *out)
{
	snprintf(out->workdir, sizeof(out->workdir), "%s/work/%u/%s.%u.%u.%d", root, (unsigned)uid,
		 id_text(attempt.job).s, attempt.step, attempt.number, (int)supervisor);
	snprintf(out->tmpdir, sizeof(out->tmpdir), "%s/work/tmp.%d", root, (int)supervisor);
}

[[noreturn]] void workdirs_become_cleaner(const struct workdirs *w)
{
	char trash[sizeof(w->root) + 8];

	if (w->root[0] == '\0')
		_exit(EXIT_SUCCESS);
	snprintf(trash, sizeof(trash), "%s/trash", w->root);
	process_become_helper("witan-cleaner");
	const int fd = directory_open(AT_FDCWD, trash);

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 && !tree_empty(fd))
		fprintf(stderr, "cannot empty the trash: path=%s why=\"%s\"\n", trash,
			errno == EBUSY ? "a file system is mounted in it" : strerror(errno));
	_exit(EXIT_SUCCESS);
}
