#include "net/uv/resolve.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/os/dns.h"

struct asking {
	struct errand errand;
	struct resolver *all;
	uint64_t token;
	enum err err;
	uint32_t count;
	struct addr list[RESOLVED_MAX];
	uint16_t port;
	char name[];
};

void resolver_init(struct resolver *r, struct errands *errands, struct sink sink)
{
	*r = (struct resolver){.errands = errands, .sink = sink};
}

static void ask(struct errand *e)
{
	struct asking *a = (struct asking *)e;

	a->err = lookup(a->name, a->port, a->list, &a->count);
}

static void answered(struct errand *errand, bool late)
{
	struct asking *a = (struct asking *)errand;
	struct event e = {.kind = EVENT_RESOLVED};

	if (!late) {
		a->all->count--;
		e.resolved.token = a->token;
		e.resolved.err = a->err;
		e.resolved.list = a->list;
		e.resolved.count = a->err == OK ? a->count : 0;
		sink_tell(&a->all->sink, &e);
	}
	free(a);
}

void resolver_effect(struct resolver *r, const struct effect *e)
{
	size_t len = strlen(e->resolve.name) + 1;
	struct event no = {.kind = EVENT_RESOLVED};

	no.resolved.token = e->resolve.token;
	if (r->count >= RESOLVES_MAX) {
		no.resolved.err = ERR_FULL;
		sink_later(&r->sink, &no);
		return;
	}
	struct asking *a = calloc(1, sizeof *a + len);
	must(a != NULL);
	a->errand = (struct errand){.run = ask, .done = answered};
	a->all = r;
	a->token = e->resolve.token;
	a->port = e->resolve.port;
	memcpy(a->name, e->resolve.name, len);
	r->count++;
	errands_begin(r->errands, &a->errand);
}
