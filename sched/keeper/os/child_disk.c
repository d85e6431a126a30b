/* Applies disk_pressure.h to the keeper's children, and tells the agent what they hold. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "sched/keeper/os/children_internal.h"

/* Unless it is urgent, the next measurement waits this many times as long as the last has taken. */
#define REST_FACTOR     10u
#define REST_MIN_US     UINT64_C(20000)
#define SURVEY_LIMIT_US (1800 * SECOND_US) /* by then it is stuck in a mount, and not only slow */

#define FOR_EACH_RESOURCE(disk, resource)                                                          \
	for (uint32_t disk = 0; disk < JOB_DISK_COUNT; disk++)                                     \
		for (uint32_t resource = 0; resource < DISK_RESOURCE_COUNT; resource++)

void children_watch_disks(struct children *c, const char *data_dir)
{
	struct disk_watch *watch = &c->disks;

	watch->sampler = disk_sampler_open(data_dir);
	watch->status.type = KEEPER_STATUS;
	FOR_EACH_RESOURCE (disk, i)
		watch->pressure[disk][i].resource = i;
}

int children_disk_fd(const struct children *c)
{
	return c->disks.sampler ? disk_sampler_fd(c->disks.sampler) : -1;
}

void children_tell_disk_watch(struct children *c)
{
	const bool has_jobs = !LIST_EMPTY(&c->running);

	if (c->disks.sampler != NULL && c->disks.has_jobs != has_jobs)
		disk_sampler_set_busy(c->disks.sampler, has_jobs);
	c->disks.has_jobs = has_jobs;
}

/* --- Samples --- */

static void forget_holdings(struct children *c, enum job_disk disk, enum disk_resource resource)
{
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		child->holdings[disk][resource] = (struct job_holding){0};
	}
}

static bool is_low(const struct disk_watch *watch, enum job_disk disk)
{
	return watch->pressure[disk][RESOURCE_BYTES].is_low ||
	       watch->pressure[disk][RESOURCE_INODES].is_low;
}

static void describe_disks(struct disk_watch *watch)
{
	const struct disk_level *levels = watch->sample.levels[DISK_OF_LAUNCHER];
	struct keeper_status *status = &watch->status;

	if (!is_low(watch, DISK_OF_DATA)) {
		status->measurement = status->free_bytes = status->job_bytes = 0;
		status->filler = (struct disk_filler){0};
	}
	if (!is_low(watch, DISK_OF_LAUNCHER))
		status->launcher_disk.filler = (struct disk_filler){0};
	status->launcher_disk.is_read_only = watch->sample.launcher_is_read_only;
	status->launcher_disk.total_bytes = levels[RESOURCE_BYTES].total;
	status->launcher_disk.free_bytes = levels[RESOURCE_BYTES].free;
	status->launcher_disk.total_inodes = levels[RESOURCE_INODES].total;
	status->launcher_disk.free_inodes = levels[RESOURCE_INODES].free;
}

void children_read_disks(struct children *c)
{
	struct disk_watch *watch = &c->disks;
	const struct disk_sample previous = watch->sample;

	watch->sample = disk_sampler_take(watch->sampler);
	FOR_EACH_RESOURCE (disk, i) {
		struct disk_pressure *pressure = &watch->pressure[disk][i];

		/* A full disk may have had room only in a sample that the keeper has not seen. */
		if (disk_pressure_is_critical(pressure) &&
		    watch->sample.room[disk][i].boot_us > previous.room[disk][i].boot_us) {
			pressure->is_low = false;
			forget_holdings(c, disk, i);
		}
		const bool was_low = pressure->is_low;

		disk_pressure_update(pressure, watch->sample.levels[disk][i],
				     watch->sample.room[disk][i].free);
		if (was_low && !pressure->is_low)
			forget_holdings(c, disk, i);
	}
	describe_disks(watch);
}

/* --- Measurements --- */

uint64_t children_survey_due_us(const struct children *c)
{
	const struct disk_watch *watch = &c->disks;
	uint64_t due_us = UINT64_MAX;

	if (watch->survey != NULL)
		return watch->survey_started_us + SURVEY_LIMIT_US;
	if (LIST_EMPTY(&c->running))
		return UINT64_MAX;
	FOR_EACH_RESOURCE (disk, i) {
		const struct disk_pressure *pressure = &watch->pressure[disk][i];
		const bool is_urgent =
			!pressure->is_measured || pressure->awaits_next_measurement ||
			(disk_pressure_needs_caches(pressure) && !watch->trims_caches[disk]) ||
			(disk_pressure_is_critical(pressure) && !pressure->was_critical);

		if (disk_pressure_wants_measurement(pressure))
			due_us = min_u64(due_us, is_urgent ? 0 : watch->next_survey_us);
	}
	return due_us;
}

