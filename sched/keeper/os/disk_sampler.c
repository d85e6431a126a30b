/* `lock` guards all but the thread's own copies, and is never held during I/O. */
#include "sched/keeper/os/disk_sampler.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"

/* The next sample comes before a writer of this speed could reach the next threshold. */
#define BYTES_PER_US    2000u
#define US_PER_INODE    5u
#define INTERVAL_MIN_US UINT64_C(2000)
#define INTERVAL_MAX_US SECOND_US
/* While a low disk loses nothing, the interval doubles up to this. */
#define STEADY_INTERVAL_US UINT64_C(50000)
#define REPORT_INTERVAL_US (5 * SECOND_US)
#define THREAD_STACK_SIZE  (64u << 10)

struct disk_sampler {
	pthread_mutex_t lock;
	pthread_cond_t wakeup;
	pthread_t thread;
	int event_fd;
	bool has_thread, stopping, has_jobs;
	bool is_resting; /* it has to be woken for a job */
	bool is_reading;
	char paths[JOB_DISK_COUNT][KEEPER_TEXT_MAX];
	struct disk_sample sample;
};

static bool are_on_one_disk(const char *a, const char *b)
{
	struct stat x, y;

	return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev;
}

static bool is_low(enum disk_resource resource, struct disk_level level)
{
	return level.free < disk_level_low(resource, level.total);
}

/* The period includes the previous second, because a long write or allocation sets the file's times
 * only as it begins. `before` is the level at the previous sample. */
static void record_room(struct last_room *room, struct disk_level before, struct disk_level level)
{
	const uint64_t wall_s = clock_wall_us() / SECOND_US - 1;

	if (wall_s != room->wall_s) {
		const uint64_t free_before = room->boot_us != 0 ? before.free : 0;

		room->free = wall_s == room->wall_s + 1 ? room->free_in_last_second : free_before;
		room->free_in_last_second = free_before;
	}
	room->free_in_last_second = max_u64(room->free_in_last_second, level.free);
	room->free = max_u64(room->free, room->free_in_last_second);
	room->wall_s = wall_s;
	room->boot_us = clock_now_us();
}

/* Returns whether the disk is read-only. */
static bool read_levels(const char *path, struct disk_level levels[DISK_RESOURCE_COUNT])
{
	struct statvfs fs = {0};

	if (path[0] != '\0')
		(void)statvfs(path, &fs);
	levels[RESOURCE_BYTES] = (struct disk_level){(uint64_t)fs.f_blocks * fs.f_frsize,
						     (uint64_t)fs.f_bavail * fs.f_frsize};
	levels[RESOURCE_INODES] = (struct disk_level){fs.f_files, fs.f_favail};
	return fs.f_flag & ST_RDONLY;
}

static void read_disk(const char *path, enum job_disk disk, struct disk_sample *sample)
{
	struct disk_level *levels = sample->levels[disk];
	const struct disk_level before[] = {levels[RESOURCE_BYTES], levels[RESOURCE_INODES]};
	const bool is_read_only = read_levels(path, levels);

	if (disk == DISK_OF_LAUNCHER)
		sample->launcher_is_read_only = is_read_only;
	for (uint32_t i = 0; i < DISK_RESOURCE_COUNT; i++)
		if (!is_low(i, levels[i]))
			record_room(&sample->room[disk][i], before[i], levels[i]);
}

static void read_disks(char paths[JOB_DISK_COUNT][KEEPER_TEXT_MAX], struct disk_sample *sample)
{
	sample->launcher_shares_disk =
		are_on_one_disk(paths[DISK_OF_LAUNCHER], paths[DISK_OF_DATA]);
	read_disk(paths[DISK_OF_DATA], DISK_OF_DATA, sample);
	read_disk(sample->launcher_shares_disk ? "" : paths[DISK_OF_LAUNCHER], DISK_OF_LAUNCHER,
		  sample);
}

static uint64_t safe_interval_us(enum disk_resource resource, struct disk_level level)
{
	const uint64_t threshold = is_low(resource, level)
					   ? disk_level_critical(resource, level.total)
					   : disk_level_low(resource, level.total) / 2;
	const uint64_t rest = level.free - min_u64(level.free, threshold);

	if (level.total == 0)
		return INTERVAL_MAX_US;
	return resource == RESOURCE_BYTES ? rest / BYTES_PER_US
					  : min_u64(rest, INTERVAL_MAX_US) * US_PER_INODE;
}

