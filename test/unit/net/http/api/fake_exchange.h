/* An exchange without a server or an agent. The test answers its RPCs and runs its timer. */
#pragma once

#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/http/api/api.h"
#include "net/http/builtin/site.h"

#define FAKE_FIELDS_MAX 16u

struct fake {
	struct exchange x; /* must be first */
	char *text;
	struct http_field query[FAKE_FIELDS_MAX], headers[FAKE_FIELDS_MAX];

	struct rpc_request rpc; /* the last one; borrows from `encoded` */
	struct buffer encoded;
	uint32_t tag;
	exchange_rpc_fn *rpc_done;
	exchange_fn *next; /* the timer, or the end of a write */
	uint32_t delay_ms;

	unsigned status;
	struct buffer output;
	bool finished;
};

static inline void fake_rpc(struct exchange *x, const struct rpc_request *request, uint32_t tag,
			    exchange_rpc_fn *done)
{
	struct fake *f = (struct fake *)x;

	buffer_clear(&f->encoded);
	must(!f->finished && rpc_request_encode(request, &f->encoded) == OK);
	must(rpc_request_decode(buffer_bytes(&f->encoded), &f->rpc) == OK);
	f->tag = tag;
	f->rpc_done = done;
}

static inline void fake_privileged_rpc(struct exchange *x, enum rpc_method method,
				       struct bytes arguments, exchange_rpc_fn *done)
{
	exchange_rpc(x, method, id_none, arguments, 0, done);
}

static inline enum err fake_read_zone(const char *name, struct buffer *out)
{
	(void)name, (void)out;
	return ERR_NOT_FOUND;
}

static inline void fake_after(struct exchange *x, uint32_t delay_ms, exchange_fn *done)
{
	((struct fake *)x)->next = done;
	((struct fake *)x)->delay_ms = delay_ms;
}

static inline bool fake_offload(struct exchange *x, void (*work)(void *state), exchange_fn *done)
{
	(void)work;
	fake_after(x, 0, done);
	return true;
}

static inline void fake_warn(const char *text)
{
	must(!strpbrk(text, "\r\n"));
}

static inline void fake_add_header(struct exchange *x, const char *name, const char *value)
{
	(void)x, (void)name;
	fake_warn(value);
}

static inline bool fake_stream_begin(struct exchange *x, const char *type)
{
	(void)type;
	must(((struct fake *)x)->status == 0);
	((struct fake *)x)->status = 200;
	return true;
}

static inline void fake_stream_write(struct exchange *x, struct bytes data, exchange_fn *drained)
{
	struct fake *f = (struct fake *)x;

	must(f->status != 0 && !f->finished && buffer_append(&f->output, data) == OK);
	if (drained)
		fake_after(x, 0, drained);
}

static inline void fake_stream_end(struct exchange *x, bool complete)
{
	(void)complete;
	fake_stream_write(x, BYTES(""), NULL);
	((struct fake *)x)->finished = true;
}

static inline void fake_respond(struct exchange *x, unsigned status, const char *type,
				struct bytes body)
{
	fake_stream_begin(x, type);
	fake_stream_write(x, body, NULL);
	fake_stream_end(x, true);
	((struct fake *)x)->status = status;
}

static inline void fake_random(void *out, size_t len)
{
	memset(out, 7, len);
}

static inline uint32_t fake_parse_fields(char *text, struct http_field *fields)
{
	uint32_t count = 0;

	while (text && count < FAKE_FIELDS_MAX) {
		char *value = strsep(&text, "&");

		fields[count].name = strsep(&value, "=");
		fields[count++].value = value ? value : "";
	}
	return count;
}

/* Handle `METHOD PATH?QUERY HEADERS`, followed by a line break and the body. The headers are
 * written like the query. */
static inline void fake_init(struct fake *f, struct bytes request)
{
	static const struct exchange_ops ops = {
		.rpc = fake_rpc,
		.read_zone = fake_read_zone,
		.after = fake_after,
		.offload = fake_offload,
		.add_header = fake_add_header,
		.respond = fake_respond,
		.stream_begin = fake_stream_begin,
		.stream_write = fake_stream_write,
		.stream_end = fake_stream_end,
	};
	static const struct asset assets[] = {{0}};
	static struct site site = {.assets = assets,
				   .ca_pem = "",
				   .privileged_rpc = fake_privileged_rpc,
				   .random = fake_random,
				   .warn = fake_warn};

	*f = (struct fake){.x = {.ops = &ops,
				 .site = &site,
				 .query = f->query,
				 .headers = f->headers,
				 .token = BYTES("token"),
				 .client = "::1",
				 .now_us = 1,
				 .wall_us = UINT64_C(1800000000000000)}};
	const struct bytes line = bytes_split(request, '\n', &f->x.body);
	char *rest = f->text = strndup(line.len ? (const char *)line.data : "", line.len);

	f->x.method = strsep(&rest, " ");
	char *target = strsep(&rest, " ");

	f->x.path = target ? strsep(&target, "?") : "";
	f->x.query_count = fake_parse_fields(target, f->query);
	f->x.header_count = fake_parse_fields(rest, f->headers);
	buffer_init(&f->encoded, FRAME_MAX);
	buffer_init(&f->output, 256u << 20);
	api_handle(&f->x);
}

static inline void fake_fini(struct fake *f)
{
	exchange_fini(&f->x);
	buffer_fini(&f->encoded);
	buffer_fini(&f->output);
	free(f->text);
}

/* Answer the last RPC, and let time pass until the next one or the end. */
static inline void fake_answer(struct fake *f, struct rpc_response response)
{
	exchange_rpc_fn *done = f->rpc_done;

	must(done && !f->finished);
	f->rpc_done = NULL;
	done(&f->x, f->tag, &response);
	while (f->next && !f->rpc_done && !f->finished) {
		exchange_fn *next = f->next;

		f->next = NULL;
		f->x.now_us += f->delay_ms * UINT64_C(1000);
		next(&f->x);
	}
}