/* When the low resources that lack a baseline last had room. 0 if there are none, or it is unknown. */
static uint64_t unmeasured_since_s(const struct disk_watch *watch)
{
	uint64_t since_s = 0;

	FOR_EACH_RESOURCE (disk, i)
		if (watch->pressure[disk][i].is_low && !watch->pressure[disk][i].has_baseline)
			since_s = max_u64(since_s, watch->sample.room[disk][i].wall_s);
	return since_s;
}

static bool needs_caches(const struct disk_watch *watch, enum job_disk disk)
{
	const struct disk_filler *filler =
		disk == DISK_OF_DATA ? &watch->status.filler : &watch->status.launcher_disk.filler;

	return !id_is_none(filler->job) ||
	       disk_pressure_needs_caches(&watch->pressure[disk][RESOURCE_BYTES]) ||
	       disk_pressure_needs_caches(&watch->pressure[disk][RESOURCE_INODES]);
}

void children_start_survey(struct children *c, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;

	if (now_us < children_survey_due_us(c))
		return;
	if (watch->survey != NULL) {
		kill(watch->survey->pid, SIGKILL);
		children_finish_survey(c, now_us);
		watch->next_survey_us = now_us;
		return;
	}
	FOR_EACH_RESOURCE (disk, i)
		disk_pressure_begin_measurement(&watch->pressure[disk][i]);
	for (uint32_t disk = 0; disk < JOB_DISK_COUNT; disk++)
		watch->trims_caches[disk] = needs_caches(watch, disk);
	if (watch->trims_caches[DISK_OF_DATA])
		janitor_trim_caches(&c->janitor, now_us);
	watch->survey_started_us = now_us;
	watch->survey_free_bytes = watch->pressure[DISK_OF_DATA][RESOURCE_BYTES].level.free;
	watch->survey = job_survey_start(c, unmeasured_since_s(watch));
}

static uint64_t amount_of(struct disk_use use, enum disk_resource resource)
{
	return resource == RESOURCE_BYTES ? use.bytes : use.inodes;
}

static struct tree_usage usage_on(const struct disk_watch *watch, const struct surveyed_job *job,
				  enum job_disk disk)
{
	const struct tree_usage *launched = &job->usage[DISK_OF_LAUNCHER];
	struct tree_usage usage = job->usage[disk];

	if (disk == DISK_OF_DATA && watch->sample.launcher_shares_disk) {
		disk_use_add(&usage.all, launched->all);
		disk_use_add(&usage.created, launched->created);
		disk_use_add(&usage.changed, launched->changed);
	}
	return usage;
}

static struct measured_job describe_job(struct children *c, const struct surveyed_job *surveyed,
					enum job_disk disk, enum disk_resource resource)
{
	const struct tree_usage usage = usage_on(&c->disks, surveyed, disk);
	struct child *child = children_find(c, surveyed->leader);
	struct measured_job job = {.used = amount_of(usage.all, resource),
				   .created = amount_of(usage.created, resource),
				   .changed = amount_of(usage.changed, resource)};

	if (child == NULL)
		return job;
	job.holding = &child->holdings[disk][resource];
	job.is_new = child->started_us >= c->disks.sample.room[disk][resource].boot_us;
	/* A shared workdir may have the files of earlier steps. */
	if (job.is_new && !child->shares_workdir)
		job.created = job.used;
	return job;
}

static void record_resource(struct children *c, const struct job_survey *survey, enum job_disk disk,
			    enum disk_resource resource)
{
	struct disk_pressure *pressure = &c->disks.pressure[disk][resource];
	const struct disk_level level = survey->levels[disk][resource];

	if (!pressure->is_measured)
		return;
	struct measured_job *jobs = must_calloc(survey->count, sizeof(*jobs));

	for (uint32_t i = 0; i < survey->count; i++)
		jobs[i] = describe_job(c, &survey->jobs[i], disk, resource);
	disk_pressure_end_measurement(pressure,
				      level.total != 0 ? level.free : pressure->level.free, jobs,
				      survey->count);
	free(jobs);
}

/* A job whose command has ended gives its room back by itself. */
static bool may_fill_disk(struct children *c, const struct child *child)
{
	return !child->is_packer && !child->is_evicted && child->phase != PHASE_ENDING &&
	       !children_command_has_ended(c, child->tree.leader);
}

static struct child *find_filler(struct children *c, enum job_disk disk,
				 enum disk_resource resource)
{
	struct child *child, *filler = NULL;
	uint64_t total = 0, largest = 0;

	LIST_FOREACH (child, &c->running, link) {
		const uint64_t growth = job_holding_growth(&child->holdings[disk][resource]);

		if (growth == 0 || !may_fill_disk(c, child))
			continue;
		total += growth;
		if (growth > largest) {
			largest = growth;
			filler = child;
		}
	}
	return disk_pressure_is_from_jobs(&c->disks.pressure[disk][resource], total) ? filler
										     : NULL;
}

static void forget_loss(struct children *c, const struct child *filler, enum job_disk disk,
			enum disk_resource resource)
{
	struct child *child;

