/* witan-image: runs a job's command in a container image, as the job's account. See README.md.
 *
 *     witan-image run REFERENCE [OPTION]... -- [COMMAND]...
 *     witan-image join REFERENCE [OPTION]... -- COMMAND...     in the attempt's container
 *     witan-image resolve REFERENCE [OPTION]...     print the digest
 *     witan-image check                             test the kernel */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/proto/rpc.h"
#include "sched/archive/report.h"
#include "sched/image/command.h"
#include "sched/image/contents.h"
#include "sched/image/files.h"
#include "sched/image/pull.h"

#define NOBODY          65534
#define CHECK_TIMEOUT_S 5
/* In a container's scratch directory once it is ready: the process that others can join. */
#define PID_FILE "pid"

struct invocation {
	const char *reference, *entrypoint, *workdir, *owner;
	bool uses_job_directory;
	char **command;

	struct cache cache;
	struct source source;
	int image_fd;
	struct image_config config;
	struct image_user user;
	struct binds binds;
};

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

static bool add_mount(struct binds *binds, const char *text)
{
	struct image_mount mount;
	const char *problem = image_mount_parse(bytes_str(text), &mount);

	if (!problem)
		binds_add(binds, mount.host, mount.path, mount.read_only);
	return !problem || report("%s", problem);
}

static bool parse_options(char **word, struct invocation *job, struct binds *mounts)
{
	for (; *word && strcmp(*word, "--") != 0; word++) {
		const char *option = *word;

		if (strcmp(option, "--job-directory") == 0)
			job->uses_job_directory = true;
		else if (word[1] && strcmp(option, "--entrypoint") == 0)
			job->entrypoint = *++word;
		else if (word[1] && strcmp(option, "--workdir") == 0)
			job->workdir = *++word;
		else if (word[1] && strcmp(option, "--owner") == 0)
			job->owner = *++word;
		else if (!word[1] || strcmp(option, "--mount") != 0)
			return report("unknown option %s; see " IMAGE_HELPER "(1)", option);
		else if (!add_mount(mounts, *++word))
			return false;
	}
	job->command = word + (*word != NULL);
	if (job->command[0] && !job->command[0][0] && !job->command[1])
		job->command++; /* how a job says that it has no command */
	return true;
}

/* Without the digest, which is long and which `job show` has. */
static bool report_image(const struct invocation *job, const char *cause)
{
	const size_t digest_len = job->source.reference.digest.len;

	return report("image %.*s: %s",
		      (int)(strlen(job->reference) - (digest_len ? digest_len + 1 : 0)),
		      job->reference, cause);
}

static bool find_digest(struct invocation *job)
{
	struct pull_error error = {0};

	if (!source_init(&job->source, job->reference, &error))
		return report_image(job, error.text);
	if (job->source.digest[0])
		return true;
	if (!source_open(&job->source, &job->cache, &error))
		return report_image(job, error.text);
	source_close(&job->source);
	return true;
}

