/* Starts the threads, and waits until they are gone. */
#include "sched/files/archive/parallel.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

#define STACK_BYTES   (256u << 10)
#define EXIT_POLL_US  100u
#define EXIT_POLL_MAX 10000u

uint32_t parallel_thread_count(void)
{
	cpu_set_t allowed;

	if (sched_getaffinity(0, sizeof(allowed), &allowed) != 0)
		return PARALLEL_THREADS_MAX; /* the machine has more than the set can hold */
	return (uint32_t)min_u64((uint64_t)CPU_COUNT(&allowed), PARALLEL_THREADS_MAX);
}

/* pthread_join() returns before the kernel has released the thread, and until then the process cannot
 * enter a user namespace. unshare(CLONE_THREAD) changes nothing, and fails under the same condition. */
static void await_single_thread(void)
{
	for (uint32_t i = 0; i < EXIT_POLL_MAX && unshare(CLONE_THREAD) != 0 && errno == EINVAL;
	     i++)
		usleep(EXIT_POLL_US);
}

void parallel_run(void *(*work)(void *context), void *const *contexts, uint32_t count)
{
	pthread_t threads[PARALLEL_THREADS_MAX];
	pthread_attr_t attributes;
	sigset_t all, previous;
	uint32_t started = 0;

	must(count >= 1 && count <= PARALLEL_THREADS_MAX);
	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_BYTES);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &previous);
	for (uint32_t i = 1; i < count; i++)
		if (pthread_create(&threads[started], &attributes, work, contexts[i]) == 0)
			started++;
	pthread_sigmask(SIG_SETMASK, &previous, NULL);
	pthread_attr_destroy(&attributes);

	work(contexts[0]);
	for (uint32_t i = 0; i < started; i++)
		pthread_join(threads[i], NULL);
	if (started > 0)
		await_single_thread();
}
