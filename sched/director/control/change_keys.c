/* Derives, stores and finds the keys of changes. */
#include "sched/director/control/change_keys.h"

#include <sodium.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/deferred_actions.h"

static void hash_text(crypto_generichash_state *state, const char *text)
{
	crypto_generichash_update(state, (const uint8_t *)text, strlen(text) + 1);
}

struct change_key change_keys_derive(const struct rpc_request *request,
				     const struct principal *caller)
{
	struct change_key key = {0};
	crypto_generichash_state state;
	uint64_t created_us;

	crypto_generichash_init(&state, NULL, 0, sizeof(key.hash.b));
	hash_text(&state, request->key);
	hash_text(&state, principal_text(caller->uid, caller->name).s);
	crypto_generichash_update(&state, &request->method, sizeof(request->method));
	crypto_generichash_update(&state, request->arguments.data, request->arguments.len);
	crypto_generichash_final(&state, key.hash.b, sizeof(key.hash.b));
	key.is_generated = idempotency_key_time(request->key, &created_us);
	return key;
}

/* Retention tells users' keys from generated ones by their form. */
static struct state_key stored_key(const struct change_key *key)
{
	char name[JOB_KEY_MAX + 1];

	if (!key->is_generated)
		return state_key_idempotency(id_text(key->hash).s);
	idempotency_key_generate(0, key->hash.b, name);
	return state_key_idempotency(name);
}

bool change_keys_find(const struct director *d, const struct change_key *key,
		      struct idempotency_record *out)
{
	struct bytes value;

	/* A local user can give a submission any key, so those must not count. */
	return state_find(d->map, stored_key(key), &value) &&
	       idempotency_record_decode(value, out) == OK && id_is_none(out->job);
}

bool change_keys_is_pending(const struct director *d, const struct change_key *key)
{
	const struct pending_batch *batch;

	TAILQ_FOREACH (batch, &d->batches.list, link)
		for (uint32_t i = 0; i < batch->action_count; i++)
			if (id_equal(batch->actions[i].reply.key.hash, key->hash))
				return true;
	return deferred_actions_has_key(d, key);
}

void change_keys_stage(struct director *d, struct pending_batch *batch)
{
	for (uint32_t i = 0; i < batch->action_count; i++) {
		const struct commit_action *action = &batch->actions[i];
		const struct change_key *key = &action->reply.key;

		if (id_is_none(key->hash))
			continue;
		const uint64_t keep_s = key->is_generated ? GENERATED_KEY_TTL_S : USER_KEY_TTL_S;
		struct idempotency_record record = {.expires_us = d->wall_us + keep_s * SECOND_US,
						    .epoch = d->fence.epoch,
						    .subject = action->subject,
						    .is_unfinished = action->is_unfinished};

		if (action->warning)
			snprintf(record.warning, sizeof(record.warning), "%s", action->warning);
		stage_put(d, batch, stored_key(key),
			  ENCODE_RECORD(d, idempotency_record_encode, &record));
	}
}
