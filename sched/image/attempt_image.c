/* The supervisor holds the cache's locks and stays outside the container, which its child creates. */
#include "sched/image/attempt_image.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/image/contents.h"
#include "sched/image/files.h"
#include "sched/image/id_filter.h"
#include "sched/image/id_range.h"
#include "sched/image/pull.h"
#include "sched/proto/exec_options.h"
#include "sched/report/report.h"

/* Symbolic links in a container's scratch directory once it is ready: the process that others can
 * join, the directory in which its command started, and the key of its image. */
#define PID_LINK       "pid"
#define DIRECTORY_LINK "directory"
#define IMAGE_LINK     "image"

#define JOIN_POLL_MS   50
#define JOIN_NOTICE_MS 2000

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

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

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
	const uint64_t quota = strtoull(variable(IMAGE_QUOTA_VARIABLE), NULL, 10);

	job.plan = plan;
	job.mount_namespace_fd = -1;
	if (!cache_open(&job.cache, variable(IMAGE_CACHE_VARIABLE), plan->owner, quota))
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

struct container_name {
	char s[96];
};

/* Of the attempt, so that `job exec` can find it. */
static struct container_name container_name(void)
{
	struct container_name name;

	if (getenv("WITAN_JOB"))
		snprintf(name.s, sizeof(name.s), "%.40s.%.12s.%.12s", variable("WITAN_JOB"),
			 variable("WITAN_STEP"), variable("WITAN_ATTEMPT"));
	else
		snprintf(name.s, sizeof(name.s), "%d", (int)getpid());
	return name;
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
	struct pull_error error = {0};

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
	if (!scratch_open(&job->cache, container_name().s, true, &job->root)) {
		pull_fail_errno(&error, "create the container's root");
		report_image(job, error.text);
		return NULL;
	}
	return job;
}

int attempt_image_watch_switches(const struct attempt_image *job)
{
	return job->image.stack.has_owners ? -1 : id_filter_watch_switches(&job->user);
}

static bool accept_joins(const struct attempt_image *job, const char *directory)
{
	char pid[16];

	snprintf(pid, sizeof(pid), "%d", (int)getpid());
	if (symlinkat(directory, job->root.fd, DIRECTORY_LINK) != 0 ||
	    symlinkat(job->image.key.s, job->root.fd, IMAGE_LINK) != 0 ||
	    symlinkat(pid, job->root.fd, PID_LINK) != 0)
		return report("cannot register the container: %s", strerror(errno));
	return true;
}

/* On the worker, the directory above and the rules of /proc still keep other accounts out. */
static void share_with_other_users(const struct image_plan *plan)
{
	mode_t mode = 0777;
	struct statfs fs;

	/* `cp -a . PATH` would give that mode to a directory of the worker. */
	for (uint32_t i = 0; i < plan->mount_count; i++)
		if (!plan->mounts[i].read_only)
			mode = 0755;
	(void)chmod(".", mode);
	/* Opening /dev/stdout or a secret's /dev/fd/N checks these modes. */
	for (int fd = 0; fd < (int)(SECRET_FIRST_FD + SECRETS_MAX); fd++)
		if (fstatfs(fd, &fs) == 0 && fs.f_type == PIPEFS_MAGIC)
			(void)fchmod(fd, 0666);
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
	return accept_joins(job, directory) && image_user_restrict();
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

void attempt_image_refuse_joins(const struct attempt_image *job)
{
	(void)unlinkat(job->root.fd, PID_LINK, 0);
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

/* A pidfd of the container's process, or -1. */
static int open_container_process(int root_fd, char directory[PATH_MAX])
{
	char pid[16] = "", cwd[48];

	if (readlinkat(root_fd, PID_LINK, pid, sizeof(pid) - 1) <= 0)
		return -1;
	snprintf(cwd, sizeof(cwd), "/proc/%s/cwd", pid);
	/* A container of 0.3.0 has no such link, and its process stays in that directory. */
	if (readlinkat(root_fd, DIRECTORY_LINK, directory, PATH_MAX - 1) <= 0 &&
	    readlink(cwd, directory, PATH_MAX - 1) <= 0)
		return -1;
	const int pid_fd = (int)syscall(SYS_pidfd_open, strtol(pid, NULL, 10), 0);

	/* Without the supervisor's lock, the pid may be another process's by now. */
	if (pid_fd >= 0 && flock(root_fd, LOCK_SH | LOCK_NB) == 0) {
		close(pid_fd);
		return -1;
	}
	return pid_fd;
}

/* The session's helper ends this process when the job ends or the client leaves. */
static int await_container(struct attempt_image *job, char directory[PATH_MAX])
{
	char name[128];

	snprintf(name, sizeof(name), SCRATCH_PREFIX "%s", container_name().s);
	for (uint64_t waited_ms = 0;; waited_ms += JOIN_POLL_MS) {
		const int root_fd = directory_open(job->cache.fd, name);

		if (root_fd >= 0) {
			const int pid_fd = open_container_process(root_fd, directory);

			(void)!readlinkat(root_fd, IMAGE_LINK, job->image.key.s,
					  sizeof(job->image.key.s) - 1);
			close(root_fd);
			if (pid_fd >= 0)
				return pid_fd;
		}
		if (waited_ms == JOIN_NOTICE_MS)
			report("waiting for the job's container");
		(void)poll(NULL, 0, JOIN_POLL_MS);
	}
}

bool attempt_image_join(const struct image_plan *plan)
{
	struct attempt_image *job = open_image(plan);
	char directory[PATH_MAX] = "";

	if (!job)
		return false;
	job->image.key = source_key(&job->source); /* a container of 0.3.0 has no IMAGE_LINK */
	const int pid_fd = await_container(job, directory);

	source_drop_login();
	if (!pulled_image_open(&job->image, &job->cache, job->image.key))
		return report("the job's container has ended");
	if (!find_user(job) || !contents_prepare(&job->image.config, &job->user, &job->binds))
		return false;
	if (!container_join(pid_fd))
		return false;
	return container_enter_directory(directory) && image_user_restrict();
}
