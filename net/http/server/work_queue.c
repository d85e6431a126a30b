/* Hands the first item of a queue to libuv's pool. */
#include "net/http/server/work_queue.h"

void work_queue_init(struct work_queue *queue, uv_loop_t *loop)
{
	*queue = (struct work_queue){.loop = loop};
	STAILQ_INIT(&queue->items);
}

static void run_item(uv_work_t *work)
{
	const struct work_item *item = work->data;

	item->run(item->context);
}

static void skip_item(uv_work_t *work)
{
	(void)work;
}

static void on_item_done(uv_work_t *work, int status);

static void start_first(struct work_queue *queue)
{
	struct work_item *item = STAILQ_FIRST(&queue->items);

	queue->work.data = item;
	uv_queue_work(queue->loop, &queue->work, item->is_cancelled ? skip_item : run_item,
		      on_item_done);
}

static void on_item_done(uv_work_t *work, int status)
{
	struct work_queue *queue = (struct work_queue *)work;
	const struct work_item *item = work->data;

	(void)status;
	STAILQ_REMOVE_HEAD(&queue->items, entry);
	if (--queue->count > 0)
		start_first(queue);
	item->done(item->context);
}

void work_queue_add(struct work_queue *queue, struct work_item *item)
{
	STAILQ_INSERT_TAIL(&queue->items, item, entry);
	if (++queue->count == 1)
		start_first(queue);
}
