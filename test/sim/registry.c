/* A registry of the agents that run: hosts with `discovery exec` ask it as they would a cloud, by a program that prints
 * what it says. It takes its time, and can be away. */
#include "core/base/must.h"
#include "net/fetch/reader.h"
#include "test/sim/sim.h"

#define ANSWER_MIN_US UINT64_C(20000)
#define ANSWER_MAX_US UINT64_C(300000)

void registry_asked(struct sim *s, struct host *h, const struct effect *e)
{
	sim_later(s, rng_between(&s->rng, ANSWER_MIN_US, ANSWER_MAX_US),
		  (struct happening){.kind = HAPPEN_FETCHED,
				     .host = h->index,
				     .life = h->life,
				     .a = e->fetch.token,
				     .bytes = sim_copy(e->fetch.body),
				     .len = e->fetch.body.len});
}

static void list(const struct sim *s, struct buffer *out)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		struct addr_text one = addr_ip_text(s->host[i].addr);

		if (s->host[i].node == NULL)
			continue;
		enum err err = buffer_append(out, bytes_str(one.s));
		must(err == OK);
		err = buffer_append(out, BYTES("\n"));
		must(err == OK);
	}
}

void registry_answers(struct sim *s, struct host *h, const struct happening *what)
{
	struct event e = {.kind = EVENT_FETCHED};
	struct buffer texts, lines, body;
	struct fetch_request question;

	buffer_init(&texts, 2 * FETCH_REQUEST_MAX);
	buffer_init(&lines, FETCH_BODY_MAX);
	buffer_init(&body, FRAME_MAX);
	enum err err = fetch_request_decode(bytes_of(what->bytes, what->len), &texts, &question);
	must(err == OK);
	list(s, &lines);
	if (s->registry_away)
		reader_build_error(ERR_REFUSED, "ended with code 1: nobody answers", &body);
	else
		reader_build_response(&question, 0, BYTES(""), buffer_bytes(&lines), &body);
	e.fetched.token = what->a;
	e.fetched.body = buffer_bytes(&body);
	host_tell(s, h, &e);
	buffer_fini(&texts);
	buffer_fini(&lines);
	buffer_fini(&body);
}
