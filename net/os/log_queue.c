/* The log queue and its writer thread. */
#include "net/os/log_queue.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>

#include "core/base/limits.h"
#include "core/base/must.h"

struct log_entry {
	STAILQ_ENTRY(log_entry) link;
	size_t size; /* of the whole allocation */
	enum log_level level;
	uint64_t wall_us;
	const char *fields; /* stored after `text` */
	char text[];
};

struct log_queue {
	char *target;
	struct log_output output; /* used only by the thread */
	pthread_t thread;
	pthread_mutex_t lock; /* guards the rest; never held during I/O */
	pthread_cond_t changed;
	STAILQ_HEAD(, log_entry) entries; /* an entry is removed after its write */
	size_t bytes;
	uint64_t dropped, dropped_reported;
	bool working; /* an entry has been written since the last loss */
	bool reopen, closing;
};

static void free_queue(struct log_queue *queue)
{
	struct log_entry *entry = STAILQ_FIRST(&queue->entries);

	while (entry != NULL) {
		struct log_entry *next = STAILQ_NEXT(entry, link);

		free(entry);
		entry = next;
	}
	log_output_close(&queue->output);
	pthread_cond_destroy(&queue->changed);
	pthread_mutex_destroy(&queue->lock);
	free(queue->target);
	free(queue);
}

/* Called with the lock held, which is released during the I/O. */
static void write_first_entry(struct log_queue *queue)
{
	bool reopen = queue->reopen;
	struct log_entry *entry = STAILQ_FIRST(&queue->entries);

	queue->reopen = false;
	pthread_mutex_unlock(&queue->lock);
	if (reopen)
		(void)!log_output_reopen(&queue->output);
	bool written = log_output_write(&queue->output, entry->level, entry->wall_us, entry->fields,
					entry->text);
	pthread_mutex_lock(&queue->lock);
	STAILQ_REMOVE_HEAD(&queue->entries, link);
	queue->bytes -= entry->size;
	queue->dropped += !written;
	queue->working = written;
	free(entry);
	pthread_cond_broadcast(&queue->changed);
}

static void *thread_main(void *context)
{
	struct log_queue *queue = context;

	pthread_mutex_lock(&queue->lock);
	while (!queue->closing) {
		if (STAILQ_EMPTY(&queue->entries))
			pthread_cond_wait(&queue->changed, &queue->lock);
		else
			write_first_entry(queue);
	}
	pthread_mutex_unlock(&queue->lock);
	free_queue(queue);
	return NULL;
}

/* The thread blocks all signals, so that they reach the caller. Returns 0 or an errno. */
static int start_thread(struct log_queue *queue)
{
	sigset_t all, previous;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &previous);
	int rc = pthread_create(&queue->thread, NULL, thread_main, queue);
	pthread_sigmask(SIG_SETMASK, &previous, NULL);
	return rc;
}

struct log_queue *log_queue_open(const char *target, bool json, char error[200])
{
	struct log_queue *queue = must_malloc(sizeof(*queue));
	pthread_condattr_t attributes;

	*queue = (struct log_queue){.target = must_strdup(target),
				    .lock = PTHREAD_MUTEX_INITIALIZER};
	pthread_condattr_init(&attributes);
	pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
	pthread_cond_init(&queue->changed, &attributes);
	pthread_condattr_destroy(&attributes);
	STAILQ_INIT(&queue->entries);
	if (log_output_open(&queue->output, queue->target, json, error) != OK) {
		free(queue->target);
		free(queue);
		return NULL;
	}
	int rc = start_thread(queue);
	if (rc == 0)
		return queue;
	(void)snprintf(error, 200, "cannot start the log thread: %s", strerror(rc));
	free_queue(queue);
	return NULL;
}

bool log_queue_flush(struct log_queue *queue, uint32_t stall_ms)
{
	int rc = 0;

	pthread_mutex_lock(&queue->lock);
	while (queue->bytes > 0 && rc == 0) {
		struct timespec until;

		clock_gettime(CLOCK_MONOTONIC, &until);
		int64_t ns = until.tv_nsec + (int64_t)stall_ms * 1000000;
		until.tv_sec += (time_t)(ns / 1000000000);
		until.tv_nsec = (long)(ns % 1000000000);
		rc = pthread_cond_timedwait(&queue->changed, &queue->lock, &until);
	}
	pthread_mutex_unlock(&queue->lock);
	return rc == 0;
}

void log_queue_close(struct log_queue *queue, uint32_t stall_ms)
{
	pthread_t thread = queue->thread;
	bool flushed = log_queue_flush(queue, stall_ms);

	pthread_mutex_lock(&queue->lock);
	queue->closing = true; /* the thread frees the queue */
	pthread_cond_broadcast(&queue->changed);
	pthread_mutex_unlock(&queue->lock);
	if (flushed)
		pthread_join(thread, NULL);
	else
		pthread_detach(thread);
}

void log_queue_write(struct log_queue *queue, enum log_level level, uint64_t wall_us,
		     const char *fields, const char *text)
{
	size_t text_size = strlen(text) + 1, fields_size = strlen(fields) + 1;
	size_t size = sizeof(struct log_entry) + text_size + fields_size;

	pthread_mutex_lock(&queue->lock);
	/* The last entry may exceed the limit, so that a member list of any size fits. */
	struct log_entry *entry = queue->bytes < LOG_QUEUE_MAX ? malloc(size) : NULL;
	if (entry != NULL) {
		*entry = (struct log_entry){.size = size, .level = level, .wall_us = wall_us};
		memcpy(entry->text, text, text_size);
		entry->fields = memcpy(entry->text + text_size, fields, fields_size);
		STAILQ_INSERT_TAIL(&queue->entries, entry, link);
		queue->bytes += size;
	} else {
		queue->dropped++;
		queue->working = false;
	}
	pthread_mutex_unlock(&queue->lock);
	pthread_cond_broadcast(&queue->changed);
}

void log_queue_reopen(struct log_queue *queue)
{
	pthread_mutex_lock(&queue->lock);
	queue->reopen = true;
	pthread_mutex_unlock(&queue->lock);
}

uint64_t log_queue_dropped(struct log_queue *queue)
{
	pthread_mutex_lock(&queue->lock);
	uint64_t dropped = queue->dropped;
	pthread_mutex_unlock(&queue->lock);
	return dropped;
}

uint64_t log_queue_take_gap(struct log_queue *queue)
{
	uint64_t gap = 0;

	pthread_mutex_lock(&queue->lock);
	if (queue->working && queue->bytes <= LOG_QUEUE_MAX / 2) {
		gap = queue->dropped - queue->dropped_reported;
		queue->dropped_reported = queue->dropped;
	}
	pthread_mutex_unlock(&queue->lock);
	return gap;
}
