/* The supervisor holds the cache's locks and stays outside the container, which its child creates. */
#include "sched/worker/image/attempt_image.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/worker/image/contents.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/id_filter.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/image/joins.h"
#include "sched/worker/image/pull.h"
#include "sched/worker/report/report.h"

struct attempt_image {
	const struct image_plan *plan;
	struct cache cache;
	struct source source;
	struct pulled_image image;
	struct image_user user;
	struct binds binds;
	struct scratch root;
	int mount_namespace_fd; /* -1: none */
};

/* Without the digest, which is long and which `job show` has. */
static bool report_image(const struct attempt_image *job, const char *cause)
{
	const size_t digest_len = job->source.reference.digest.len;

	return report("image %.*s: %s",
		      (int)(strlen(job->plan->reference) - (digest_len ? digest_len + 1 : 0)),
		      job->plan->reference, cause);
}

static bool find_digest(struct attempt_image *job)
{
	struct pull_error error = {0};

	if (!source_init(&job->source, job->plan->reference, &error))
		return report_image(job, error.text);
	if (job->source.digest[0])
		return true;
	job->source.allows_stale = job->plan->allows_stale;
	if (!source_open(&job->source, &job->cache, &error))
		return report_image(job, error.text);
	source_close(&job->source);
	return true;
}

/* Returns NULL on failure. */
static struct attempt_image *open_image(const struct image_plan *plan)
{
	static struct attempt_image job;

	job.plan = plan;
	job.mount_namespace_fd = -1;
	if (!cache_open(&job.cache, plan->owner))
		return NULL;
	return find_digest(&job) ? &job : NULL;
}

static enum image_owners choose_owners(const struct image_plan *plan)
{
	if (!id_range_is_entered())
		return OWNERS_DROPPED;
	/* There chown would fail, whereas with one user it is ignored. */
	for (uint32_t i = 0; i < plan->mount_count; i++)
		if (!plan->mounts[i].read_only && !id_range_applies_to(plan->mounts[i].host))
			return OWNERS_DROPPED;
	if (!plan->user[0])
		return OWNERS_KEPT_IF_ROOT;
	return image_user_is_root(plan->user) ? OWNERS_KEPT : OWNERS_DROPPED;
}

static bool pull_image(struct attempt_image *job)
{
	struct pull_error error = {0};
	const bool ok = pull_if_missing(&job->source, &job->cache, choose_owners(job->plan),
					&job->image, &error);

	source_drop_login();
	return ok || report_image(job, error.text);
}

bool attempt_image_print_digest(const struct image_plan *plan)
{
	id_range_enter();
	struct attempt_image *job = open_image(plan);

	if (!job || (plan->resolver_pulls && !pull_image(job)))
		return false;
	return dprintf(STDOUT_FILENO, "%s%s", job->source.digest,
		       job->source.is_stale ? IMAGE_STALE_SUFFIX : "") > 0;
}

static bool find_user(struct attempt_image *job)
{
	const char *name = job->plan->user[0] ? job->plan->user : job->image.config.user;

	return image_user_find(job->image.fd, name, &job->user);
}

/* An image's own command expects the image's directory, and a job's command the job's files. */
static const char *start_directory(const struct attempt_image *job, char *const *command)
{
	const char *own = job->image.config.directory;

	if (job->plan->workdir[0])
		return job->plan->workdir;
	if (!command[0])
		return own[0] ? own : job->plan->uses_job_directory ? CONTAINER_JOB_DIRECTORY : "/";
	return own[0] && !job->plan->uses_job_directory ? own : CONTAINER_JOB_DIRECTORY;
}

struct attempt_image *attempt_image_prepare(const struct image_plan *plan)
{
	struct attempt_image *job = open_image(plan);

	if (!job)
		return NULL;
	if (!plan->is_swept)
		cache_sweep(&job->cache);
	if (plan->is_stale)
		report("warning: the registry of %.*s did not answer, so this job runs the image "
		       "that the tag last named (%.19s)",
		       BYTES_ARG(job->source.reference.name), job->source.digest);
	if (!pull_image(job) || !find_user(job))
		return NULL;
	if (!joins_open_scratch(&job->cache, &job->root)) {
		report_errno("create the container's root", "");
		return NULL;
	}
	return job;
}

int attempt_image_watch_switches(const struct attempt_image *job)
{
	return job->image.stack.has_owners ? -1 : id_filter_watch_switches(&job->user);
}

