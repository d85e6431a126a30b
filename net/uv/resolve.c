/* DNS lookups on the blocking pool. */
#include "net/uv/resolve.h"

#include <netdb.h>
#include <resolv.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/os/dns_srv.h"
#include "net/os/sockaddr.h"

#define DNS_MESSAGE_MAX  65535
#define SRV_ADDRS_ENOUGH 16u /* stop resolving SRV targets at this many addresses */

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

static enum err getaddrinfo_err(int status)
{
	switch (status) {
	case 0:
		return OK;
	case EAI_NONAME:
	case EAI_NODATA:
	case EAI_ADDRFAMILY:
		return ERR_NOT_FOUND;
	default:
		return ERR_UNREACHABLE;
	}
}

static void add_unique(struct addr addr, struct resolve_task *request)
{
	for (uint32_t i = 0; i < request->addr_count; i++)
		if (addr_equal(request->addrs[i], addr))
			return;
	request->addrs[request->addr_count++] = addr;
}

static enum err resolve_host(const char *name, uint16_t port, struct resolve_task *request)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found = NULL;
	struct addr addrs[RESOLVED_ADDRS_MAX];
	enum err err = getaddrinfo_err(getaddrinfo(name, NULL, &hints, &found));

	if (err != OK)
		return err;
	const uint32_t count =
		sockaddr_sample(found, port, addrs, RESOLVED_ADDRS_MAX - request->addr_count);

	for (uint32_t i = 0; i < count; i++)
		add_unique(addrs[i], request);
	freeaddrinfo(found);
	return request->addr_count > 0 ? OK : ERR_NOT_FOUND;
}

static enum err query_srv(const char *name, struct dns_srv records[DNS_SRV_MAX], uint32_t *count)
{
	struct __res_state state = {0};
	uint8_t *response = must_malloc(DNS_MESSAGE_MAX);
	enum err err = ERR_UNREACHABLE;

	if (res_ninit(&state) == 0) {
		int len = res_nsearch(&state, name, ns_c_in, ns_t_srv, response, DNS_MESSAGE_MAX);

		if (len >= 0)
			err = len > DNS_MESSAGE_MAX
				      ? ERR_TOO_BIG
				      : dns_srv_decode(bytes_of(response, (size_t)len), records,
						       count);
		else if (state.res_h_errno == HOST_NOT_FOUND || state.res_h_errno == NO_DATA)
			err = ERR_NOT_FOUND;
		res_nclose(&state);
	}
	free(response);
	return err;
}

static enum err resolve_service(struct resolve_task *request)
{
	struct dns_srv records[DNS_SRV_MAX];
	uint32_t random[DNS_SRV_MAX], record_count = 0;
	enum err err = query_srv(request->name, records, &record_count);

	if (err != OK)
		return err;
	randombytes_buf(random, sizeof random);
	dns_srv_sort(records, record_count, random);
	err = ERR_NOT_FOUND;
	for (uint32_t i = 0; i < record_count && request->addr_count < SRV_ADDRS_ENOUGH; i++)
		err = resolve_host(records[i].host, records[i].port, request);
	return request->addr_count > 0 ? OK : err;
}

static void resolve_run(struct blocking_task *task)
{
	struct resolve_task *request = (struct resolve_task *)task;

	if (request->name[0] == '_')
		request->err = resolve_service(request);
	else
		request->err = resolve_host(request->name, request->port, request);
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
	struct resolve_task *request = must_calloc(1, sizeof *request + len);
	request->task = (struct blocking_task){.run = resolve_run, .done = resolve_done};
	request->resolver = r;
	request->token = effect->resolve.token;
	request->port = effect->resolve.port;
	memcpy(request->name, effect->resolve.name, len);
	r->in_flight++;
	blocking_pool_submit(r->pool, &request->task);
}
