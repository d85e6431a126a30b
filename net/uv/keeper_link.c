#include "net/uv/keeper_link.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/keeper/os/daemon.h"
#include "sched/proto/keeper_protocol.h"

struct keeper_link {
	uv_loop_t *loop;
	struct keeper_start start;
	struct id_text node;
	struct sink sink;
	struct pipe *pipe; /* NULL: DOWN */
};

/* One connection; it outlives its link's interest in it until the loop has closed it. */
struct pipe {
	uv_pipe_t handle;
	struct keeper_link *link; /* NULL: given up */
	struct buffer in;
	struct buffer out; /* the words of this turn */
};

struct rest {
	uv_write_t request;
	struct buffer bytes;
};

struct keeper_link *keeper_link_open(uv_loop_t *loop, const char *root, struct id node,
				     const struct config *config, struct sink sink)
{
	struct keeper_link *k = calloc(1, sizeof *k);

	must(k != NULL);
	must(root[0] == '/');
	k->loop = loop;
	k->node = id_text(node);
	k->start = (struct keeper_start){.root = root,
					 .node = k->node.s,
					 .user = config->job_user,
					 .cgroup = config->job_cgroup,
					 .service = config->keeper_socket};
	k->sink = sink;
	return k;
}

static void pipe_closed(uv_handle_t *handle)
{
	struct pipe *p = handle->data;

	buffer_fini(&p->in);
	buffer_fini(&p->out);
	free(p);
}

static void pipe_give_up(struct pipe *p)
{
	p->link->pipe = NULL;
	p->link = NULL;
	uv_close((uv_handle_t *)&p->handle, pipe_closed);
}

static void say_down(struct keeper_link *k, bool later)
{
	struct event e = {.kind = EVENT_KEEPER};

	if (later)
		sink_later(&k->sink, &e);
	else
		sink_tell(&k->sink, &e);
}

/* Tells each whole word. False when the bytes are no words. */
static bool words_take(struct pipe *p)
{
	size_t done = 0;
	enum err err;

	do {
		struct event e = {.kind = EVENT_KEEPER};
		size_t used = 0;

		err = keeper_unframe(bytes_of(p->in.at + done, p->in.len - done), &e.keeper.body,
				     &used);
		if (err == OK) {
			done += used;
			e.keeper.up = true;
			if (e.keeper.body.len > 0)
				sink_tell(&p->link->sink, &e);
		}
	} while (err == OK && p->link != NULL);
	buffer_skip(&p->in, done);
	return err == OK || err == ERR_SHORT;
}

static void input_room(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
	struct pipe *p = handle->data;
	uint32_t want = 4096;

	(void)suggested;
	*out = uv_buf_init((char *)buffer_room(&p->in, want), want);
	if (out->base == NULL)
		out->len = 0; /* the limit: reads UV_ENOBUFS, which ends the link */
}

static void input_came(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
	struct pipe *p = stream->data;

	(void)buf;
	if (p->link == NULL || n == 0)
		return;
	if (n > 0) {
		p->link->start.unanswered = 0;
		p->in.len += (size_t)n;
		if (words_take(p))
			return;
	}
	struct keeper_link *k = p->link;
	if (k == NULL)
		return;
	pipe_give_up(p);
	say_down(k, false);
}

static int link_up(struct keeper_link *k)
{
	struct event e = {.kind = EVENT_KEEPER};
	int fd = keeper_connect(&k->start);

	if (fd < 0)
		return -fd;
	struct pipe *p = calloc(1, sizeof *p);
	must(p != NULL);
	buffer_init(&p->in, 2 * FRAME_MAX);
	buffer_init(&p->out, KEEPER_QUEUE_MAX);
	uv_pipe_init(k->loop, &p->handle, 0);
	p->handle.data = p;
	p->link = k;
	k->pipe = p;
	int bad = uv_pipe_open(&p->handle, fd);
	if (bad == 0)
		bad = uv_read_start((uv_stream_t *)&p->handle, input_room, input_came);
	if (bad != 0) {
		pipe_give_up(p);
		return -bad;
	}
	e.keeper.up = true;
	sink_later(&k->sink, &e);
	return 0;
}

static void went(uv_write_t *request, int status)
{
	struct rest *r = request->data;

	(void)status; /* a broken link shows when it is read */
	buffer_fini(&r->bytes);
	free(r);
}

int keeper_link_say(struct keeper_link *k, struct bytes body)
{
	int bad = 0;

	if (body.len == 0) {
		keeper_link_flush(k);
		if (k->pipe != NULL)
			pipe_give_up(k->pipe);
		return 0;
	}
	if (k->pipe == NULL)
		bad = link_up(k);
	if (bad == 0 && keeper_frame(body, &k->pipe->out) != OK) {
		pipe_give_up(k->pipe);
		bad = ENOBUFS;
	}
	if (bad != 0)
		say_down(k, true);
	return bad;
}

/* What the socket does not take at once. */
static int write_rest(struct pipe *p)
{
	uv_stream_t *stream = (uv_stream_t *)&p->handle;
	struct rest *r = calloc(1, sizeof *r);

	must(r != NULL);
	r->bytes = p->out;
	r->request.data = r;
	buffer_init(&p->out, KEEPER_QUEUE_MAX);
	uv_buf_t out = uv_buf_init((char *)r->bytes.at, (unsigned int)r->bytes.len);
	int bad = uv_stream_get_write_queue_size(stream) > KEEPER_QUEUE_MAX
			  ? UV_ENOBUFS
			  : uv_write(&r->request, stream, &out, 1, went);
	if (bad != 0)
		went(&r->request, bad);
	return bad;
}

void keeper_link_flush(struct keeper_link *k)
{
	struct pipe *p = k->pipe;

	if (p == NULL || p->out.len == 0)
		return;
	uv_buf_t out = uv_buf_init((char *)p->out.at, (unsigned int)p->out.len);
	int put = uv_try_write((uv_stream_t *)&p->handle, &out, 1);
	if (put > 0)
		buffer_skip(&p->out, (size_t)put);
	if (p->out.len > 0 && write_rest(p) != 0) {
		pipe_give_up(p);
		say_down(k, true);
	}
}

void keeper_link_close(struct keeper_link *k)
{
	if (k->pipe != NULL)
		pipe_give_up(k->pipe);
	free(k);
}