	disk_pressure_forget_loss(&c->disks.pressure[disk][resource]);
	LIST_FOREACH (child, &c->running, link) {
		if (child != filler)
			job_holding_forget_growth(&child->holdings[disk][resource]);
	}
}

static void judge_resource(struct children *c, enum job_disk disk, enum disk_resource resource)
{
	struct keeper_status *status = &c->disks.status;
	struct disk_filler *named =
		disk == DISK_OF_DATA ? &status->filler : &status->launcher_disk.filler;
	struct child *filler = find_filler(c, disk, resource);

	if (filler == NULL)
		return;
	const uint64_t used = filler->holdings[disk][resource].used;

	*named = (struct disk_filler){.job = filler->attempt.job};
	*(resource == RESOURCE_BYTES ? &named->bytes : &named->inodes) = used;
	if (!disk_pressure_is_critical(&c->disks.pressure[disk][resource]))
		return;
	filler->is_evicted = true;
	forget_loss(c, filler, disk, resource);
	c->disks.evictions[c->disks.eviction_count++] = (struct disk_eviction){
		filler->tree.leader, resource, used, c->disks.pressure[disk][resource].level.total};
}

/* `ended_bytes` belong to jobs that have ended during the survey, and may all be growth. */
static bool jobs_take_data_disk(const struct children *c, uint64_t ended_bytes)
{
	const struct child *child;
	uint64_t growth = ended_bytes;

	LIST_FOREACH (child, &c->running, link) {
		growth += job_holding_growth(&child->holdings[DISK_OF_DATA][RESOURCE_BYTES]);
	}
	return !disk_pressure_is_from_elsewhere(&c->disks.pressure[DISK_OF_DATA][RESOURCE_BYTES],
						growth);
}

static void apply_survey(struct children *c, const struct job_survey *survey)
{
	struct disk_watch *watch = &c->disks;
	uint64_t ended_bytes = 0;

	for (uint32_t i = 0; i < survey->count; i++) {
		const uint64_t bytes = usage_on(watch, &survey->jobs[i], DISK_OF_DATA).all.bytes;

		watch->status.job_bytes += bytes;
		if (children_find(c, survey->jobs[i].leader) == NULL)
			ended_bytes += bytes;
	}
	FOR_EACH_RESOURCE (disk, i) {
		record_resource(c, survey, disk, i);
		judge_resource(c, disk, i);
	}
	if (!jobs_take_data_disk(c, ended_bytes))
		watch->status.job_bytes = 0;
}

void children_finish_survey(struct children *c, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;
	struct job_survey *survey = watch->survey;

	watch->survey = NULL;
	watch->next_survey_us =
		now_us + max_u64((now_us - watch->survey_started_us) * REST_FACTOR, REST_MIN_US);
	watch->status.job_bytes = watch->eviction_count = 0;
	watch->status.filler = watch->status.launcher_disk.filler = (struct disk_filler){0};
	if (survey->is_complete)
		apply_survey(c, survey);
	watch->status.measurement = ++watch->survey_count;
	watch->status.free_bytes = watch->survey_free_bytes;
	describe_disks(watch);
	job_survey_close(survey);
}

bool children_next_eviction(struct children *c, int32_t *pid, char reason[EVICTION_REASON_SIZE])
{
	if (c->disks.eviction_count == 0)
		return false;
	const struct disk_eviction *eviction = &c->disks.evictions[--c->disks.eviction_count];

	*pid = eviction->pid;
	if (eviction->resource == RESOURCE_BYTES)
		snprintf(reason, EVICTION_REASON_SIZE,
			 "killed: it was filling its worker's disk, where it had %llu of %llu MiB",
			 (unsigned long long)(eviction->used >> 20),
			 (unsigned long long)(eviction->total >> 20));
	else
		snprintf(reason, EVICTION_REASON_SIZE,
			 "killed: it was using up its worker's inodes, and had created %llu files",
			 (unsigned long long)eviction->used);
	return true;
}

void children_postpone_eviction(struct children *c, int32_t pid)
{
	struct child *child = children_find(c, pid);

	if (child != NULL)
		child->is_evicted = false;
	/* The next measurement would find the same job, so it is not urgent. */
	FOR_EACH_RESOURCE (disk, i)
		c->disks.pressure[disk][i].awaits_next_measurement = false;
}

const struct keeper_status *children_status(struct children *c)
{
	const struct launcher_status *launcher = launcher_client_status(c->launcher_client);
	struct keeper_status *status = &c->disks.status;

	if (strcmp(status->launcher_disk.path, launcher->directory) != 0) {
		memcpy(status->launcher_disk.path, launcher->directory,
		       sizeof(launcher->directory));
		disk_sampler_set_launcher_dir(c->disks.sampler, launcher->directory);
	}
	status->stuck_job = c->survivors.stuck_job;
	memcpy(status->exposed_file, launcher->exposed_file, sizeof(status->exposed_file));
	return status;
}
