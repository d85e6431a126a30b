/* Applies disk_pressure.h to the keeper's children, and tells the agent what they hold. */
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/shared/proto/files/disk_reserve.h"
#include "sched/worker/keeper/os/children_internal.h"
#include "sched/worker/keeper/os/spawn_pool.h"
#include "sched/worker/spawn/spawn_copy.h"

#define SURVEY_LIMIT_US (1800 * SECOND_US) /* by then it is stuck in a mount, and not only slow */
/* A disk is also scarce below this multiple of what is low. */
#define SCARCE_LOW_FACTOR 4u
/* A cache's baseline is renewed after this many times as long as the last renewal has taken. */
#define CACHE_REST_FACTOR 100u
/* A spawn that has waited this long for a survey is refused. */
#define SPAWN_DELAY_MAX_US (10 * SECOND_US)
#define SPAWN_REFUSAL      "the worker is still measuring the cache of the job's owner"
/* Beyond this, unused caches are forgotten. */
#define WATCHED_CACHES_MAX 1024u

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

static void note_latest_start(struct children *c)
{
	if (LIST_EMPTY(&c->running))
		return;
	FOR_EACH_RESOURCE (disk, i)
		disk_pressure_note_start(&c->disks.pressure[disk][i],
					 LIST_FIRST(&c->running)->started_us);
}

/* If there are several other users, they have been marked before. */
static void note_shared_cache(struct children *c)
{
	struct child *newest = LIST_FIRST(&c->running);

	if (newest == NULL || newest->cache.s[0] == '\0' || newest->has_shared_cache)
		return;
	struct child *other = LIST_NEXT(newest, link);

	while (other != NULL && strcmp(other->cache.s, newest->cache.s) != 0)
		other = LIST_NEXT(other, link);
	if (other != NULL)
		newest->has_shared_cache = other->has_shared_cache = true;
}

void children_tell_disk_watch(struct children *c)
{
	struct disk_watch *watch = &c->disks;
	const bool has_jobs = !LIST_EMPTY(&c->running) || watch->starting_count > 0;

	if (watch->sampler != NULL && watch->has_jobs != has_jobs)
		disk_sampler_set_busy(watch->sampler, has_jobs);
	if (!watch->has_jobs)
		FOR_EACH_RESOURCE (disk, i)
			disk_pressure_restart(&watch->pressure[disk][i],
					      watch->sample.levels[disk][i]);
	for (uint32_t i = 0; watch->has_jobs && !has_jobs && i < watch->cache_count; i++) {
		watch->caches[i].first_user = 0;
		watch->caches[i].has_holdings = false;
	}
	watch->has_jobs = has_jobs;
	note_shared_cache(c);
	note_latest_start(c);
}

/* --- Samples --- */

static bool has_reached(const struct disk_watch *watch, enum job_disk disk, enum disk_stage stage)
{
	return watch->pressure[disk][RESOURCE_BYTES].stage >= stage ||
	       watch->pressure[disk][RESOURCE_INODES].stage >= stage;
}

static struct disk_filler *filler_of(struct disk_watch *watch, enum job_disk disk)
{
	return disk == DISK_OF_DATA ? &watch->status.filler : &watch->status.launcher_disk.filler;
}

static void describe_disks(struct disk_watch *watch)
{
	const struct disk_level *levels = watch->sample.levels[DISK_OF_LAUNCHER];
	struct keeper_status *status = &watch->status;

	if (!has_reached(watch, DISK_OF_DATA, DISK_IS_LOW)) {
		status->measurement = status->free_bytes = status->job_bytes = 0;
		status->filler = (struct disk_filler){0};
	}
	if (!has_reached(watch, DISK_OF_LAUNCHER, DISK_IS_LOW))
		status->launcher_disk.filler = (struct disk_filler){0};
	status->launcher_disk.is_read_only = watch->sample.launcher_is_read_only;
	status->launcher_disk.total_bytes = levels[RESOURCE_BYTES].total;
	status->launcher_disk.free_bytes = levels[RESOURCE_BYTES].free;
	status->launcher_disk.total_inodes = levels[RESOURCE_INODES].total;
	status->launcher_disk.free_inodes = levels[RESOURCE_INODES].free;
	status->launcher_disk.has_byte_quota = levels[RESOURCE_BYTES].is_quota;
	status->launcher_disk.has_inode_quota = levels[RESOURCE_INODES].is_quota;
}

