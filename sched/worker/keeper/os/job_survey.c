/* The child reads its copy of the keeper's list of children. */
#include "sched/worker/keeper/os/job_survey.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/proto/exec/job_tmpdir.h"
#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/os/image_scratch.h"
#include "sched/worker/os/launcher_socket.h"
#include "sched/worker/os/unlinked_files.h"
#include "sched/worker/spawn/job_dirs.h"

static size_t size_of_survey(uint32_t count)
{
	return sizeof(struct job_survey) + count * sizeof(struct surveyed_job);
}

/* Measures the job, or if `cache` is not "", that. */
static bool ask_launcher(const struct children *c, int fd, const struct child *child,
			 struct owner_cache_name cache, struct tree_usage usages[JOB_DISK_COUNT])
{
	const enum job_disk disk =
		c->disks.sample.launcher_shares_disk ? DISK_OF_DATA : DISK_OF_LAUNCHER;
	struct tree_usage *usage = &usages[disk];
	struct launcher_request request = {.type = LAUNCHER_MEASURE,
					   .force = c->disks.trims_caches[disk],
					   .attempt = child->attempt,
					   .supervisor = child->tree.supervisor,
					   .uid = child->uid,
					   .started_wall_us = usage->old_before_us,
					   .cache = cache};
	struct launcher_reply reply;

	if (!launcher_send_request(fd, &request, NULL) || !launcher_receive_reply(fd, &reply))
		return false;
	usage->bytes += reply.used.bytes;
	usage->inodes += reply.used.inodes;
	usage->shared_bytes += reply.used.shared_bytes;
	usage->uncertain_bytes += reply.used.uncertain_bytes;
	usage->old_bytes += reply.used.old_bytes;
	usage->old_inodes += reply.used.old_inodes;
	return reply.type == LAUNCHER_READY;
}

/* A job that is missing from one measurement would seem to have grown at the next. */
static bool measure_launched_jobs(const struct children *c, struct job_survey *survey)
{
	struct surveyed_job *job = survey->jobs;
	bool is_complete = true;
	int fd = -1;

	for (const struct child *child = LIST_FIRST(&c->running); child && is_complete;
	     child = LIST_NEXT(child, link), job++) {
		if (child->tree.supervisor == 0)
			continue;
		if (fd < 0)
			fd = launcher_client_dial();
		is_complete = fd >= 0;
		if (is_complete && survey->measures_jobs)
			is_complete = ask_launcher(c, fd, child, (struct owner_cache_name){""},
						   job->usage);
		if (is_complete && job->cache.s[0] != '\0')
			is_complete = ask_launcher(c, fd, child, job->cache, job->cache_usage);
	}
	fd_close(fd);
	return is_complete;
}

/* The attempt's directory has its output, and its workdir if that is private. */
static void measure_spool(const struct children *c, const struct child *child,
			  struct tree_usage *usage)
{
	const char *out = child->output.paths[STREAM_OUT];
	char path[PATH_MAX];
	struct stat spool;

	snprintf(path, sizeof(path), "%.*s", (int)(strrchr(out, '/') - out), out);
	tree_usage_add(AT_FDCWD, path, usage);
	if (child->shared_workdir != NULL)
		tree_usage_add(AT_FDCWD, child->shared_workdir, usage);
	if (child->tmpdir_key != 0) {
		snprintf(path, sizeof(path), "%.*s/" TMPDIR_GUARD, (int)job_dirs_data_length(out),
			 out, child->tmpdir_key);
		tree_usage_add(AT_FDCWD, path, usage);
	}
	if (child->tree.supervisor == 0 && stat(c->janitor.spool, &spool) == 0)
		unlinked_files_add(child->tree.leader, spool.st_dev, usage);
	if (child->uses_image_cache && child->tree.supervisor == 0) {
		snprintf(path, sizeof(path), "%s/%u", c->janitor.images, child->cache_uid);
		image_scratch_measure(AT_FDCWD, path, child->attempt, usage);
	}
}

bool job_survey_lists_cache(const struct job_survey *survey, const struct owner_cache_name *cache)
{
	for (uint32_t i = 0; i < survey->count; i++)
		if (strcmp(survey->jobs[i].cache.s, cache->s) == 0)
			return true;
	return false;
}

