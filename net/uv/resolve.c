/* DNS lookups on the blocking pool. */
#include "net/uv/resolve.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/os/dns.h"

struct resolve_task {
	struct blocking_task task;
	struct resolver *resolver;
	uint64_t token;
	enum err err;
	uint32_t addr_count;
	struct addr addrs[RESOLVED_ADDRS_MAX];
	uint16_t port;
	char name[];
};

void resolver_init(struct resolver *r, struct blocking_pool *pool, struct event_sink sink)
{
	*r = (struct resolver){.pool = pool, .sink = sink};
}

static void resolve_run(struct blocking_task *task)
{
	struct resolve_task *request = (struct resolve_task *)task;

	request->err =
		dns_resolve(request->name, request->port, request->addrs, &request->addr_count);
}

static void resolve_done(struct blocking_task *task, bool cancelled)
{
	struct resolve_task *request = (struct resolve_task *)task;
	struct event event = {.kind = EVENT_RESOLVED};

	if (!cancelled) {
		request->resolver->in_flight--;
		event.resolved.token = request->token;
		event.resolved.err = request->err;
		event.resolved.addrs = request->addrs;
		event.resolved.count = request->err == OK ? request->addr_count : 0;
		sink_emit(&request->resolver->sink, &event);
	}
	free(request);
}

void resolver_submit(struct resolver *r, const struct effect *effect)
{
	size_t len = strlen(effect->resolve.name) + 1;
	struct event failure = {.kind = EVENT_RESOLVED};

	failure.resolved.token = effect->resolve.token;
	if (r->in_flight >= RESOLVES_MAX) {
		failure.resolved.err = ERR_FULL;
		sink_defer(&r->sink, &failure);
		return;
	}
	struct resolve_task *request = calloc(1, sizeof *request + len);
	must(request != NULL);
	request->task = (struct blocking_task){.run = resolve_run, .done = resolve_done};
	request->resolver = r;
	request->token = effect->resolve.token;
	request->port = effect->resolve.port;
	memcpy(request->name, effect->resolve.name, len);
	r->in_flight++;
	blocking_pool_submit(r->pool, &request->task);
}
