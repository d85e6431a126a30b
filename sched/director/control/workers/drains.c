/* Passes drains from removed and replaced workers to the nodes that take their names. */
#include "sched/director/control/workers/drains.h"

#include <stdio.h>
#include <string.h>

#include "sched/director/control/context.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/shared/job/records/state_key.h"

#define JOINED_DRAINED_REASON "joined drained"

struct drains_state {
	uint64_t token; /* of the last batch that changes a record */
};

/* --- The records of removed workers --- */

bool drains_read(const struct director *d, const char *name, struct worker_admin_state *out)
{
	struct drain_record record;
	struct bytes value;

	if (!state_find(d->map, state_key_named(STATE_DRAIN, name), &value) ||
	    drain_record_decode(value, &record) != OK)
		return false;
	*out = record.admin;
	return true;
}

bool drains_next(const struct director *d, struct bytes *key, char name[NAME_MAX_LEN + 1],
		 struct worker_admin_state *out)
{
	struct drain_record record;
	struct bytes value, suffix;

	if (key->len == 0)
		*key = state_key_prefix(STATE_DRAIN);
	while (kv_next(d->map, *key, key, &value) == OK &&
	       state_key_kind(*key, &suffix) == STATE_DRAIN) {
		if (drain_record_decode(value, &record) != OK)
			continue;
		snprintf(name, NAME_MAX_LEN + 1, "%.*s", BYTES_ARG(suffix));
		*out = record.admin;
		return true;
	}
	return false;
}

static void evict_if_full(struct director *d, struct pending_batch *batch)
{
	char name[NAME_MAX_LEN + 1], oldest[NAME_MAX_LEN + 1] = "";
	struct worker_admin_state admin;
	uint64_t oldest_us = UINT64_MAX;
	uint32_t count = 0;

	for (struct bytes key = {0}; drains_next(d, &key, name, &admin); count++) {
		if (admin.author.time_us >= oldest_us)
			continue;
		oldest_us = admin.author.time_us;
		memcpy(oldest, name, sizeof(oldest));
	}
	if (count < DRAIN_RECORDS_MAX)
		return;
	stage_delete(d, batch, state_key_named(STATE_DRAIN, oldest));
	outbox_log(d->outbox, LOG_LEVEL_WARN,
		   "too many removed workers are drained, forgetting the oldest drain: name=%s",
		   oldest);
}

void drains_stage(struct director *d, const char *name, const struct worker_admin_state *admin,
		  struct pending_batch *batch)
{
	const struct state_key key = state_key_named(STATE_DRAIN, name);
	const struct drain_record record = {.admin = *admin};
	struct bytes value;

	if (name[0] == '\0')
		return;
	d->drains->token = batch->token;
	if (admin->mode == WORKER_ADMIN_ENABLED) {
		stage_delete(d, batch, key);
		return;
	}
	if (!state_find(d->map, key, &value))
		evict_if_full(d, batch);
	stage_put(d, batch, key, ENCODE_RECORD(d, drain_record_encode, &record));
}

/* --- Workers with the same name --- */

static bool has_same_name(const struct worker_entry *other, const struct worker_entry *worker)
{
	return other != worker && worker->name[0] != '\0' && strcmp(other->name, worker->name) == 0;
}

/* Its registration may not have committed yet. */
static bool is_out_of_service(const struct worker_entry *worker)
{
	return worker->admin.mode != WORKER_ADMIN_ENABLED &&
	       (worker->registered || worker->pending_writes > 0);
}

static bool has_admins_drain(const struct worker_entry *worker)
{
	return is_out_of_service(worker) && !worker->admin.author.is_worker;
}

static bool name_is_in_service(const struct director *d, const struct worker_entry *worker)
{
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *other = d->workers.entries[i];

		if (worker_entry_is_accepted(other) && other->admin.mode == WORKER_ADMIN_ENABLED &&
		    has_same_name(other, worker))
			return true;
	}
	return false;
}

static bool any_name_is_drained(const struct director *d)
{
	char name[NAME_MAX_LEN + 1];
	struct worker_admin_state admin;

	for (uint32_t i = 0; i < d->workers.count; i++)
		if (has_admins_drain(d->workers.entries[i]))
			return true;
	return drains_next(d, &(struct bytes){0}, name, &admin);
}

const char *drains_check_registration(const struct director *d, const struct worker_entry *worker)
{
	const struct pending_batch *oldest = TAILQ_FIRST(&d->batches.list);

	if (oldest && oldest->token <= d->drains->token)
		return "the drain of a name is being changed";
	if (worker->name[0] == '\0' && any_name_is_drained(d))
		return "gossip has not told its name yet, which may be drained";
	return NULL;
}