static bool load_image(struct invocation *job)
{
	struct buffer text;

	buffer_init(&text, IMAGE_CONFIG_MAX);
	const bool ok = file_read_at(job->image_fd, IMAGE_CONFIG, &text) &&
			image_config_parse(buffer_bytes(&text), &job->config);

	buffer_fini(&text);
	if (!ok)
		return report("the cached image is damaged; remove %s/%s", job->cache.path,
			      source_key(&job->source).s);
	return image_user_find(job->image_fd, job->config.user, &job->user) &&
	       contents_prepare(&job->config, &job->user, &job->binds);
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
static const char *start_directory(const struct invocation *job)
{
	const char *own = job->config.directory;

	if (job->workdir[0])
		return job->workdir;
	if (!job->command[0])
		return own[0] ? own : job->uses_job_directory ? CONTAINER_JOB_DIRECTORY : "/";
	return own[0] && !job->uses_job_directory ? own : CONTAINER_JOB_DIRECTORY;
}

/* Returns a wait status. */
static int run_in_container(struct invocation *job, const struct scratch *scratch)
{
	const char **argv = image_config_argv(&job->config, job->entrypoint, job->command);
	int status = W_EXITCODE(EXIT_RUN_FAILED, 0);
	char pid[16];

	snprintf(pid, sizeof(pid), "%d", (int)getpid());
	if (!argv[0])
		report_image(job, "it has no command of its own; give one after --");
	else if (container_create(&job->cache, source_key(&job->source).s, scratch, &job->user,
				  &job->binds) &&
		 container_enter_directory(start_directory(job)) &&
		 (symlinkat(pid, scratch->fd, PID_FILE) == 0 ||
		  report("cannot register the container: %s", strerror(errno))))
		status = command_run(argv);
	free(argv);
	return status;
}

static int run(struct invocation *job, const struct binds *mounts)
{
	struct pull_error error = {0};
	struct scratch scratch;

	cache_sweep(&job->cache);
	job->image_fd = pull_if_missing(&job->source, &job->cache, &error);
	if (job->image_fd < 0) {
		report_image(job, error.text);
		return EXIT_RUN_FAILED;
	}
	if (!load_image(job))
		return EXIT_RUN_FAILED;
	for (uint32_t i = 0; i < mounts->count; i++)
		binds_add(&job->binds, bytes_str(mounts->items[i].host),
			  bytes_str(mounts->items[i].path), mounts->items[i].read_only);
	if (!scratch_open(&job->cache, container_name().s, true, &scratch)) {
		pull_fail_errno(&error, "create the container's root");
		report_image(job, error.text);
		return EXIT_RUN_FAILED;
	}
	const int status = run_in_container(job, &scratch);

	scratch_remove(&job->cache, &scratch);
	close(job->image_fd);
	cache_trim_if_due(&job->cache);
	command_exit_like(status);
}

/* A pidfd of the attempt's witan-image, or -1. Its lock shows that the pid is still its own. */
static int open_container(const struct cache *cache, char directory[PATH_MAX])
{
	char name[128], pid[16] = "", cwd[48];

	snprintf(name, sizeof(name), SCRATCH_PREFIX "%s", container_name().s);
	const int fd = directory_open(cache->fd, name);

	if (fd < 0)
		return -1;
	const int pid_fd = readlinkat(fd, PID_FILE, pid, sizeof(pid) - 1) > 0
				   ? (int)syscall(SYS_pidfd_open, strtol(pid, NULL, 10), 0)
				   : -1;

	snprintf(cwd, sizeof(cwd), "/proc/%s/cwd", pid);
	const bool is_running = pid_fd >= 0 && readlink(cwd, directory, PATH_MAX - 1) > 0 &&
				flock(fd, LOCK_SH | LOCK_NB) != 0;

	close(fd);
	return is_running ? pid_fd : -1;
}

static int join(struct invocation *job)
{
	char directory[PATH_MAX] = "";
	const int pid_fd = open_container(&job->cache, directory);

	job->image_fd = cache_use(&job->cache, source_key(&job->source).s);
	if (pid_fd < 0 || job->image_fd < 0)
		report("the job's container is not running; its image may still be on the way");
	else if (!job->command[0])
		report("missing command");
	else if (load_image(job) && container_join(pid_fd) && container_enter_directory(directory))
		command_exec((const char **)job->command);
	return EXIT_RUN_FAILED;
}

static int check(void)
{
	alarm(CHECK_TIMEOUT_S);
	/* A system can allow root what it denies the accounts of jobs. */
	if (geteuid() == 0 && setgroups(0, NULL) == 0 && setgid(NOBODY) == 0 && setuid(NOBODY) == 0)
		prctl(PR_SET_DUMPABLE, 1); /* or its files in /proc would stay root's */
	_exit(container_check() ? EXIT_OK : EXIT_ERROR);
}

int main(int argc, char **argv)
{
	static struct invocation job = {.entrypoint = "", .workdir = "", .owner = ""};
	static struct binds mounts;
	const char *mode = argc > 1 ? argv[1] : "";

	close(IMAGE_HELPER_FD);
	prctl(PR_SET_NAME, IMAGE_HELPER);
	if (strcmp(mode, "check") == 0)
		return check();
	if (argc < 3 ||
	    (strcmp(mode, "run") != 0 && strcmp(mode, "join") != 0 &&
	     strcmp(mode, "resolve") != 0) ||
	    !getenv(IMAGE_CACHE_VARIABLE)) {
		report(IMAGE_HELPER " is started by witan; see " IMAGE_HELPER "(1)");
		return EXIT_USAGE;
	}
	job.reference = argv[2];
	if (!parse_options(argv + 3, &job, &mounts) ||
	    !cache_open(&job.cache, variable(IMAGE_CACHE_VARIABLE), job.owner,
			strtoull(variable(IMAGE_QUOTA_VARIABLE), NULL, 10)) ||
	    !find_digest(&job))
		return EXIT_RUN_FAILED;
	if (strcmp(mode, "resolve") == 0)
		return fd_write_all(STDOUT_FILENO, bytes_str(job.source.digest)) ? EXIT_OK
										 : EXIT_RUN_FAILED;
	return strcmp(mode, "join") == 0 ? join(&job) : run(&job, &mounts);
}