struct comparison {
	uint64_t interval_us;
	bool has_news; /* a resource is low or was, and has changed */
};

static struct comparison compare(const struct disk_sample *before, const struct disk_sample *now)
{
	struct comparison result = {.interval_us = INTERVAL_MAX_US};

	for (uint32_t disk = 0; disk < JOB_DISK_COUNT; disk++) {
		for (uint32_t i = 0; i < DISK_RESOURCE_COUNT; i++) {
			const struct disk_level old = before->levels[disk][i];
			const struct disk_level level = now->levels[disk][i];

			result.interval_us =
				min_u64(result.interval_us, safe_interval_us(i, level));
			if ((is_low(i, level) || is_low(i, old)) &&
			    (level.free != old.free || level.total != old.total))
				result.has_news = true;
		}
	}
	return result;
}

static bool has_launcher_disk(const struct disk_sampler *s)
{
	return s->sample.levels[DISK_OF_LAUNCHER][RESOURCE_BYTES].total > 0;
}

static void wait_us(struct disk_sampler *s, uint64_t delay_us)
{
	const uint64_t until_us = clock_read_us(CLOCK_MONOTONIC) + delay_us;
	const struct timespec until = {.tv_sec = (time_t)(until_us / SECOND_US),
				       .tv_nsec = (long)(until_us % SECOND_US) * 1000};

	if (!s->stopping)
		pthread_cond_timedwait(&s->wakeup, &s->lock, &until);
}

static void rest(struct disk_sampler *s)
{
	s->is_resting = true;
	if (has_launcher_disk(s))
		wait_us(s, REPORT_INTERVAL_US);
	else if (!s->stopping)
		pthread_cond_wait(&s->wakeup, &s->lock);
	s->is_resting = false;
	memset(s->sample.room, 0, sizeof(s->sample.room));
}

/* Releases the lock meanwhile. */
static struct comparison take_sample(struct disk_sampler *s)
{
	char paths[JOB_DISK_COUNT][KEEPER_TEXT_MAX];
	struct disk_sample sample = s->sample;

	memcpy(paths, s->paths, sizeof(paths));
	s->is_reading = true;
	pthread_mutex_unlock(&s->lock);
	read_disks(paths, &sample);
	pthread_mutex_lock(&s->lock);
	s->is_reading = false;
	const struct comparison result = compare(&s->sample, &sample);

	s->sample = sample;
	return result;
}

static void *thread_main(void *argument)
{
	struct disk_sampler *s = argument;
	uint64_t steady_us = INTERVAL_MIN_US, next_report_us = 0;

	pthread_mutex_lock(&s->lock);
	while (!s->stopping) {
		const bool had_launcher_disk = has_launcher_disk(s);
		const struct comparison result = take_sample(s);
		const bool is_report_due = had_launcher_disk != has_launcher_disk(s) ||
					   (had_launcher_disk && clock_now_us() >= next_report_us);

		if (is_report_due)
			next_report_us = clock_now_us() + REPORT_INTERVAL_US;
		if (result.has_news || is_report_due)
			(void)eventfd_write(s->event_fd, 1);
		steady_us = result.has_news ? INTERVAL_MIN_US
					    : min_u64(2 * steady_us, STEADY_INTERVAL_US);
		wait_us(s, max_u64(result.interval_us, steady_us));
		if (!s->has_jobs)
			rest(s);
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
	pthread_mutex_init(&s->lock, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&s->wakeup, &attr);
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

void disk_sampler_read_levels(const struct disk_sampler *s,
			      struct disk_level levels[JOB_DISK_COUNT][DISK_RESOURCE_COUNT])
{
	for (uint32_t disk = 0; disk < JOB_DISK_COUNT; disk++)
		(void)read_levels(s->paths[disk], levels[disk]);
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

void disk_sampler_set_busy(struct disk_sampler *s, bool has_jobs)
{
	pthread_mutex_lock(&s->lock);
	s->has_jobs = has_jobs;
	if (has_jobs)
		wake_thread(s);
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
