/* A small HTTP server on loopback, in the test's own loop, that can be as bad as servers are. */
#pragma once

#include "core/base/bytes.h"
#include "test/unit/net/world_uv.h"

enum manner {
	MANNER_GOOD,    /* answers, and closes */
	MANNER_SILENT,  /* answers, and waits for the next request */
	MANNER_ENDLESS, /* goes on repeating the last KiB as long as it is read */
};

struct page {
	const char *path, *answer;
	size_t len;
	enum manner manner;
};

struct server {
	uv_tcp_t listener;
	uint16_t port;
	const struct page *pages; /* until a path is NULL */
	char request[4096];       /* the last */
	uint32_t requests;
};

struct guest {
	uv_tcp_t stream;
	uv_write_t write;
	struct server *server;
	const struct page *page;
	char request[4096];
	size_t len;
};

static inline void guest_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static inline void guest_leave(struct guest *g)
{
	if (!uv_is_closing((uv_handle_t *)&g->stream))
		uv_close((uv_handle_t *)&g->stream, guest_closed);
}

static inline void guest_written(uv_write_t *write, int status)
{
	static char more[1024];
	struct guest *g = write->data;
	uv_buf_t next = uv_buf_init(more, sizeof(more));

	memset(more, 'x', sizeof(more));
	if (status < 0 || g->page->manner == MANNER_GOOD) {
		guest_leave(g);
	} else if (g->page->manner == MANNER_ENDLESS) {
		uv_write(&g->write, (uv_stream_t *)&g->stream, &next, 1, guest_written);
	} else {
		g->page = NULL;
		g->len = 0;
	}
}

static inline void guest_answer(struct guest *g)
{
	struct server *s = g->server;
	const char *path = strchr(g->request, ' ') + 1;
	const size_t len = strcspn(path, " ");

	s->requests++;
	strcpy(s->request, g->request);
	g->page = s->pages;
	while (strlen(g->page->path) != len || strncmp(g->page->path, path, len) != 0)
		assert_non_null((++g->page)->path);
	uv_buf_t out = uv_buf_init((char *)(uintptr_t)g->page->answer, (unsigned int)g->page->len);
	uv_write(&g->write, (uv_stream_t *)&g->stream, &out, 1, guest_written);
}

static inline void guest_room(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
	struct guest *g = handle->data;

	(void)suggested;
	*out = uv_buf_init(g->request + g->len, (unsigned int)(sizeof(g->request) - 1 - g->len));
}

/* A request is whole when its body is: these tests' bodies end with a full stop. */
static inline void guest_said(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
	struct guest *g = stream->data;
	const char *end;

	(void)buf;
	if (n < 0) {
		guest_leave(g);
		return;
	}
	g->len += (size_t)n;
	g->request[g->len] = '\0';
	end = strstr(g->request, "\r\n\r\n");
	if (g->page == NULL && end != NULL &&
	    (strstr(g->request, "Content-Length") == NULL || g->request[g->len - 1] == '.'))
		guest_answer(g);
}

static inline void server_greet(uv_stream_t *listener, int status)
{
	struct guest *g = calloc(1, sizeof(*g));

	assert_int_equal(status, 0);
	assert_non_null(g);
	g->server = listener->data;
	uv_tcp_init(listener->loop, &g->stream);
	g->stream.data = g->write.data = g;
	assert_int_equal(uv_accept(listener, (uv_stream_t *)&g->stream), 0);
	uv_read_start((uv_stream_t *)&g->stream, guest_room, guest_said);
}

static inline void server_open(struct server *s, uv_loop_t *loop, const struct page *pages)
{
	struct sockaddr_in at;
	int len = sizeof(at);

	memset(s, 0, sizeof(*s));
	s->pages = pages;
	s->listener.data = s;
	uv_tcp_init(loop, &s->listener);
	uv_ip4_addr("127.0.0.1", 0, &at);
	assert_int_equal(uv_tcp_bind(&s->listener, (struct sockaddr *)&at, 0), 0);
	assert_int_equal(uv_listen((uv_stream_t *)&s->listener, 16, server_greet), 0);
	assert_int_equal(uv_tcp_getsockname(&s->listener, (struct sockaddr *)&at, &len), 0);
	s->port = ntohs(at.sin_port);
}

static inline void server_close(struct server *s)
{
	uv_close((uv_handle_t *)&s->listener, NULL);
}
