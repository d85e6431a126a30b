#include "net/uv/blocking_pool.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"

struct list {
	struct errand *first, **end;
};

struct errands {
	uv_async_t async; /* something is done */
	pthread_mutex_t lock;
	struct list waiting, done;
	uint32_t threads;
	bool closing;
	bool closed; /* the loop has let go */
};

static void list_add(struct list *l, struct errand *e)
{
	e->next = NULL;
	*l->end = e;
	l->end = &e->next;
}

static struct errand *list_take(struct list *l)
{
	struct errand *e = l->first;

	if (e == NULL)
		return NULL;
	l->first = e->next;
	if (l->first == NULL)
		l->end = &l->first;
	return e;
}

static struct errand *take(struct errands *all, struct list *l)
{
	pthread_mutex_lock(&all->lock);
	struct errand *e = list_take(l);
	pthread_mutex_unlock(&all->lock);
	return e;
}

/* Called with the lock, which is gone afterwards: whoever is last frees. */
static void let_go(struct errands *all)
{
	bool last = all->closed && all->threads == 0;

	pthread_mutex_unlock(&all->lock);
	if (!last)
		return;
	pthread_mutex_destroy(&all->lock);
	free(all);
}

static void *thread(void *self)
{
	struct errands *all = self;
	struct errand *e;

	pthread_mutex_lock(&all->lock);
	while ((e = list_take(&all->waiting)) != NULL) {
		pthread_mutex_unlock(&all->lock);
		e->run(e);
		pthread_mutex_lock(&all->lock);
		if (all->closing) {
			e->done(e, true);
			continue;
		}
		list_add(&all->done, e);
		uv_async_send(&all->async);
	}
	all->threads--;
	let_go(all);
	return NULL;
}

static void some_done(uv_async_t *async)
{
	struct errands *all = async->data;
	struct errand *e;

	while ((e = take(all, &all->done)) != NULL)
		e->done(e, false);
}

struct errands *errands_open(uv_loop_t *loop)
{
	struct errands *all = calloc(1, sizeof *all);

	must(all != NULL);
	all->waiting.end = &all->waiting.first;
	all->done.end = &all->done.first;
	int bad = pthread_mutex_init(&all->lock, NULL);
	must(bad == 0);
	bad = uv_async_init(loop, &all->async, some_done);
	must(bad == 0);
	all->async.data = all;
	return all;
}

void errands_begin(struct errands *all, struct errand *e)
{
	pthread_t started;

	pthread_mutex_lock(&all->lock);
	must(!all->closing);
	list_add(&all->waiting, e);
	/* Without a thread now, the next one that begins does it, too. */
	if (all->threads < ERRANDS_MAX && pthread_create(&started, NULL, thread, all) == 0) {
		pthread_detach(started);
		all->threads++;
	}
	pthread_mutex_unlock(&all->lock);
}

static void async_closed(uv_handle_t *handle)
{
	struct errands *all = handle->data;

	pthread_mutex_lock(&all->lock);
	all->closed = true;
	let_go(all);
}

void errands_close(struct errands *all)
{
	struct errand *e;

	pthread_mutex_lock(&all->lock);
	all->closing = true;
	while ((e = list_take(&all->waiting)) != NULL || (e = list_take(&all->done)) != NULL)
		e->done(e, true);
	pthread_mutex_unlock(&all->lock);
	uv_close((uv_handle_t *)&all->async, async_closed);
}
