/* Restricts a thread, and hands it calls. */
#include "sched/worker/spawn/confined_thread.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/os/linux_compat.h"
#include "sched/worker/spawn/call_filter.h"

/* Also used by the vforked children. */
#define THREAD_STACK_SIZE (256u << 10)

struct confined_thread {
	pthread_t id;
	pthread_mutex_t caller_lock;
	sem_t requested, done;
	void (*function)(void *); /* NULL ends the thread */
	void *argument;
	int errnum;
};

struct restriction {
	struct os_error *error;
	bool has_worked;
};

static bool scope_abstract_sockets(void)
{
	const struct linux_landlock_ruleset_attr attr = {.scoped = LINUX_LANDLOCK_SCOPE_ABSTRACT};
	AUTO_FD fd = (int)syscall(SYS_landlock_create_ruleset, &attr, sizeof(attr), 0u);

	return fd >= 0 && syscall(SYS_landlock_restrict_self, fd, 0u) == 0;
}

static void restrict_thread(void *argument)
{
	struct restriction *r = argument;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 || !scope_abstract_sockets())
		os_error_set(r->error, "without root that needs Linux 6.12 with Landlock", "");
	else if (!call_filter_apply())
		os_error_set(r->error, "seccomp", "");
	else
		r->has_worked = true;
}

static void await(sem_t *semaphore)
{
	while (sem_wait(semaphore) != 0)
		must(errno == EINTR);
}

static void *thread_main(void *argument)
{
	struct confined_thread *thread = argument;

	for (await(&thread->requested); thread->function != NULL; await(&thread->requested)) {
		thread->function(thread->argument);
		thread->errnum = errno;
		sem_post(&thread->done);
	}
	return NULL;
}

void confined_thread_call(struct confined_thread *thread, void (*function)(void *), void *argument)
{
	pthread_mutex_lock(&thread->caller_lock);
	thread->function = function;
	thread->argument = argument;
	sem_post(&thread->requested);
	await(&thread->done);
	const int errnum = thread->errnum;

	pthread_mutex_unlock(&thread->caller_lock);
	errno = errnum;
}

struct confined_thread *confined_thread_open(struct os_error *error)
{
	struct confined_thread *thread = must_calloc(1, sizeof(*thread));
	struct restriction restriction = {.error = error};
	pthread_attr_t attr;

	pthread_mutex_init(&thread->caller_lock, NULL);
	sem_init(&thread->requested, 0, 0);
	sem_init(&thread->done, 0, 0);
	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	int errnum = pthread_create(&thread->id, &attr, thread_main, thread);

	pthread_attr_destroy(&attr);
	if (errnum != 0) {
		free(thread);
		errno = errnum;
		os_error_set(error, "pthread_create", "");
		return NULL;
	}
	confined_thread_call(thread, restrict_thread, &restriction);
	if (restriction.has_worked)
		return thread;
	errnum = errno;
	confined_thread_close(thread);
	errno = errnum;
	return NULL;
}

void confined_thread_close(struct confined_thread *thread)
{
	thread->function = NULL;
	sem_post(&thread->requested);
	pthread_join(thread->id, NULL);
	free(thread);
}
