/* A person at a host's keyboard: asks once, reads no answer. */
#include <stdio.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/node_rpc.h"
#include "core/proto/rpc.h"
#include "net/transport/frame.h"
#include "test/sim/secure.h"
#include "test/sim/sim.h"

static bool is_there(const struct sim *s, const struct host *h)
{
	return h->node && h->ready && h->frozen_until <= s->now_us && h->stopped_until <= s->now_us;
}

void person_asks(struct sim *s, struct host *h, uint8_t verb, const struct buffer *arguments)
{
	struct rpc_request call = {.method = verb, .arguments = buffer_bytes(arguments)};
	struct buffer body, out;

	if (verb != RPC_STOP && verb != RPC_LEAVE)
		h = secure_user_host(s, h);
	if (!is_there(s, h))
		return;
	buffer_init(&body, FRAME_MAX);
	buffer_init(&out, FRAME_MAX + FRAME_HEADER_LEN);
	enum err err = rpc_request_encode(&call, &body);
	must(err == OK);
	struct frame f = {.type = FRAME_REQUEST, .request_id = 1, .body = buffer_bytes(&body)};
	err = frame_encode(&f, &out);
	must(err == OK);
	wire_local_write(s, wire_local(s, h), buffer_bytes(&out));
	buffer_fini(&body);
	buffer_fini(&out);
}

/* `witan director switch-over [--to=TO] --force`. */
void switch_over(struct sim *s, struct host *h, const char *to)
{
	struct buffer arguments;
	struct pack p;

	buffer_init(&arguments, 256);
	pack_init(&p, &arguments);
	pack_array(&p, 4);
	pack_str(&p, to);
	pack_bool(&p, false);
	pack_bool(&p, true);
	pack_bool(&p, false);
	must(pack_err(&p) == OK);
	person_asks(s, h, RPC_SWITCH_OVER, &arguments);
	buffer_fini(&arguments);
}

/* `witan drill --yes`: its beginning. */
void drill(struct sim *s, struct host *h)
{
	struct buffer arguments;
	struct pack p;

	buffer_init(&arguments, 256);
	pack_init(&p, &arguments);
	pack_array(&p, 0);
	must(pack_err(&p) == OK);
	person_asks(s, h, RPC_DRILL, &arguments);
	buffer_fini(&arguments);
}

/* `witan node leave`. */
void leave(struct sim *s, struct host *h)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	must_ok(stop_request_encode(&(struct stop_request){.follows_leave = true}, &arguments));
	person_asks(s, h, RPC_LEAVE, &arguments);
}