static void measure_cache(const struct children *c, struct surveyed_job *job)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s" OWNER_CACHE_INNER, c->janitor.spool, job->cache.s);
	tree_usage_add(AT_FDCWD, path, &job->cache_usage[DISK_OF_DATA]);
}

/* Runs in the child. Returns false if a measurement is missing. */
typedef bool survey_task(const struct children *c, struct job_survey *survey);

static bool measure_running(const struct children *c, struct job_survey *survey)
{
	struct surveyed_job *job = survey->jobs;
	const struct child *child;

	if (!measure_launched_jobs(c, survey))
		return false;
	LIST_FOREACH (child, &c->running, link) {
		if (job->cache.s[0] != '\0')
			measure_cache(c, job);
		if (survey->measures_jobs)
			measure_spool(c, child, &job->usage[DISK_OF_DATA]);
		job++;
	}
	return true;
}

static bool measure_own_cache(const struct children *c, struct job_survey *survey)
{
	measure_cache(c, survey->jobs);
	return true;
}

static bool measure_launcher_cache(const struct children *c, struct job_survey *survey)
{
	static const struct child any_job = {.uid = LAUNCHER_ANY_UID};
	AUTO_FD fd = launcher_client_dial();

	return fd >= 0 &&
	       ask_launcher(c, fd, &any_job, survey->jobs->cache, survey->jobs->cache_usage);
}

[[noreturn]] static void run_survey(const struct children *c, struct job_survey *survey,
				    survey_task *task)
{
	if (geteuid() != 0)
		(void)janitor_enter_namespace(&c->janitor);
	process_become_helper("witan-survey");
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (!task(c, survey))
		_exit(1);
	survey->sample = c->disks.sample;
	disk_sampler_refresh(c->disks.sampler, &survey->sample);
	survey->is_complete = true;
	_exit(0);
}

static struct job_survey *create_survey(const struct children *c, uint32_t count)
{
	struct job_survey *survey = mmap(NULL, size_of_survey(count), PROT_READ | PROT_WRITE,
					 MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (survey == MAP_FAILED)
		return NULL;
	survey->first_sample = c->disks.sample;
	return survey;
}

static struct job_survey *fork_survey(const struct children *c, struct job_survey *survey,
				      survey_task *task)
{
	const pid_t pid = process_fork((struct fork_options){0});

	if (pid == 0)
		run_survey(c, survey, task);
	if (pid > 0) {
		survey->pid = pid;
		return survey;
	}
	job_survey_close(survey);
	return NULL;
}

/* Files that are older than all of the cache's running jobs are not their work. */
static void add_cache(const struct children *c, const struct owner_cache_name *cache,
		      struct surveyed_job *job)
{
	const struct child *child;
	uint64_t first_start_us = UINT64_MAX;

	LIST_FOREACH (child, &c->running, link) {
		if (strcmp(child->cache.s, cache->s) == 0)
			first_start_us = min_u64(first_start_us, child->spawned_wall_us);
	}
	job->cache = *cache;
	for (uint32_t disk = 0; disk < JOB_DISK_COUNT; disk++)
		job->cache_usage[disk].old_before_us = first_start_us;
}

struct job_survey *job_survey_start(const struct children *c, bool measures_jobs,
				    cache_filter *wants_cache)
{
	const struct child *child;
	uint32_t count = 0;

	LIST_FOREACH (child, &c->running, link) {
		count++;
	}
	struct job_survey *survey = create_survey(c, count);

	if (survey == NULL)
		return NULL;
	survey->measures_jobs = measures_jobs;
	LIST_FOREACH (child, &c->running, link) {
		if (child->cache.s[0] != '\0' && !job_survey_lists_cache(survey, &child->cache) &&
		    wants_cache(c, &child->cache))
			add_cache(c, &child->cache, &survey->jobs[survey->count]);
		survey->jobs[survey->count++].leader = child->tree.leader;
	}
	return fork_survey(c, survey, measure_running);
}

struct job_survey *job_survey_start_cache(const struct children *c,
					  const struct owner_cache_name *cache, bool is_launched)
{
	struct job_survey *survey = create_survey(c, 1);

	if (survey == NULL)
		return NULL;
	survey->jobs[survey->count++].cache = *cache;
	return fork_survey(c, survey, is_launched ? measure_launcher_cache : measure_own_cache);
}

void job_survey_close(struct job_survey *survey)
{
	if (survey != NULL)
		munmap(survey, size_of_survey(survey->count));
}