void children_read_disks(struct children *c)
{
	struct disk_watch *watch = &c->disks;
	const struct disk_sample previous = watch->sample;

	watch->sample = disk_sampler_take(watch->sampler);
	FOR_EACH_RESOURCE (disk, i) {
		const struct disk_level level = watch->sample.levels[disk][i];
		/* The keeper may have missed the first sample after a rest. */
		const struct disk_level first = {.total = level.total,
						 .free = level.free + level.consumed};

		disk_pressure_update(&watch->pressure[disk][i], level);
		if (watch->sample.period == previous.period)
			continue;
		const struct disk_level last = previous.levels[disk][i];
		/* Likewise the last one before it, with what a job wrote as it ended. */
		const uint64_t consumed =
			last.consumed + last.free - min_u64(first.free, last.free);

		disk_pressure_restart(&watch->pressure[disk][i], first);
		for (uint32_t k = 0; k < watch->cache_count; k++)
			cache_baseline_end_period(&watch->caches[k].baselines[disk][i], consumed);
	}
	note_latest_start(c);
	describe_disks(watch);
}

/* --- Baselines of owners' caches --- */

static struct job_size size_of(const struct tree_usage *usage, enum disk_resource resource)
{
	const uint64_t inexact =
		min_u64(usage->shared_bytes + usage->uncertain_bytes, usage->bytes);

	if (resource == RESOURCE_INODES)
		return (struct job_size){.apparent = usage->inodes, .exclusive = usage->inodes};
	return (struct job_size){.apparent = usage->bytes,
				 .exclusive = usage->bytes - inexact,
				 .shared = usage->shared_bytes};
}

static struct watched_cache *find_cache(const struct disk_watch *watch,
					const struct owner_cache_name *name)
{
	for (uint32_t i = 0; i < watch->cache_count; i++)
		if (strcmp(watch->caches[i].name.s, name->s) == 0)
			return &watch->caches[i];
	return NULL;
}

/* A cache that has a job, or had one as the survey in progress began, keeps its entry. */
static struct watched_cache *allocate_cache(struct disk_watch *watch)
{
	struct watched_cache *oldest = NULL;

	for (struct watched_cache *cache = watch->caches;
	     cache < watch->caches + watch->cache_count; cache++)
		if (cache->first_user == 0 && (oldest == NULL || cache->used_us < oldest->used_us))
			oldest = cache;
	if (watch->cache_count >= WATCHED_CACHES_MAX && oldest != NULL &&
	    oldest->used_us < watch->survey_started_us)
		return oldest;
	watch->caches = reallocarray(watch->caches, watch->cache_count + 1, sizeof(*watch->caches));
	must(watch->caches != NULL);
	return &watch->caches[watch->cache_count++];
}

static struct watched_cache *use_cache(struct disk_watch *watch,
				       const struct owner_cache_name *name, uint64_t now_us)
{
	struct watched_cache *cache = find_cache(watch, name);

	if (cache == NULL) {
		cache = allocate_cache(watch);
		*cache = (struct watched_cache){.name = *name};
	}
	cache->used_us = now_us;
	return cache;
}

void children_watch_cache(struct children *c, const struct child *child, bool is_new)
{
	struct disk_watch *watch = &c->disks;

	if (child->cache.s[0] == '\0')
		return;
	struct watched_cache *cache = use_cache(watch, &child->cache, child->started_us);

	if (cache->first_user == 0)
		cache->first_user = child->tree.leader;
	if (is_new || cache->is_unchanged)
		FOR_EACH_RESOURCE (disk, i) {
			struct cache_baseline *baseline = &cache->baselines[disk][i];

			*baseline =
				cache_baseline_of(is_new ? (struct job_size){0} : baseline->size,
						  watch->sample.levels[disk][i]);
		}
	cache->is_unchanged = false;
}

static bool has_stale_baseline(const struct disk_watch *watch, const struct watched_cache *cache)
{
	FOR_EACH_RESOURCE (disk, i)
		if (cache_baseline_is_stale(&cache->baselines[disk][i],
					    watch->sample.levels[disk][i]))
			return true;
	return false;
}

