/* `lock` guards all but the thread's own copies, and is never held during I/O. */
#include "sched/worker/keeper/os/disk_sampler.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/disk_capacity.h"
#include "core/os/fd.h"

/* The next sample comes before a writer of this speed could reach the next threshold. */
#define BYTES_PER_US    2000u
#define US_PER_INODE    5u
#define INTERVAL_MIN_US UINT64_C(2000)
#define INTERVAL_MAX_US SECOND_US
/* While a low disk loses nothing, the interval doubles up to this. */
#define STEADY_INTERVAL_US UINT64_C(50000)
#define IDLE_INTERVAL_US   (5 * SECOND_US) /* for a launcher_dir */
/* Pending writes are flushed if they exceed this part of the free space, which bounds its lag. */
#define PENDING_DIVISOR   8u
#define PENDING_MIN_BYTES (UINT64_C(1) << 20)
/* A longer wait means that a file system hangs. */
#define FIRST_SAMPLE_WAIT_US SECOND_US
#define THREAD_STACK_SIZE    (64u << 10)

struct disk_sampler {
	pthread_mutex_t lock;
	pthread_cond_t wakeup, sampled;
	pthread_t thread;
	int event_fd;
	bool has_thread, stopping, has_jobs;
	bool is_resting; /* it has to be woken for a job */
	bool is_reading;
	bool is_sample_awaited; /* the first of a period, until it is taken or overdue */
	char paths[JOB_DISK_COUNT][KEEPER_TEXT_MAX];
	struct disk_sample sample;
};

static bool are_on_one_disk(const char *a, const char *b)
{
	struct stat x, y;

	return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev;
}

static void set_level(struct disk_level *level, struct disk_amount amount)
{
	level->consumed += level->free - min_u64(amount.free, level->free);
	level->total = amount.total;
	level->free = amount.free;
	level->is_quota = amount.is_quota;
}

static void read_disk(const char *path, enum job_disk disk, bool may_flush,
		      struct disk_sample *sample)
{
	struct disk_capacity now;

	(void)disk_capacity_read_path(path, &now);
	if (may_flush &&
	    now.pending_bytes > max_u64(now.bytes.free / PENDING_DIVISOR, PENDING_MIN_BYTES)) {
		AUTO_FD fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		(void)syncfs(fd);
		(void)disk_capacity_read_path(path, &now);
	}
	set_level(&sample->levels[disk][RESOURCE_BYTES], now.bytes);
	set_level(&sample->levels[disk][RESOURCE_INODES], now.inodes);
	if (disk == DISK_OF_LAUNCHER)
		sample->launcher_is_read_only = now.is_read_only;
}

static void read_disks(const char *data_dir, const char *launcher_dir, bool may_flush,
		       struct disk_sample *sample)
{
	sample->launcher_shares_disk = are_on_one_disk(launcher_dir, data_dir);
	read_disk(data_dir, DISK_OF_DATA, may_flush, sample);
	read_disk(sample->launcher_shares_disk ? "" : launcher_dir, DISK_OF_LAUNCHER, may_flush,
		  sample);
}

static uint64_t safe_interval_us(enum disk_resource resource, struct disk_level level)
{
	const bool is_low = disk_stage_of(resource, level) >= DISK_IS_LOW;
	const uint64_t threshold = disk_threshold(resource, level.total,
						  is_low ? DISK_IS_CRITICAL : DISK_NEEDS_CACHES);
	const uint64_t rest = level.free - min_u64(level.free, threshold);

	if (level.total == 0)
		return INTERVAL_MAX_US;
	return resource == RESOURCE_BYTES ? rest / BYTES_PER_US
					  : min_u64(rest, INTERVAL_MAX_US) * US_PER_INODE;
}

struct comparison {
	uint64_t interval_us;
	bool has_news;
};

static struct comparison compare(const struct disk_sample *before, const struct disk_sample *now)
{
	struct comparison result = {.interval_us = INTERVAL_MAX_US,
				    .has_news = now->period != before->period};

	result.has_news |= now->launcher_is_read_only != before->launcher_is_read_only;

	FOR_EACH_RESOURCE (disk, i) {
		const struct disk_level old = before->levels[disk][i];
		const struct disk_level level = now->levels[disk][i];

		result.interval_us = min_u64(result.interval_us, safe_interval_us(i, level));
		result.has_news |= level.free != old.free || level.total != old.total;
	}
	return result;
}

static struct timespec time_after(uint64_t delay_us)
{
	const uint64_t until_us = clock_read_us(CLOCK_MONOTONIC) + delay_us;

	return (struct timespec){.tv_sec = (time_t)(until_us / SECOND_US),
				 .tv_nsec = (long)(until_us % SECOND_US) * 1000};
}

static void wait_us(struct disk_sampler *s, uint64_t delay_us)
{
	const struct timespec until = time_after(delay_us);

	if (!s->stopping)
		pthread_cond_timedwait(&s->wakeup, &s->lock, &until);
}

static void rest(struct disk_sampler *s)
{
	s->is_resting = s->is_sample_awaited = true;
	if (s->sample.levels[DISK_OF_LAUNCHER][RESOURCE_BYTES].total > 0)
		wait_us(s, IDLE_INTERVAL_US);
	else if (!s->stopping)
		pthread_cond_wait(&s->wakeup, &s->lock);
	s->is_resting = false;
}

