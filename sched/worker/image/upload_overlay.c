/* The supervisor itself enters the overlay, so that it saves what the command sees. The changes lie in
 * the covered directory, which is removed like that of any job. */
#include "sched/worker/image/upload_overlay.h"

#include <fcntl.h>
#include <sched.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/image/container.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/fingerprint.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/image/joins.h"
#include "sched/worker/report/disk_room.h"
#include "sched/worker/report/report.h"

#define ENTRY        "entry"    /* in the scratch directory */
#define OVERLAY_ROOM (1u << 20) /* for its directories */
/* For `job exec`, in place of the upload's key. */
#define COPY_KEY "copy"

static struct cache cache;
static struct scratch joins = {.fd = -1};
static int entry_fd = -1;

/* A trial, because a process cannot leave a user namespace that turns out to be useless. Without
 * extended attributes, the job could not replace a directory. */
static bool has_overlays(void)
{
	const struct cache job_directory = {.fd = AT_FDCWD};
	struct scratch trial;

	if (!scratch_open(&job_directory, "overlay", false, &trial))
		return report_errno("write to the job's directory", "");
	const int fd =
		overlay_open(&(struct overlay){&cache, &(struct cache_key){"."}, 1, "."}, trial.fd);
	const bool works = fd >= 0 && fsetxattr(fd, "user.witan", "", 0, 0) == 0;

	fd_close(fd);
	scratch_remove(&job_directory, &trial);
	return works;
}

static void make_room(uint64_t size)
{
	if (!disk_has_room(cache.fd, size))
		(void)cache_trim(&cache, 0);
}

static bool add_entry(const struct scratch *scratch, const char *key,
		      const struct overlay_upload *upload)
{
	(void)cache_trim(&cache, cache.quota - upload->size);
	make_room(upload->size);
	if (fchdir(scratch->fd) != 0 || !container_enter_directory(ENTRY "/" IMAGE_ROOT))
		return false;
	if (!upload->unpack())
		return false;
	AUTO_FD unpacked = directory_open(scratch->fd, ENTRY);

	if (fingerprint_store(unpacked))
		entry_fd = cache_add(&cache, scratch, ENTRY, key, upload->size);
	if (entry_fd < 0)
		return report_errno("add the upload to the cache", "");
	(void)cache_trim(&cache, cache.quota);
	return true;
}

/* May change the current directory. */
static bool entry_is_intact(const struct overlay_upload *upload)
{
	if (entry_fd < 0 || !fingerprint_matches(entry_fd))
		return false;
	return !upload->has_content ||
	       (chdir(fd_path(entry_fd, IMAGE_ROOT).s) == 0 && upload->has_content());
}

/* Running jobs may use the entry, so it gets a key that nobody asks for, and is the next to go. */
static bool discard_entry(const char *key)
{
	const struct timespec oldest[2] = {{0}};
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	if (renameat(cache.fd, key, cache.fd, cache_key(bytes_of(random, sizeof(random))).s) != 0)
		return report_errno("replace the upload in the cache", "");
	(void)futimens(entry_fd, oldest);
	close(entry_fd);
	entry_fd = -1;
	return true;
}

/* Of the jobs that start together, one unpacks and the others wait. */
static bool renew_entry(const char *key, const struct overlay_upload *upload)
{
	struct scratch scratch;

	fd_close(entry_fd);
	entry_fd = -1;
	if (!scratch_open(&cache, key, true, &scratch))
		return report_errno("create a directory in the cache", "");
	entry_fd = cache_use(&cache, key);
	bool ok = entry_fd < 0 || entry_is_intact(upload) || discard_entry(key);

	if (ok && entry_fd < 0)
		ok = add_entry(&scratch, key, upload);
	scratch_remove(&cache, &scratch);
	return ok;
}

static bool use_entry(const char *key, const struct overlay_upload *upload)
{
	AUTO_FD job_directory = directory_open(AT_FDCWD, ".");
	const bool is_cached = entry_is_intact(upload) || renew_entry(key, upload);
	const bool is_back =
		fchdir(job_directory) == 0 || report_errno("enter the job's directory", "");

	return is_cached && is_back;
}

static bool mount_entry(const struct cache_key *key)
{
	struct stat covered = {.st_mode = S_IRWXU};

	(void)stat(".", &covered);
	if (!overlay_unshare(id_range_is_entered(), geteuid(), getegid()))
		return false;
	if (!overlay_mount(&(struct overlay){&cache, key, 1, IMAGE_ROOT}))
		return false;
	(void)chmod(".", covered.st_mode & ALLPERMS);
	return true;
}

bool upload_overlay_create(const struct image_plan *plan, const struct overlay_upload *upload)
{
	struct cache_key key = cache_key_of("upload %s %u", blob_id_text(upload->id).s, getegid());
	char directory[PATH_MAX];
	bool ok;

	if (!cache_open(&cache, plan->owner))
		return false;
	const bool fits = upload->size <= cache.quota;

	entry_fd = cache_use(&cache, key.s);
	make_room(OVERLAY_ROOM);
	if (fits && has_overlays()) {
		ok = use_entry(key.s, upload) && mount_entry(&key);
	} else {
		report_hint("the job got a copy of its upload, because %s",
			    fits ? "overlays do not work on this worker"
				 : "that exceeds this worker's image_cache_max");
		key = (struct cache_key){COPY_KEY};
		ok = upload->unpack();
	}
	if (!ok || plan->reference) /* `job exec` then enters the container */
		return ok;
	cache_unset_variables();
	if (!getcwd(directory, sizeof(directory)) || !joins_open_scratch(&cache, &joins))
		return report_errno("create a directory in the cache", "");
	return joins_accept(&joins, directory, key);
}

void upload_overlay_enter_changes(void)
{
	/* With a copy in place of the overlay, these names could be the upload's. */
	if (access("work/work", F_OK) == 0)
		(void)!chdir(OVERLAY_UPPER);
}

void upload_overlay_release(void)
{
	if (joins.fd >= 0)
		scratch_remove(&cache, &joins);
	if (entry_fd < 0)
		return;
	close(entry_fd);
	cache_trim_if_due(&cache);
}

bool upload_overlay_join(const struct image_plan *plan)
{
	struct join_target target;

	if (!cache_open(&cache, plan->owner))
		return false;
	cache_unset_variables();
	joins_await(&cache, "files", &target);
	if (strcmp(target.key.s, COPY_KEY) == 0)
		return true;
	if (setns(target.pid_fd, CLONE_NEWUSER | CLONE_NEWNS) != 0)
		return report_errno("enter the job's overlay", "");
	return container_enter_directory(target.directory);
}
