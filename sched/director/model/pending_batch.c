/* The queue of batches that the director is building or waiting on. */
#include "sched/director/model/pending_batch.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/director/model/tailq.h"

/* For the small rows that commit with a job record, such as the cursors of all groups. */
#define COMPANION_BYTES_MAX (96u << 10)
/* For the row of a change's idempotency key. */
#define KEY_BYTES_MAX 128u

static_assert(JOB_RECORD_MAX + COMPANION_BYTES_MAX <= BATCH_MAX, "a job record must fit a batch");

void pending_batches_init(struct pending_batches *batches)
{
	*batches = (struct pending_batches){0};
	TAILQ_INIT(&batches->list);
}

void pending_batches_fini(struct pending_batches *batches)
{
	struct pending_batch *pending;

	while ((pending = pending_batches_pop(batches)))
		pending_batch_free(pending);
}

struct pending_batch *pending_batches_current(struct pending_batches *batches)
{
	return pending_batches_with_space(batches, 0);
}

static size_t size_of(const struct pending_batch *pending)
{
	return pending->batch.ops.len + pending->key_bytes;
}

struct pending_batch *pending_batches_with_space(struct pending_batches *batches, size_t bytes)
{
	struct pending_batch *pending = TAILQ_LAST_FAST(&batches->list, pending_batch, link);

	if (pending && !pending->sent && size_of(pending) < BATCH_FLUSH_BYTES &&
	    size_of(pending) + bytes + COMPANION_BYTES_MAX <= BATCH_MAX)
		return pending;
	pending = must_calloc(1, sizeof(*pending));
	pending->token = ++batches->last_token;
	batch_init(&pending->batch);
	TAILQ_INSERT_TAIL(&batches->list, pending, link);
	return pending;
}

struct pending_batch *pending_batches_next_unsent(const struct pending_batches *batches)
{
	struct pending_batch *pending = TAILQ_FIRST(&batches->list);

	if (batches->in_flight >= PENDING_BATCHES_MAX)
		return NULL;
	while (pending && pending->sent)
		pending = TAILQ_NEXT(pending, link);
	return pending;
}

void pending_batches_mark_sent(struct pending_batches *batches, struct pending_batch *pending)
{
	must(!pending->sent);
	must(batches->unsent_bytes >= pending->batch.ops.len);
	pending->sent = true;
	batches->in_flight++;
	batches->unsent_bytes -= pending->batch.ops.len;
}

static void remove_batch(struct pending_batches *batches, struct pending_batch *pending)
{
	TAILQ_REMOVE(&batches->list, pending, link);
	if (pending->sent)
		batches->in_flight--;
	else
		batches->unsent_bytes -= pending->batch.ops.len;
}

struct pending_batch *pending_batches_take(struct pending_batches *batches, uint64_t token)
{
	struct pending_batch *pending;

	TAILQ_FOREACH (pending, &batches->list, link)
		if (pending->token == token && pending->sent) {
			remove_batch(batches, pending);
			return pending;
		}
	return NULL;
}

struct pending_batch *pending_batches_pop(struct pending_batches *batches)
{
	struct pending_batch *pending = TAILQ_FIRST(&batches->list);

	if (pending)
		remove_batch(batches, pending);
	return pending;
}

void pending_batch_free(struct pending_batch *pending)
{
	if (!pending)
		return;
	batch_fini(&pending->batch);
	kv_close(pending->usage);
	free(pending->jobs);
	for (uint32_t i = 0; i < pending->action_count; i++)
		buffer_fini(&pending->actions[i].body);
	free(pending->actions);
	free(pending);
}

void pending_batch_put(struct pending_batches *batches, struct pending_batch *pending,
		       struct bytes key, struct bytes value)
{
	size_t old_len = pending->batch.ops.len;

	must_ok(batch_put(&pending->batch, key, value));
	must(!pending->sent);
	batches->unsent_bytes += pending->batch.ops.len - old_len;
}

void pending_batch_delete(struct pending_batches *batches, struct pending_batch *pending,
			  struct bytes key)
{
	size_t old_len = pending->batch.ops.len;

	must_ok(batch_delete(&pending->batch, key));
	must(!pending->sent);
	batches->unsent_bytes += pending->batch.ops.len - old_len;
}

void pending_batch_add_job(struct pending_batch *pending, struct id job)
{
	GROW(pending->jobs, pending->job_capacity, pending->job_count + 1, 16);
	pending->jobs[pending->job_count++] = job;
}

void pending_batch_on_commit(struct pending_batch *pending, const struct commit_action *action)
{
	must(!pending->sent);
	GROW(pending->actions, pending->action_capacity, pending->action_count + 1, 16);
	pending->actions[pending->action_count++] = *action;
	if (!id_is_none(action->reply.key.hash))
		pending->key_bytes += KEY_BYTES_MAX;
}
