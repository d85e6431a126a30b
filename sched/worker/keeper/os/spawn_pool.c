/* The spawn thread pool. The main thread hands work to a thread by posting `wakeup` and polls
 * `done` for the result. Only the main thread touches the queues. */
#include "sched/worker/keeper/os/spawn_pool.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "core/base/must.h"
#include "sched/worker/spawn/spawn_copy.h"

#define THREADS_BASE      4u
#define THREADS_MAX       64u             /* bounds the number of hung spawns */
#define STALL_US          UINT64_C(50000) /* without progress for this long, add a thread */
#define POLL_MS           2
#define LOOKUP_TIMEOUT_US UINT64_C(5000000)  /* after that, the spawn fails with ETIMEDOUT */
#define OVERDUE_US        UINT64_C(11000000) /* after a sandbox's creation and the child's timer */
/* Also used by the vforked child and by NSS lookups. */
#define THREAD_STACK_SIZE (256u << 10)

/* A pending spawn, with its own copy of the request. */
struct spawn_task {
	STAILQ_ENTRY(spawn_task) link;
	struct spawn_request *spawn; /* NULL if it is refused */
	void *context;
	struct launch_result result;
};

STAILQ_HEAD(task_queue, spawn_task);

struct spawn_thread {
	pthread_t id;
	sem_t wakeup;
	struct launch_plan *plan;
	struct spawn_task *task; /* NULL: idle; a wakeup without work ends the thread */
	bool in_lookup;          /* resolving the user; the thread does not touch `task` */
	bool abandoned;          /* the lookup timed out but has not returned */
	uint64_t started_us;
	atomic_bool done;
};

struct spawn_pool {
	struct launcher *launcher;
	struct spawn_thread threads[THREADS_MAX];
	uint32_t thread_count;
	struct task_queue waiting, failed; /* `failed`: no child was created */
	uint32_t task_count;               /* submitted, and the result not yet taken */
	uint64_t last_progress_us;         /* when a task last started or finished */
};

static struct spawn_task *dequeue(struct task_queue *queue)
{
	struct spawn_task *task = STAILQ_FIRST(queue);

	if (task != NULL)
		STAILQ_REMOVE_HEAD(queue, link);
	return task;
}

/* --- Threads --- */

static void wake_thread(struct spawn_thread *thread)
{
	int err = sem_post(&thread->wakeup);

	must(err == 0);
}

static void *thread_main(void *arg)
{
	struct spawn_thread *thread = arg;

	for (;;) {
		while (sem_wait(&thread->wakeup) != 0)
			must(errno == EINTR);
		if (thread->in_lookup)
			launch_lookup_user(thread->plan);
		else if (thread->task != NULL)
			thread->task->result = launch_run(thread->plan);
		else
			return NULL;
		atomic_store_explicit(&thread->done, true, memory_order_release);
	}
}

/* Returns NULL if the thread cannot be created. */
static struct spawn_thread *start_thread(struct spawn_pool *pool)
{
	struct spawn_thread *thread = &pool->threads[pool->thread_count];
	pthread_attr_t attr;

	if (thread->plan == NULL) {
		thread->plan = launch_plan_open();
		sem_init(&thread->wakeup, 0, 0);
	}
	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	bool started = pthread_create(&thread->id, &attr, thread_main, thread) == 0;
	pthread_attr_destroy(&attr);
	pool->thread_count += started;
	return started ? thread : NULL;
}

static struct spawn_thread *acquire_thread(struct spawn_pool *pool, uint64_t now_us)
{
	for (uint32_t i = 0; i < pool->thread_count; i++)
		if (pool->threads[i].task == NULL && !pool->threads[i].abandoned)
			return &pool->threads[i];
	if (pool->thread_count < THREADS_BASE ||
	    (pool->thread_count < THREADS_MAX && now_us >= pool->last_progress_us + STALL_US))
		return start_thread(pool);
	return NULL;
}

/* Fail fast if a lookup of this user is already hung, or if another lookup would use the threads
 * reserved for jobs that need none. */
static bool should_skip_lookup(const struct spawn_pool *pool, const char *user)
{
	uint32_t busy = 0;

	for (uint32_t i = 0; i < pool->thread_count; i++) {
		busy += pool->threads[i].in_lookup;
		if (pool->threads[i].abandoned &&
		    launch_user_is_cached(pool->launcher, pool->threads[i].plan, user))
			return true;
	}
	return busy >= THREADS_MAX - THREADS_BASE;
}

static void assign_task(struct spawn_pool *pool, struct spawn_thread *thread,
			struct spawn_task *task, uint64_t now_us)
{
	const bool needs_lookup =
		!launch_user_is_cached(pool->launcher, thread->plan, task->spawn->user);

	if (needs_lookup && should_skip_lookup(pool, task->spawn->user)) {
		task->result = (struct launch_result){.err = ERR_IO, .errnum = ETIMEDOUT};
		STAILQ_INSERT_TAIL(&pool->failed, task, link);
		return;
	}
	thread->task = task;
	thread->started_us = now_us;
	thread->in_lookup = needs_lookup;
	if (thread->in_lookup)
		launch_set_lookup_user(thread->plan, task->spawn->user);
	if (thread->in_lookup ||
	    launch_prepare(pool->launcher, task->spawn, thread->plan, &task->result)) {
		wake_thread(thread);
		return;
	}
	thread->task = NULL;
	STAILQ_INSERT_TAIL(&pool->failed, task, link);
}

