/* The queue of operator actions that wait for a commit. */
#include "sched/director/control/jobs/deferred_actions.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"

struct deferred_action {
	struct id job;
	struct job_action_request args;
	struct reply_target reply;
};

struct deferred_actions {
	struct deferred_action *items; /* in order of arrival */
	uint32_t count;
	uint32_t capacity;
};

void deferred_actions_add(struct director *d, struct id job, const struct job_action_request *args,
			  const struct reply_target *reply)
{
	if (d->deferred_actions->count == DEFERRED_REQUESTS_MAX) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR,
			     "too many job actions are pending; try again");
		return;
	}
	GROW(d->deferred_actions->items, d->deferred_actions->capacity,
	     d->deferred_actions->count + 1, 16);
	d->deferred_actions->items[d->deferred_actions->count++] =
		(struct deferred_action){.job = job, .args = *args, .reply = *reply};
}

void deferred_actions_run(struct director *d, job_action_fn *run)
{
	uint32_t kept = 0, count = d->deferred_actions->count;

	for (uint32_t i = 0; i < count; i++) {
		struct deferred_action deferred = d->deferred_actions->items[i];

		if (!run(d, deferred.job, &deferred.args, &deferred.reply))
			d->deferred_actions->items[kept++] = deferred;
	}
	must(d->deferred_actions->count == count);
	d->deferred_actions->count = kept;
}

/* Tell all waiting clients to retry with the next director. */
static void deferred_actions_stop(struct director *d)
{
	for (uint32_t i = 0; i < d->deferred_actions->count; i++)
		reply_error(&d->deferred_actions->items[i].reply, EXIT_NO_DIRECTOR,
			    ERROR_NO_DIRECTOR, d->outbox);
	d->deferred_actions->count = 0;
}

static void deferred_actions_fini(struct director *d)
{
	free(d->deferred_actions->items);
}

bool deferred_actions_has_key(const struct director *d, const struct change_key *key)
{
	for (uint32_t i = 0; i < d->deferred_actions->count; i++)
		if (id_equal(d->deferred_actions->items[i].reply.key.hash, key->hash))
			return true;
	return false;
}

const struct director_module deferred_actions_module = {
	.state = MODULE_STATE(deferred_actions),
	.close = deferred_actions_fini,
	.stop = deferred_actions_stop,
};
