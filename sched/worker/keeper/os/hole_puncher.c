/* Each round takes the gaps that are recorded by then, syncs the index, and punches them. */
#include "sched/worker/keeper/os/hole_puncher.h"

#include <fcntl.h>
#include <libgen.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define THREAD_STACK_SIZE (256u << 10)

struct hole_puncher {
	char *index_path;
	char *paths[STREAM_COUNT];
	bool has_synced_directory; /* the thread's own */

	pthread_mutex_t lock;                    /* for the rest */
	struct output_gap pending[STREAM_COUNT]; /* what is left of each gap */
	bool has_thread;
	bool is_closed; /* and so the thread's to free */
};

struct hole_puncher *hole_puncher_open(const char *index_path, const char *out_path,
				       const char *err_path)
{
	struct hole_puncher *p = must_malloc(sizeof(*p));

	*p = (struct hole_puncher){.index_path = must_strdup(index_path),
				   .paths = {must_strdup(out_path), must_strdup(err_path)}};
	pthread_mutex_init(&p->lock, NULL);
	return p;
}

static void free_puncher(struct hole_puncher *p)
{
	pthread_mutex_destroy(&p->lock);
	free(p->index_path);
	free(p->paths[STREAM_OUT]);
	free(p->paths[STREAM_ERR]);
	free(p);
}

void hole_puncher_close(struct hole_puncher *p)
{
	if (p == NULL)
		return;
	pthread_mutex_lock(&p->lock);
	const bool has_thread = p->has_thread;

	p->is_closed = true;
	pthread_mutex_unlock(&p->lock);
	if (!has_thread)
		free_puncher(p);
}

static bool sync_path(const char *path)
{
	AUTO_FD fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOFOLLOW);

	return fd >= 0 && fdatasync(fd) == 0;
}

/* A failure does not hold up the holes: on a full disk, they are what makes room. */
static void sync_index(struct hole_puncher *p)
{
	if (!sync_path(p->index_path) || p->has_synced_directory)
		return;
	char *path = must_strdup(p->index_path);

	p->has_synced_directory = sync_path(dirname(path));
	free(path);
}

static void punch(const char *path, struct output_gap hole)
{
	if (hole.to == hole.from)
		return;
	AUTO_FD fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);

	if (fd >= 0)
		(void)!fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)hole.from,
				 (off_t)(hole.to - hole.from));
}

static uint64_t pending_bytes(const struct hole_puncher *p, uint32_t stream)
{
	return p->pending[stream].to - p->pending[stream].from;
}

static void *thread_main(void *argument)
{
	struct hole_puncher *p = argument;

	pthread_mutex_lock(&p->lock);
	while (pending_bytes(p, STREAM_OUT) + pending_bytes(p, STREAM_ERR) > 0) {
		const struct output_gap holes[STREAM_COUNT] = {p->pending[STREAM_OUT],
							       p->pending[STREAM_ERR]};

		pthread_mutex_unlock(&p->lock);
		sync_index(p);
		for (uint32_t i = 0; i < STREAM_COUNT; i++)
			punch(p->paths[i], holes[i]);
		pthread_mutex_lock(&p->lock);
		for (uint32_t i = 0; i < STREAM_COUNT; i++)
			p->pending[i].from = max_u64(p->pending[i].from, holes[i].to);
	}
	const bool is_closed = p->is_closed;

	p->has_thread = false;
	pthread_mutex_unlock(&p->lock);
	if (is_closed)
		free_puncher(p);
	return NULL;
}

static bool start_thread(struct hole_puncher *p)
{
	pthread_attr_t attr;
	pthread_t thread;

	pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, THREAD_STACK_SIZE);
	(void)pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	const bool has_started = pthread_create(&thread, &attr, thread_main, p) == 0;

	pthread_attr_destroy(&attr);
	return has_started;
}

/* Without a thread, the choice is between a hole that is not synced and a disk that fills. */
static void punch_without_sync(struct hole_puncher *p, uint32_t stream)
{
	punch(p->paths[stream], p->pending[stream]);
	p->pending[stream].from = p->pending[stream].to;
}

void hole_puncher_add(struct hole_puncher *p, uint32_t stream, struct output_gap gap)
{
	pthread_mutex_lock(&p->lock);
	p->pending[stream] =
		(struct output_gap){max_u64(p->pending[stream].from, gap.from), gap.to};
	if (!p->has_thread)
		p->has_thread = start_thread(p);
	if (!p->has_thread)
		punch_without_sync(p, stream);
	pthread_mutex_unlock(&p->lock);
}

uint64_t hole_puncher_pending_bytes(struct hole_puncher *p, uint32_t stream)
{
	if (p == NULL)
		return 0;
	pthread_mutex_lock(&p->lock);
	const uint64_t bytes = pending_bytes(p, stream);

	pthread_mutex_unlock(&p->lock);
	return bytes;
}