static bool find_latest_drain(const struct director *d, const struct worker_entry *worker,
			      struct worker_admin_state *out)
{
	bool found = drains_read(d, worker->name, out);

	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *other = d->workers.entries[i];

		if (!has_admins_drain(other) || !has_same_name(other, worker) ||
		    (found && other->admin.author.time_us < out->author.time_us))
			continue;
		*out = other->admin;
		found = true;
	}
	return found;
}

/* Returns false if the name has none that binds this worker. */
static bool take_drain_of_name(const struct director *d, struct worker_entry *worker)
{
	struct worker_admin_state *admin = &worker->admin, drain;

	if (!find_latest_drain(d, worker, &drain) || name_is_in_service(d, worker))
		return false;
	if (worker_admin_is_disabled(&drain))
		worker_admin_disable(admin);
	if (worker_admin_is_draining(&drain))
		worker_admin_drain(admin);
	memcpy(admin->reason, drain.reason, sizeof(admin->reason));
	admin->author = drain.author;
	return true;
}

static void drain_on_joining(const struct director *d, struct worker_admin_state *admin)
{
	worker_admin_drain(admin);
	snprintf(admin->reason, sizeof(admin->reason), JOINED_DRAINED_REASON);
	admin->author = (struct worker_admin_author){.time_us = d->wall_us, .is_worker = true};
}

void drains_inherit(struct director *d, struct worker_entry *worker, bool joins_drained)
{
	char name[NAME_MAX_LEN + 1];

	if (worker->pending_writes > 0)
		return; /* it has repeated its request */
	worker_admin_enable(&worker->admin);
	if (take_drain_of_name(d, worker))
		outbox_log(d->outbox, LOG_LEVEL_WARN,
			   "a new worker takes no jobs, because its name is still drained or "
			   "disabled; `witan node enable` ends that: name=%s",
			   worker->name);
	else if (joins_drained)
		drain_on_joining(d, &worker->admin);
	if (worker->admin.mode != WORKER_ADMIN_ENABLED)
		outbox_log(d->outbox, LOG_LEVEL_INFO,
			   "worker registers out of service: id=%s name=%s why=\"%s\"",
			   id_text(worker->id).s, worker_entry_name(worker, name),
			   worker->admin.reason);
}

static bool was_renamed(const struct director *d, const struct worker_entry *worker)
{
	struct worker_record record;
	struct bytes value;

	return state_find(d->map, state_key_worker(worker->id), &value) &&
	       worker_record_decode(value, &record) == OK && strcmp(record.name, worker->name) != 0;
}

void drains_check_rename(struct director *d, struct worker_entry *worker)
{
	if (has_admins_drain(worker) || !was_renamed(d, worker))
		return;
	if (take_drain_of_name(d, worker))
		outbox_log(d->outbox, LOG_LEVEL_INFO,
			   "worker's new name is out of service: id=%s name=%s why=\"%s\"",
			   id_text(worker->id).s, worker->name, worker->admin.reason);
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
}

void drains_stage_removal(struct director *d, const struct worker_entry *worker,
			  struct pending_batch *batch)
{
	struct worker_admin_state drain;

	if (!has_admins_drain(worker) || name_is_in_service(d, worker))
		return;
	const bool is_outdated = find_latest_drain(d, worker, &drain) &&
				 drain.author.time_us > worker->admin.author.time_us;

	drains_stage(d, worker->name, is_outdated ? &drain : &worker->admin, batch);
}

static bool is_drained_predecessor(const struct worker_entry *other,
				   const struct worker_entry *worker)
{
	return is_out_of_service(other) && !worker_entry_is_attached(other) &&
	       !worker_entry_is_live(other) && has_same_name(other, worker);
}

bool drains_have_predecessor(const struct director *d, const struct worker_entry *worker)
{
	struct worker_admin_state drain;

	for (uint32_t i = 0; i < d->workers.count; i++)
		if (is_drained_predecessor(d->workers.entries[i], worker))
			return true;
	return drains_read(d, worker->name, &drain);
}

void drains_enable_predecessors(struct director *d, const struct worker_entry *worker,
				struct pending_batch *batch)
{
	/* Even if the map has no record, because a removal may be about to commit one. */
	drains_stage(d, worker->name, &(struct worker_admin_state){0}, batch);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *other = d->workers.entries[i];

		if (!is_drained_predecessor(other, worker))
			continue;
		worker_admin_enable(&other->admin);
		worker_registry_update(d, other, ON_COMMIT_WORKER_UPDATED);
	}
}

const struct director_module drains_module = {
	.state = MODULE_STATE(drains),
};