static bool has_disk_changed_during(const struct job_survey *survey)
{
	FOR_EACH_RESOURCE (disk, i) {
		const struct cache_baseline first = cache_baseline_of(
			(struct job_size){0}, survey->first_sample.levels[disk][i]);

		if (cache_baseline_is_stale(&first, survey->sample.levels[disk][i]))
			return true;
	}
	return false;
}

/* A size that may include what is filling the disk is no baseline. */
static void record_baselines(struct disk_watch *watch, const struct job_survey *survey)
{
	const bool has_disk_changed = has_disk_changed_during(survey);

	for (const struct surveyed_job *job = survey->jobs; job < survey->jobs + survey->count;
	     job++) {
		struct watched_cache *cache = find_cache(watch, &job->cache);

		if (cache == NULL)
			continue;
		cache->is_unchanged &= survey->is_complete;
		if (!survey->is_complete || (has_disk_changed && !cache->is_unchanged))
			continue;
		FOR_EACH_RESOURCE (disk, i) {
			struct disk_level level = survey->first_sample.levels[disk][i];

			if (survey->first_sample.period != watch->sample.period)
				level.consumed = 0;
			cache->baselines[disk][i] =
				cache_baseline_of(size_of(&job->cache_usage[disk], i), level);
		}
	}
}

static void finish_cache_survey(struct disk_watch *watch, uint64_t now_us)
{
	record_baselines(watch, watch->cache_survey);
	job_survey_close(watch->cache_survey);
	watch->cache_survey = NULL;
	watch->next_cache_survey_us =
		now_us + (now_us - watch->cache_survey_started_us) * CACHE_REST_FACTOR;
}

static void end_stuck_cache_survey(struct disk_watch *watch, uint64_t now_us)
{
	if (watch->cache_survey == NULL ||
	    now_us < watch->cache_survey_started_us + SURVEY_LIMIT_US)
		return;
	kill(watch->cache_survey->pid, SIGKILL);
	finish_cache_survey(watch, now_us);
}

/* A cache's first survey does not wait for the rest after another's. */
static bool needs_survey(const struct disk_watch *watch, const struct owner_cache_name *name,
			 uint64_t now_us)
{
	const struct watched_cache *cache = find_cache(watch, name);

	if (cache == NULL)
		return true;
	return !cache->is_unchanged && has_stale_baseline(watch, cache) &&
	       (!cache->was_surveyed || now_us >= watch->next_cache_survey_us);
}

static bool is_cache_survey_due(const struct children *c, const struct owner_cache_name *name)
{
	return needs_survey(&c->disks, name, c->disks.survey_started_us);
}

static void start_cache_survey(struct children *c, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;
	const struct child *child = LIST_FIRST(&c->running);

	while (child != NULL &&
	       (child->cache.s[0] == '\0' || !is_cache_survey_due(c, &child->cache)))
		child = LIST_NEXT(child, link);
	if (child == NULL || watch->cache_survey != NULL)
		return;
	watch->cache_survey_started_us = now_us;
	watch->cache_survey = job_survey_start(c, false, is_cache_survey_due);
	for (uint32_t i = 0; watch->cache_survey != NULL && i < watch->cache_survey->count; i++)
		if (watch->cache_survey->jobs[i].cache.s[0] != '\0')
			find_cache(watch, &watch->cache_survey->jobs[i].cache)->was_surveyed = true;
}

/* --- Measuring a cache before its job starts --- */

static bool is_cache_in_use(const struct children *c, const struct owner_cache_name *name)
{
	const struct child *child = LIST_FIRST(&c->running);

	while (child != NULL && strcmp(child->cache.s, name->s) != 0)
		child = LIST_NEXT(child, link);
	return child != NULL;
}