/* On the worker, the directory above and the rules of /proc still keep other accounts out. */
static void share_with_other_users(const struct image_plan *plan)
{
	mode_t mode = 0777;
	struct statfs fs;
	struct stat st;

	/* `cp -a . PATH` would give that mode to a directory of the worker. */
	for (uint32_t i = 0; i < plan->mount_count; i++)
		if (!plan->mounts[i].read_only)
			mode = 0755;
	(void)chmod(".", mode);
	/* Opening /dev/stdout or a secret's /dev/fd/N checks these modes.
	 * UPGRADE_FROM(0.6.0): a pipe's other bits stay only for sched/worker/os/end_mark.h. */
	for (int fd = 0; fd < (int)(SECRET_FIRST_FD + SECRETS_MAX); fd++)
		if (fstatfs(fd, &fs) == 0 && fs.f_type == PIPEFS_MAGIC && fstat(fd, &st) == 0)
			(void)fchmod(fd, (st.st_mode & ALLPERMS) | 0666);
		else if (fcntl(fd, F_GET_SEALS) > F_SEAL_SEAL) /* which any file on a tmpfs has */
			(void)fchmod(fd, 0444);
}

static bool create_container(struct attempt_image *job, const char *directory)
{
	for (uint32_t i = 0; i < job->plan->mount_count; i++) {
		const struct image_mount *mount = &job->plan->mounts[i];

		binds_add(&job->binds, mount->host, mount->path, mount->read_only);
	}
	if (job->image.stack.has_owners)
		share_with_other_users(job->plan);
	if (!container_create(&job->cache, &job->image.stack, &job->root, &job->user, &job->binds))
		return false;
	if (!container_enter_directory(directory))
		return false;
	return joins_accept(&job->root, directory, job->image.key) && image_user_restrict();
}

char **attempt_image_enter(struct attempt_image *job, char **command)
{
	if (!contents_prepare(&job->image.config, &job->user, &job->binds))
		return NULL;
	const char **argv = image_config_argv(&job->image.config, job->plan->entrypoint, command);

	if (!argv[0])
		report_image(job, "it has no command of its own; give one after --");
	else if (create_container(job, start_directory(job, command)))
		return (char **)argv;
	free(argv);
	return NULL;
}

void attempt_image_keep_mounted(struct attempt_image *job, int pid)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/ns/mnt", pid);
	job->mount_namespace_fd = open(path, O_RDONLY | O_CLOEXEC);
}

bool attempt_image_enter_beside(struct attempt_image *job, char *const *command)
{
	if (!contents_prepare(&job->image.config, &job->user, &job->binds))
		return false;
	if (!container_join_mounts(job->mount_namespace_fd, &job->image.stack))
		return false;
	return container_enter_directory(start_directory(job, command)) && image_user_restrict();
}

void attempt_image_refuse_joins(const struct attempt_image *job)
{
	joins_refuse(&job->root);
}

static void unmount_root(struct attempt_image *job)
{
	fd_close(job->mount_namespace_fd);
	job->mount_namespace_fd = -1;
}

void attempt_image_empty_root(struct attempt_image *job)
{
	unmount_root(job);
	(void)tree_empty(job->root.fd);
}

void attempt_image_remove(struct attempt_image *job)
{
	if (job->image.stack.has_owners)
		(void)!chown(".", 0, 0); /* the next step enters it as the account */
	unmount_root(job);
	scratch_remove(&job->cache, &job->root);
	pulled_image_release(&job->image);
	cache_trim_if_due(&job->cache);
}

bool attempt_image_join(const struct image_plan *plan)
{
	struct attempt_image *job = open_image(plan);
	struct join_target target;

	if (!job)
		return false;
	joins_await(&job->cache, "container", &target);
	source_drop_login();
	if (!pulled_image_open(&job->image, &job->cache, target.key))
		return report("the job's container has ended");
	if (!find_user(job) || !contents_prepare(&job->image.config, &job->user, &job->binds))
		return false;
	if (!container_join(target.pid_fd))
		return false;
	return container_enter_directory(target.directory) && image_user_restrict();
}

void attempt_image_remove_abandoned(const struct image_plan *plan)
{
	struct cache cache;

	if (!cache_open(&cache, plan->owner))
		return;
	cache_sweep(&cache);
	close(cache.fd);
}
