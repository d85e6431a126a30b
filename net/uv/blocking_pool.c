/* On-demand threads for tasks that may block indefinitely. */
#include "net/uv/blocking_pool.h"

#include <pthread.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"

STAILQ_HEAD(task_queue, blocking_task);

struct blocking_pool {
	uv_async_t async; /* wakes the loop when a task has finished */
	pthread_mutex_t lock;
	struct task_queue queued, finished;
	uint32_t thread_count;
	bool closing;
	bool closed; /* `async` has been closed */
};

/* Returns NULL if the queue is empty. The caller holds the lock. */
static struct blocking_task *pop_task(struct task_queue *queue)
{
	struct blocking_task *task = STAILQ_FIRST(queue);

	if (task != NULL)
		STAILQ_REMOVE_HEAD(queue, entry);
	return task;
}

static struct blocking_task *pop_finished(struct blocking_pool *pool)
{
	pthread_mutex_lock(&pool->lock);
	struct blocking_task *task = pop_task(&pool->finished);
	pthread_mutex_unlock(&pool->lock);
	return task;
}

/* Unlock the pool, and free it if its handle is closed and no thread remains. */
static void unlock_and_release(struct blocking_pool *pool)
{
	bool last = pool->closed && pool->thread_count == 0;

	pthread_mutex_unlock(&pool->lock);
	if (!last)
		return;
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}

static void *thread_main(void *context)
{
	struct blocking_pool *pool = context;
	struct blocking_task *task;

	pthread_mutex_lock(&pool->lock);
	while ((task = pop_task(&pool->queued)) != NULL) {
		pthread_mutex_unlock(&pool->lock);
		task->run(task);
		pthread_mutex_lock(&pool->lock);
		if (pool->closing) {
			task->done(task, true);
			continue;
		}
		STAILQ_INSERT_TAIL(&pool->finished, task, entry);
		uv_async_send(&pool->async);
	}
	pool->thread_count--;
	unlock_and_release(pool);
	return NULL;
}

static void on_tasks_finished(uv_async_t *async)
{
	struct blocking_pool *pool = async->data;
	struct blocking_task *task;

	while ((task = pop_finished(pool)) != NULL)
		task->done(task, false);
}

struct blocking_pool *blocking_pool_open(uv_loop_t *loop)
{
	struct blocking_pool *pool = must_calloc(1, sizeof *pool);

	STAILQ_INIT(&pool->queued);
	STAILQ_INIT(&pool->finished);
	int rc = pthread_mutex_init(&pool->lock, NULL);
	must(rc == 0);
	rc = uv_async_init(loop, &pool->async, on_tasks_finished);
	must(rc == 0);
	pool->async.data = pool;
	return pool;
}

/* If no thread can be started, a task waits for a running or later one. The caller holds the lock. */
static void start_thread(struct blocking_pool *pool)
{
	pthread_t thread;

	if (pool->thread_count < BLOCKING_THREADS_MAX &&
	    pthread_create(&thread, NULL, thread_main, pool) == 0) {
		pthread_detach(thread);
		pool->thread_count++;
	}
}

void blocking_pool_submit(struct blocking_pool *pool, struct blocking_task *task)
{
	pthread_mutex_lock(&pool->lock);
	must(!pool->closing);
	STAILQ_INSERT_TAIL(&pool->queued, task, entry);
	start_thread(pool);
	pthread_mutex_unlock(&pool->lock);
}

bool blocking_pool_retry(struct blocking_pool *pool, const struct blocking_task *task)
{
	const struct blocking_task *queued;

	pthread_mutex_lock(&pool->lock);
	STAILQ_FOREACH (queued, &pool->queued, entry)
		if (queued == task)
			break;
	if (queued != NULL)
		start_thread(pool);
	pthread_mutex_unlock(&pool->lock);
	return queued != NULL;
}

static void on_async_closed(uv_handle_t *handle)
{
	struct blocking_pool *pool = handle->data;

	pthread_mutex_lock(&pool->lock);
	pool->closed = true;
	unlock_and_release(pool);
}

void blocking_pool_close(struct blocking_pool *pool)
{
	struct blocking_task *task;

	pthread_mutex_lock(&pool->lock);
	pool->closing = true;
	while ((task = pop_task(&pool->queued)) != NULL ||
	       (task = pop_task(&pool->finished)) != NULL)
		task->done(task, true);
	pthread_mutex_unlock(&pool->lock);
	uv_close((uv_handle_t *)&pool->async, on_async_closed);
}