/* Starts the survey if it is needed and no other is in progress. */
static bool awaits_survey(struct children *c, const struct delayed_spawn *spawn, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;
	const struct owner_cache_name *name = &spawn->child->cache;

	if (watch->cache_survey == NULL && needs_survey(watch, name, now_us)) {
		children_read_disks(c);
		struct watched_cache *cache = use_cache(watch, name, now_us);

		watch->cache_survey_started_us = now_us;
		watch->cache_survey =
			job_survey_start_cache(c, name, spawn->request->launch_order.len > 0);
		cache->was_surveyed = true;
		cache->is_unchanged = watch->cache_survey != NULL && !is_cache_in_use(c, name);
	}
	if (watch->cache_survey == NULL)
		return false;
	return job_survey_lists_cache(watch->cache_survey, name) ||
	       needs_survey(watch, name, now_us);
}

/* A job that started without the measurement could fill its cache, and no growth would prove it. */
static void submit_delayed_spawns(struct children *c, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;
	uint32_t kept = 0;

	end_stuck_cache_survey(watch, now_us);
	for (uint32_t i = 0; i < watch->delayed_count; i++) {
		const struct delayed_spawn spawn = watch->delayed[i];
		const bool is_unmeasured = awaits_survey(c, &spawn, now_us);

		if (is_unmeasured && now_us < spawn.until_us) {
			watch->delayed[kept++] = spawn;
			continue;
		}
		spawn.child->delay_us = now_us - min_u64(spawn.since_us, now_us);
		if (is_unmeasured)
			spawn_pool_refuse(c->spawn_pool, spawn.child, ERR_AUTH, SPAWN_REFUSAL);
		else
			spawn_pool_submit(c->spawn_pool, spawn.request, spawn.child, now_us);
		free(spawn.request);
	}
	watch->delayed_count = kept;
}

/* A new cache needs no survey. */
static bool has_unmeasured_cache(const struct children *c, const struct child *child,
				 uint64_t now_us)
{
	const struct disk_watch *watch = &c->disks;
	char path[PATH_MAX];

	if (child->cache.s[0] == '\0' || watch->sampler == NULL)
		return false;
	if (watch->cache_survey != NULL &&
	    job_survey_lists_cache(watch->cache_survey, &child->cache))
		return true;
	if (!needs_survey(watch, &child->cache, now_us))
		return false;
	snprintf(path, sizeof(path), "%s/%s", c->janitor.spool, child->cache.s);
	return access(path, F_OK) == 0;
}

bool children_delay_spawn(struct children *c, struct child *child,
			  const struct spawn_request *request, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;

	if (!has_unmeasured_cache(c, child, now_us))
		return false;
	const uint64_t left_us =
		request->start_deadline_us - min_u64(request->start_deadline_us, now_us);

	GROW(watch->delayed, watch->delayed_capacity, watch->delayed_count + 1, 4);
	watch->delayed[watch->delayed_count++] = (struct delayed_spawn){
		.child = child,
		.request = spawn_request_copy(request),
		.since_us = now_us,
		.until_us = now_us + min_u64(left_us / 2, SPAWN_DELAY_MAX_US)};
	submit_delayed_spawns(c, now_us);
	return true;
}

/* --- Measurements --- */

static uint64_t job_survey_due_us(const struct children *c)
{
	const struct disk_watch *watch = &c->disks;
	uint64_t due_us = UINT64_MAX;

	if (watch->survey != NULL)
		return watch->survey_started_us + SURVEY_LIMIT_US;
	if (LIST_EMPTY(&c->running))
		return UINT64_MAX;
	FOR_EACH_RESOURCE (disk, i)
		due_us = min_u64(due_us, disk_pressure_due_us(&watch->pressure[disk][i]));
	return due_us;
}

uint64_t children_survey_due_us(const struct children *c)
{
	const struct disk_watch *watch = &c->disks;
	uint64_t due_us = job_survey_due_us(c);

	for (uint32_t i = 0; i < watch->delayed_count; i++)
		due_us = min_u64(due_us, watch->delayed[i].until_us);
	return due_us;
}

/* A cache may have a million files, so it is judged only once the disk is within reach of being low. */
static bool is_any_disk_scarce(const struct disk_watch *watch)
{
	FOR_EACH_RESOURCE (disk, i) {
		const struct disk_level level = watch->pressure[disk][i].level;
		const uint64_t low = disk_threshold(i, level.total, DISK_IS_LOW);

		if (level.free <
		    max_u64(level.total / DISK_SCARCE_DIVISOR, low * SCARCE_LOW_FACTOR))
			return true;
	}
	return false;
}

