#include "cli/job/output_locate.h"

#include <stdlib.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "sched/proto/output_protocol.h"

#define LOOK_MS 3000 /* who does not say it by then is not waited for */

struct asked {
	struct id worker;
	uint64_t request;
};

/* For no byte: whether there is any to ask for. */
static uint32_t ask_all(struct client *c, const struct grid *g, struct attempt attempt,
			struct asked *asked)
{
	const struct output_ask ask = {.attempt = attempt};
	char id[ID_TEXT_LEN + 1], state[16];
	struct buffer b;
	uint32_t count = 0;

	buffer_init(&b, 256);
	enum err err = output_ask_put(&ask, &b);
	must(err == OK);
	for (uint32_t row = 0; row < g->rows; row++) {
		struct asked *one = &asked[count];

		if (!strcmp(grid_text(g, row, "STATE", state, sizeof(state)), "disconnected") ||
		    id_parse(grid_text(g, row, "ID", id, sizeof(id)), &one->worker) != OK)
			continue;
		one->request = client_ask(c, CALL_OUTPUT, one->worker, buffer_bytes(&b));
		count += one->request != 0;
	}
	buffer_fini(&b);
	return count;
}

static bool take_first(struct client *c, struct asked *asked, uint32_t count, struct id *worker)
{
	const int64_t until = steady_ms() + LOOK_MS;
	struct answer answer;
	uint64_t request;

	for (uint32_t left = count; left > 0 && c->fd >= 0 && steady_ms() < until;) {
		if (!client_answer(c, (int)(until - steady_ms()), &request, &answer))
			continue;
		for (uint32_t i = 0; i < count; i++) {
			if (asked[i].request != request)
				continue;
			left--;
			*worker = asked[i].worker;
			if (answer.code == EXIT_GOOD)
				return true;
		}
	}
	return false;
}

bool holder_find(struct client *c, struct attempt attempt, struct id *worker)
{
	struct bytes body;
	struct grid g;

	if (client_call(c, CALL_WORKERS, id_none, (struct bytes){0}, LOOK_MS, &body) != EXIT_GOOD ||
	    grid_read(body, &g) != OK)
		return false;
	struct asked *asked = calloc(g.rows + 1, sizeof(*asked));
	must(asked);
	uint32_t count = ask_all(c, &g, attempt, asked);
	bool found = take_first(c, asked, count, worker);
	free(asked);
	grid_fini(&g);
	return found;
}