/* Releases the lock meanwhile. */
static struct comparison take_sample(struct disk_sampler *s, bool has_rested)
{
	char paths[JOB_DISK_COUNT][KEEPER_TEXT_MAX];
	struct disk_sample sample = s->sample;
	const bool has_jobs = s->has_jobs;

	if (has_rested)
		sample = (struct disk_sample){.period = sample.period + 1};
	memcpy(paths, s->paths, sizeof(paths));
	s->is_reading = true;
	pthread_mutex_unlock(&s->lock);
	read_disks(paths[DISK_OF_DATA], paths[DISK_OF_LAUNCHER], has_jobs, &sample);
	pthread_mutex_lock(&s->lock);
	s->is_reading = false;
	const struct comparison result = compare(&s->sample, &sample);

	s->sample = sample;
	s->is_sample_awaited = false;
	pthread_cond_signal(&s->sampled);
	return result;
}

static void *thread_main(void *argument)
{
	struct disk_sampler *s = argument;
	uint64_t steady_us = INTERVAL_MIN_US;
	bool has_rested = true;

	pthread_mutex_lock(&s->lock);
	while (!s->stopping) {
		const bool was_idle = !s->has_jobs;
		const struct comparison result = take_sample(s, has_rested);

		if (result.has_news)
			(void)eventfd_write(s->event_fd, 1);
		steady_us = result.has_news ? INTERVAL_MIN_US
					    : min_u64(2 * steady_us, STEADY_INTERVAL_US);
		/* A sample follows the last job, or a deletion during the rest could hide what that wrote. */
		has_rested = was_idle && !s->has_jobs;
		if (has_rested)
			rest(s);
		else
			wait_us(s, max_u64(result.interval_us, steady_us));
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

struct disk_sampler *disk_sampler_open(const char *data_dir)
{
	struct disk_sampler *s = must_calloc(1, sizeof(*s));
	pthread_condattr_t attr;

	snprintf(s->paths[DISK_OF_DATA], KEEPER_TEXT_MAX, "%s", data_dir);
	s->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	must(s->event_fd >= 0);
	s->is_sample_awaited = true;
	pthread_mutex_init(&s->lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&s->wakeup, &attr);
	pthread_cond_init(&s->sampled, &attr);
	pthread_condattr_destroy(&attr);
	return s;
}

void disk_sampler_close(struct disk_sampler *s)
{
	if (s == NULL)
		return;
	pthread_mutex_lock(&s->lock);
	const bool may_hang = s->is_reading;

	s->stopping = true;
	pthread_cond_signal(&s->wakeup);
	pthread_mutex_unlock(&s->lock);
	if (may_hang) { /* the keeper is exiting, and leaves the sampler to the thread */
		pthread_detach(s->thread);
		return;
	}
	if (s->has_thread)
		pthread_join(s->thread, NULL);
	pthread_cond_destroy(&s->wakeup);
	pthread_cond_destroy(&s->sampled);
	pthread_mutex_destroy(&s->lock);
	close(s->event_fd);
	free(s);
}

int disk_sampler_fd(const struct disk_sampler *s)
{
	return s->event_fd;
}

struct disk_sample disk_sampler_take(struct disk_sampler *s)
{
	eventfd_t count;

	(void)eventfd_read(s->event_fd, &count);
	pthread_mutex_lock(&s->lock);
	const struct disk_sample sample = s->sample;

	pthread_mutex_unlock(&s->lock);
	return sample;
}

void disk_sampler_refresh(const struct disk_sampler *s, struct disk_sample *sample)
{
	read_disks(s->paths[DISK_OF_DATA], s->paths[DISK_OF_LAUNCHER], false, sample);
}

/* Called with the lock held. If the thread cannot be created, the next call tries again. */
static void wake_thread(struct disk_sampler *s)
{
	pthread_attr_t attr;

	if (s->is_resting)
		pthread_cond_signal(&s->wakeup);
	if (s->has_thread)
		return;
	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	s->has_thread = pthread_create(&s->thread, &attr, thread_main, s) == 0;
	pthread_attr_destroy(&attr);
}

/* Called with the lock held. */
static void begin_period(struct disk_sampler *s)
{
	const struct timespec until = time_after(FIRST_SAMPLE_WAIT_US);

	wake_thread(s);
	while (s->has_thread && s->is_sample_awaited)
		if (pthread_cond_timedwait(&s->sampled, &s->lock, &until) != 0)
			s->is_sample_awaited = false;
}

void disk_sampler_set_busy(struct disk_sampler *s, bool has_jobs)
{
	pthread_mutex_lock(&s->lock);
	s->has_jobs = has_jobs;
	if (has_jobs && s->is_sample_awaited)
		begin_period(s);
	pthread_mutex_unlock(&s->lock);
}

void disk_sampler_set_launcher_dir(struct disk_sampler *s, const char *path)
{
	pthread_mutex_lock(&s->lock);
	if (strcmp(s->paths[DISK_OF_LAUNCHER], path) != 0) {
		snprintf(s->paths[DISK_OF_LAUNCHER], KEEPER_TEXT_MAX, "%s", path);
		wake_thread(s);
	}
	pthread_mutex_unlock(&s->lock);
}