static bool is_cache_judged(const struct children *c, const struct owner_cache_name *)
{
	return is_any_disk_scarce(&c->disks);
}

void children_start_survey(struct children *c, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;

	submit_delayed_spawns(c, now_us);
	if (now_us < job_survey_due_us(c))
		return;
	if (watch->survey != NULL) {
		kill(watch->survey->pid, SIGKILL);
		children_finish_survey(c, watch->survey->pid, now_us);
		return;
	}
	FOR_EACH_RESOURCE (disk, i)
		disk_pressure_begin_measurement(&watch->pressure[disk][i], now_us);
	for (uint32_t disk = 0; disk < JOB_DISK_COUNT; disk++)
		watch->trims_caches[disk] = !id_is_none(filler_of(watch, disk)->job) ||
					    has_reached(watch, disk, DISK_NEEDS_CACHES);
	if (watch->trims_caches[DISK_OF_DATA])
		janitor_trim_caches(&c->janitor, now_us);
	watch->survey_started_us = now_us;
	for (const struct child *child = LIST_FIRST(&c->running); child;
	     child = LIST_NEXT(child, link))
		if (child->cache.s[0] != '\0')
			find_cache(watch, &child->cache)->used_us = now_us;
	watch->survey = job_survey_start(c, true, is_cache_judged);
	if (!is_any_disk_scarce(watch))
		start_cache_survey(c, now_us);
}

static bool can_be_stopped(struct children *c, const struct child *child)
{
	return !child->is_packer && !child->is_evicted && child->phase != PHASE_ENDING &&
	       !children_command_has_ended(c, child->tree.leader);
}

static struct measured_job describe_job(struct children *c, const struct surveyed_job *surveyed,
					enum job_disk disk, enum disk_resource resource)
{
	struct child *child = children_find(c, surveyed->leader);
	struct measured_job job = {.size = size_of(&surveyed->usage[disk], resource)};

	if (child == NULL)
		return job;
	job.holding = &child->holdings[disk][resource];
	job.runs_once = child->runs_once;
	if (child->shares_workdir)
		job.shared_directory = child->attempt.job;
	job.is_leaving = !can_be_stopped(c, child);
	return job;
}

/* A job stays named while the disk is idle. */
static void forget_filler_if_ended(struct children *c, struct disk_filler *filler)
{
	const struct child *child = LIST_FIRST(&c->running);

	while (child != NULL && !id_equal(child->attempt.job, filler->job))
		child = LIST_NEXT(child, link);
	if (child == NULL)
		*filler = (struct disk_filler){0};
}

static void blame_job(struct children *c, struct child *child, enum job_disk disk,
		      enum disk_resource resource, enum shortage_action action)
{
	struct job_holding *holding = &child->holdings[disk][resource];
	struct disk_filler *named = filler_of(&c->disks, disk);

	*named = (struct disk_filler){.job = child->attempt.job};
	*(resource == RESOURCE_BYTES ? &named->bytes : &named->inodes) = holding->latest.exclusive;
	if (action == SHORTAGE_WAIT)
		return;
	child->is_evicted = true;
	child->blamed_cache_size = 0;
	holding->due_action = action;
	c->disks.eviction_count++;
}

/* --- Judging owners' caches --- */

static bool uses_cache(struct children *c, const struct child *child,
		       const struct owner_cache_name *cache)
{
	return strcmp(child->cache.s, cache->s) == 0 && can_be_stopped(c, child);
}

static struct measured_job describe_cache(struct children *c, const struct surveyed_job *surveyed,
					  enum job_disk disk, enum disk_resource resource)
{
	struct watched_cache *cache = find_cache(&c->disks, &surveyed->cache);
	const struct tree_usage *usage = &surveyed->cache_usage[disk];
	const uint64_t old = resource == RESOURCE_BYTES ? usage->old_bytes : usage->old_inodes;
	struct measured_job row = {.holding = &cache->holdings[disk][resource],
				   .size = size_of(usage, resource),
				   .is_leaving = true,
				   .runs_once = true};
	const struct child *child;