static void dispatch_waiting(struct spawn_pool *pool, uint64_t now_us)
{
	while (!STAILQ_EMPTY(&pool->waiting)) {
		struct spawn_thread *thread = acquire_thread(pool, now_us);

		if (thread == NULL && pool->thread_count > 0)
			return;
		struct spawn_task *task = dequeue(&pool->waiting);
		pool->last_progress_us = now_us;
		task->result = (struct launch_result){.err = ERR_IO, .errnum = EAGAIN};
		if (thread == NULL)
			STAILQ_INSERT_TAIL(&pool->failed, task, link);
		else
			assign_task(pool, thread, task, now_us);
	}
}

struct spawn_pool *spawn_pool_open(struct launcher *launcher)
{
	struct spawn_pool *pool = must_calloc(1, sizeof(*pool));

	pool->launcher = launcher;
	STAILQ_INIT(&pool->waiting);
	STAILQ_INIT(&pool->failed);
	return pool;
}

void spawn_pool_close(struct spawn_pool *pool)
{
	if (pool == NULL)
		return;
	must(pool->task_count == 0);
	for (uint32_t i = 0; i < pool->thread_count; i++)
		if (pool->threads[i].abandoned)
			return; /* leak the pool: the thread still uses it, and we are exiting */
	for (uint32_t i = 0; i < THREADS_MAX && pool->threads[i].plan != NULL; i++) {
		if (i < pool->thread_count) {
			wake_thread(&pool->threads[i]);
			int err = pthread_join(pool->threads[i].id, NULL);
			must(err == 0);
		}
		launch_plan_close(pool->threads[i].plan);
		sem_destroy(&pool->threads[i].wakeup);
	}
	free(pool);
}

void spawn_pool_submit(struct spawn_pool *pool, const struct spawn_request *spawn, void *context,
		       uint64_t now_us)
{
	struct spawn_task *task = must_malloc(sizeof(*task));

	task->spawn = spawn_request_copy(spawn);
	task->context = context;
	STAILQ_INSERT_TAIL(&pool->waiting, task, link);
	pool->task_count++;
	dispatch_waiting(pool, now_us);
}

void spawn_pool_refuse(struct spawn_pool *pool, void *context, enum err err, const char *reason)
{
	struct spawn_task *task = must_malloc(sizeof(*task));

	task->spawn = NULL;
	task->context = context;
	task->result = (struct launch_result){.err = err, .errnum = EPERM};
	snprintf(task->result.reason, sizeof(task->result.reason), "%s", reason);
	STAILQ_INSERT_TAIL(&pool->failed, task, link);
	pool->task_count++;
}

/* Fail a task whose user lookup timed out, so that the job can run elsewhere. The thread is
 * unavailable until the lookup returns. */
static struct spawn_task *abandon_lookup(struct spawn_thread *thread)
{
	struct spawn_task *task = thread->task;

	task->result = (struct launch_result){.err = ERR_IO, .errnum = ETIMEDOUT};
	thread->task = NULL;
	thread->abandoned = true;
	return task;
}

static struct spawn_task *take_finished(struct spawn_pool *pool, uint64_t now_us)
{
	for (uint32_t i = 0; i < pool->thread_count; i++) {
		struct spawn_thread *thread = &pool->threads[i];
		struct spawn_task *task = thread->task;
		bool done = atomic_load_explicit(&thread->done, memory_order_acquire);

		if (task != NULL && !done && thread->in_lookup &&
		    now_us >= thread->started_us + LOOKUP_TIMEOUT_US)
			return abandon_lookup(thread);
		if (task != NULL && !done && !thread->in_lookup &&
		    now_us >= thread->started_us + OVERDUE_US)
			launch_plan_kill_sandboxed(thread->plan);
		if (!done)
			continue;
		atomic_store_explicit(&thread->done, false, memory_order_relaxed);
		if (thread->in_lookup && task != NULL) {
			assign_task(pool, thread, task, now_us);
			continue;
		}
		/* discard the late result; it would be stale when next used */
		if (thread->in_lookup)
			launch_set_lookup_user(thread->plan, "");
		thread->in_lookup = thread->abandoned = false;
		thread->task = NULL;
		if (task != NULL)
			return task;
	}
	return dequeue(&pool->failed);
}

bool spawn_pool_take_result(struct spawn_pool *pool, uint64_t now_us, struct launch_result *out,
			    void **context)
{
	struct spawn_task *task = take_finished(pool, now_us);

	if (task != NULL)
		pool->last_progress_us = now_us;
	dispatch_waiting(pool, now_us);
	if (task == NULL)
		return false;
	*out = task->result;
	*context = task->context;
	free(task->spawn);
	free(task);
	pool->task_count--;
	return true;
}

int spawn_pool_poll_timeout_ms(const struct spawn_pool *pool, uint64_t now_us)
{
	if (pool->task_count == 0)
		return -1;
	return now_us < pool->last_progress_us + STALL_US ? POLL_MS : (int)(STALL_US / 1000);
}

bool spawn_pool_has_pid(const struct spawn_pool *pool, int32_t pid)
{
	for (uint32_t i = 0; i < pool->thread_count; i++)
		if (pool->threads[i].task != NULL && !pool->threads[i].in_lookup &&
		    launch_plan_has_pid(pool->threads[i].plan, pid))
			return true;
	return false;
}
