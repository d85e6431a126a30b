/* On-demand threads for tasks that may block indefinitely. */
#include "net/uv/blocking_pool.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"

struct list {
	struct blocking_task *first, **end;
};

struct blocking_pool {
	uv_async_t async; /* wakes the loop when a task has finished */
	pthread_mutex_t lock;
	struct list queued, finished;
	uint32_t thread_count;
	bool closing;
	bool closed; /* `async` has been closed */
};

static void list_add(struct list *l, struct blocking_task *task)
{
	task->next = NULL;
	*l->end = task;
	l->end = &task->next;
}

static struct blocking_task *list_take(struct list *l)
{
	struct blocking_task *task = l->first;

	if (task == NULL)
		return NULL;
	l->first = task->next;
	if (l->first == NULL)
		l->end = &l->first;
	return task;
}

static struct blocking_task *take(struct blocking_pool *pool, struct list *l)
{
	pthread_mutex_lock(&pool->lock);
	struct blocking_task *task = list_take(l);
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
	while ((task = list_take(&pool->queued)) != NULL) {
		pthread_mutex_unlock(&pool->lock);
		task->run(task);
		pthread_mutex_lock(&pool->lock);
		if (pool->closing) {
			task->done(task, true);
			continue;
		}
		list_add(&pool->finished, task);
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

	while ((task = take(pool, &pool->finished)) != NULL)
		task->done(task, false);
}

struct blocking_pool *blocking_pool_open(uv_loop_t *loop)
{
	struct blocking_pool *pool = calloc(1, sizeof *pool);

	must(pool != NULL);
	pool->queued.end = &pool->queued.first;
	pool->finished.end = &pool->finished.first;
	int rc = pthread_mutex_init(&pool->lock, NULL);
	must(rc == 0);
	rc = uv_async_init(loop, &pool->async, on_tasks_finished);
	must(rc == 0);
	pool->async.data = pool;
	return pool;
}

void blocking_pool_submit(struct blocking_pool *pool, struct blocking_task *task)
{
	pthread_t thread;

	pthread_mutex_lock(&pool->lock);
	must(!pool->closing);
	list_add(&pool->queued, task);
	/* If no thread can be started, the task waits for a running or later one. */
	if (pool->thread_count < BLOCKING_THREADS_MAX &&
	    pthread_create(&thread, NULL, thread_main, pool) == 0) {
		pthread_detach(thread);
		pool->thread_count++;
	}
	pthread_mutex_unlock(&pool->lock);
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
	while ((task = list_take(&pool->queued)) != NULL ||
	       (task = list_take(&pool->finished)) != NULL)
		task->done(task, true);
	pthread_mutex_unlock(&pool->lock);
	uv_close((uv_handle_t *)&pool->async, on_async_closed);
}