	if (!cache->has_holdings)
		*row.holding =
			cache_baseline_holding(&cache->baselines[disk][resource],
					       &c->disks.pressure[disk][resource], row.size, old);
	LIST_FOREACH (child, &c->running, link) {
		if (!uses_cache(c, child, &surveyed->cache))
			continue;
		row.is_leaving = false;
		row.runs_once &= child->runs_once;
	}
	return row;
}

/* Nothing tells which of its jobs has written to a cache, and only an unused one gives its room back. So
 * they are all queued again. Those that would fail instead are stopped only once they are the last.
 * Only a job that has had the cache to itself since the baseline can fail for filling it. */
static void blame_cache(struct children *c, const struct owner_cache_name *cache,
			const struct measured_job *row, enum job_disk disk,
			enum disk_resource resource, enum shortage_action action)
{
	const int32_t first_user = find_cache(&c->disks, cache)->first_user;
	struct child *child;

	LIST_FOREACH (child, &c->running, link) {
		if (!uses_cache(c, child, cache) || child->runs_once != row->runs_once)
			continue;
		const bool is_proven = child->tree.leader == first_user && !child->has_shared_cache;

		blame_job(c, child, disk, resource,
			  action == SHORTAGE_FAIL && !is_proven ? SHORTAGE_REQUEUE : action);
		if (action != SHORTAGE_WAIT)
			child->blamed_cache_size = row->size.exclusive;
	}
	struct disk_filler *named = filler_of(&c->disks, disk);

	*(resource == RESOURCE_BYTES ? &named->bytes : &named->inodes) = row->size.exclusive;
}

/* --- The verdict --- */

static void judge_resource(struct children *c, const struct job_survey *survey, enum job_disk disk,
			   enum disk_resource resource, uint64_t now_us)
{
	struct disk_pressure *pressure = &c->disks.pressure[disk][resource];
	struct measured_job *jobs = must_calloc(2 * survey->count, sizeof(*jobs));
	uint32_t *cache_users = must_calloc(survey->count, sizeof(*cache_users));
	uint32_t count = survey->count; /* the caches follow the jobs */
	uint64_t held = 0;

	for (uint32_t i = 0; i < survey->count; i++) {
		jobs[i] = describe_job(c, &survey->jobs[i], disk, resource);
		held += jobs[i].size.apparent;
		if (survey->jobs[i].cache.s[0] == '\0')
			continue;
		jobs[count] = describe_cache(c, &survey->jobs[i], disk, resource);
		held += jobs[count]
				.size.apparent; /* a low disk evicts it once its jobs have ended */
		if (survey->jobs[i].cache_usage[disk].inodes > 1) /* it is not empty */
			cache_users[count++ - survey->count] = i;
	}
	disk_pressure_update(pressure, survey->sample.levels[disk][resource]);
	const struct disk_verdict verdict =
		disk_pressure_end_measurement(pressure, jobs, count, now_us);

	if (verdict.is_from_elsewhere)
		*filler_of(&c->disks, disk) = (struct disk_filler){0};
	if (verdict.filler < survey->count)
		blame_job(c, children_find(c, survey->jobs[verdict.filler].leader), disk, resource,
			  verdict.action);
	else if (verdict.filler != NO_DISK_FILLER)
		blame_cache(c, &survey->jobs[cache_users[verdict.filler - survey->count]].cache,
			    &jobs[verdict.filler], disk, resource, verdict.action);
	free(cache_users);
	free(jobs);
	if (disk == DISK_OF_DATA && resource == RESOURCE_BYTES && !verdict.is_from_elsewhere)
		c->disks.status.job_bytes = held;
}

static bool has_set_baselines(const struct disk_watch *watch)
{
	FOR_EACH_RESOURCE (disk, i) {
		const struct disk_pressure *pressure = &watch->pressure[disk][i];

		if (pressure->level.total != 0 &&
		    pressure->baseline_us != pressure->measurement.began_us)
			return false;
	}
	return true;
}

