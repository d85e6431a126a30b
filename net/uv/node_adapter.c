/* Adapts the node's functions to struct loop_ops. */
#include "net/uv/loop.h"

static enum err open_node(const struct node_options *options, void **context, char error[200])
{
	struct node *n = NULL;
	enum err err = node_open(options, &n, error);

	*context = n;
	return err;
}

static void close_node(void *context)
{
	node_close(context);
}

static void step_node(void *context, const struct event *event, struct outbox *outbox)
{
	node_step(context, event, outbox);
}

static void turn_node(void *context, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	node_turn(context, now_us, wall_us, outbox);
}

static uint64_t node_deadline(const void *context)
{
	return node_deadline_us(context);
}

static void trim_node(void *context)
{
	node_trim(context);
}

static bool has_joined(const void *context)
{
	return node_has_joined(context);
}

static struct unfinished_jobs unfinished_jobs(const void *context)
{
	return node_unfinished_jobs(context);
}

static uint16_t https_port(const void *context)
{
	return node_https_port(context);
}

const struct loop_ops loop_node_ops = {
	.open = open_node,
	.close = close_node,
	.step = step_node,
	.turn = turn_node,
	.deadline = node_deadline,
	.trim = trim_node,
	.has_joined = has_joined,
	.unfinished_jobs = unfinished_jobs,
	.https_port = https_port,
};