/* A cache that the survey has not judged starts again from its baseline. */
static void update_caches(struct children *c, const struct job_survey *survey, bool is_usable)
{
	struct disk_watch *watch = &c->disks;
	const bool forgets_users = has_set_baselines(watch);
	const struct child *child;

	for (struct watched_cache *cache = watch->caches;
	     cache < watch->caches + watch->cache_count; cache++) {
		cache->has_holdings = job_survey_lists_cache(survey, &cache->name) &&
				      (is_usable || cache->has_holdings);
		if (forgets_users && !cache->has_holdings)
			cache->first_user = 0;
	}
	LIST_FOREACH (child, &c->running, link) {
		struct watched_cache *cache = find_cache(watch, &child->cache);

		if (cache != NULL && cache->first_user == 0)
			cache->first_user = child->tree.leader;
	}
	record_baselines(watch, survey);
}

static void finish_job_survey(struct children *c, uint64_t now_us)
{
	struct disk_watch *watch = &c->disks;
	struct job_survey *survey = watch->survey;
	const bool is_usable = survey->is_complete && survey->sample.period == watch->sample.period;

	watch->survey = NULL;
	watch->status.job_bytes = 0;
	FOR_EACH_RESOURCE (disk, i) {
		forget_filler_if_ended(c, filler_of(watch, disk));
		if (is_usable && survey->sample.levels[disk][i].total != 0)
			judge_resource(c, survey, disk, i, now_us);
	}
	update_caches(c, survey, is_usable);
	watch->status.measurement = ++watch->survey_count;
	watch->status.free_bytes =
		watch->pressure[DISK_OF_DATA][RESOURCE_BYTES].measurement.level.free;
	job_survey_close(survey);
	children_read_disks(c);
}

void children_finish_survey(struct children *c, pid_t pid, uint64_t now_us)
{
	if (c->disks.survey != NULL && c->disks.survey->pid == pid)
		finish_job_survey(c, now_us);
	else
		finish_cache_survey(&c->disks, now_us);
	submit_delayed_spawns(c, now_us);
}

/* --- Stopping a job --- */

static void describe_eviction(const struct disk_pressure *pressure,
			      const struct job_holding *holding, uint64_t cache_size,
			      struct job_eviction *out)
{
	const bool is_bytes = pressure->resource == RESOURCE_BYTES;
	const bool is_quota = pressure->level.is_quota;
	const char *space = is_quota ? "disk quota" : "disk space";
	const char *inodes = is_quota ? "quota of inodes" : "inodes";
	const uint64_t used = cache_size ? cache_size : holding->latest.exclusive;
	const char *where = cache_size ? " in its owner's cache" : "";

	out->reason =
		holding->due_action == SHORTAGE_FAIL ? END_REASON_FILLED_DISK : END_REASON_SHORTAGE;
	if (holding->due_action == SHORTAGE_REQUEUE)
		snprintf(out->text, sizeof(out->text), "stopped: its worker ran out of %s%s",
			 is_bytes ? space : inodes, cache_size ? " as its owner's cache grew" : "");
	else if (is_bytes)
		snprintf(out->text, sizeof(out->text),
			 "killed: it was filling its worker's %s, where it had %" PRIu64
			 " of %" PRIu64 " MiB%s",
			 is_quota ? "disk quota" : "disk", used >> 20, pressure->level.total >> 20,
			 where);
	else
		snprintf(out->text, sizeof(out->text),
			 "killed: it was using up its worker's %s, and had created %" PRIu64
			 " files%s",
			 inodes, used, where);
}

bool children_next_eviction(struct children *c, struct job_eviction *out)
{
	struct child *child;

	if (c->disks.eviction_count == 0)
		return false;
	LIST_FOREACH (child, &c->running, link) {
		FOR_EACH_RESOURCE (disk, i) {
			struct job_holding *holding = &child->holdings[disk][i];

			if (holding->due_action == SHORTAGE_WAIT)
				continue;
			out->pid = child->tree.leader;
			describe_eviction(&c->disks.pressure[disk][i], holding,
					  child->blamed_cache_size, out);
			holding->due_action = SHORTAGE_WAIT;
			return true;
		}
	}
	c->disks.eviction_count = 0;
	return false;
}

void children_postpone_eviction(struct children *c, int32_t pid)
{
	struct child *child = children_find(c, pid);

	if (child != NULL)
		child->is_evicted = false;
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
	status->blocked_job = c->output_sharing.blocked_job;
	memcpy(status->exposed_file, launcher->exposed_file, sizeof(status->exposed_file));
	return status;
}
