/* Loading and writing the records of limits. */
#include "sched/director/control/limits/limit_records.h"

#include <stdio.h>
#include <string.h>

#include "sched/director/control/access/access_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/limits/share_records.h"
#include "sched/director/control/role/failover.h"

struct limit_records_state {
	bool has_staged;
	uint64_t rolled_back; /* director_stats.rolled_back when has_staged was set */
	bool has_new_links;   /* a record may be under a key that has become an account */
};

static void reload(struct director *d, const char *key)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct owner_table *table = &queue->owners;
	const struct owner_limits limits = owner_limits_read(
		d->limit_records->has_staged ? access_records_view(d) : d->map, key);

	if (strcmp(key, LIMITS_DEFAULT_OWNER) != 0) {
		struct owner_entry *owner = owner_table_add(table, key);

		if (owner_table_set_limits(table, owner, &limits)) {
			submitter_heap_update_rank(queue, owner);
			fair_queue_reconsider(queue);
		}
		owner_table_remove_if_unused(table, owner);
	} else if (owner_table_set_limits(table, NULL, &limits)) {
		share_records_configure(d);
		for (uint32_t i = 0; i < table->count; i++)
			submitter_heap_update_rank(queue, table->entries[i]);
		fair_queue_reconsider(queue);
	}
}

void limit_records_apply(struct director *d, struct bytes name)
{
	char key[OWNER_KEY_MAX + 1];

	snprintf(key, sizeof(key), "%.*s", BYTES_ARG(name));
	reload(d, key);
}

static void limit_records_load(struct director *d)
{
	const struct owner_table *table = &d->jobs.fair_queue.owners;
	struct state_key cursor = {0};
	struct bytes name, value;

	reload(d, LIMITS_DEFAULT_OWNER);
	for (uint32_t i = table->count; i-- > 0;)
		if (table->entries[i]->limits)
			limit_records_apply(d, bytes_str(table->entries[i]->key));
	while (records_next(d->map, STATE_LIMIT, &cursor, &name, &value))
		limit_records_apply(d, name);
}

static void limit_records_start(struct director *d)
{
	d->limit_records->has_new_links = true;
	share_records_configure(d);
}

void limit_records_stage(struct director *d, const char *key, const struct owner_limits *limits)
{
	struct limit_records_state *state = d->limit_records;

	admission_accept_remaining(d); /* they were checked against the previous limits */
	access_records_begin(d);
	if (owner_limits_is_empty(limits)) {
		access_records_delete(d, state_key_named(STATE_LIMIT, key));
	} else {
		access_records_put(d, state_key_named(STATE_LIMIT, key),
				   ENCODE_RECORD(d, owner_limits_encode, limits));
	}
	if (!state->has_staged)
		state->rolled_back = d->stats.rolled_back;
	state->has_staged = true;
	reload(d, key);
}

static void limit_records_batch_done(struct director *d, uint64_t token)
{
	struct limit_records_state *state = d->limit_records;

	(void)token;
	if (!state->has_staged || access_records_are_staged(d))
		return;
	state->has_staged = false;
	if (state->rolled_back == d->stats.rolled_back)
		return;
	limit_records_load(d);
	state->has_new_links = true;
}

/* --- Links --- */

/* The key that the jobs of a record `uid/UID/LOGIN` had so far (sched/shared/auth/account_records.h). */
static bool read_former_key(struct bytes name, char out[OWNER_KEY_MAX + 1])
{
	char text[STATE_KEY_MAX + 1];

	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(name));
	char *login = strncmp(text, "uid/", 4) == 0 ? strchr(text + 4, '/') : NULL;
	if (!login)
		return false;
	*login++ = '\0';
	snprintf(out, OWNER_KEY_MAX + 1, "%s:%.64s", login[0] ? "login" : "uid",
		 login[0] ? login : text + 4);
	return true;
}

void limit_records_apply_identity(struct director *d, struct bytes name)
{
	struct owner_table *table = &d->jobs.fair_queue.owners;
	char former[OWNER_KEY_MAX + 1];
	struct owner owner;

	if (!read_former_key(name, former) || !owner_table_find(table, former) ||
	    !owner_parse(d->map, former, &owner) || strcmp(owner.key, former) == 0)
		return;
	d->limit_records->has_new_links = true;
	job_index_change_owner(&d->jobs, former, owner.key);
	share_records_move_use(d, former, owner.key);
}

/* Where both have a value, the account's stays. */
static void move_limits(struct director *d, const char *from_key, const char *to_key)
{
	const struct owner_limits none = owner_limits_empty();
	const struct owner_limits own = owner_limits_read(access_records_view(d), to_key);
	struct owner_limits merged = owner_limits_read(access_records_view(d), from_key);

	limit_records_stage(d, to_key, owner_limits_apply_change(&merged, &own) ? &own : &merged);
	limit_records_stage(d, from_key, &none);
}

/* Move the limits of newly linked logins to their accounts. */
static void limit_records_turn(struct director *d)
{
	struct state_key cursor = {0};
	struct bytes name, value;

	if (!d->limit_records->has_new_links || failover_check_writable(d))
		return;
	while (records_next(access_records_view(d), STATE_LIMIT, &cursor, &name, &value)) {
		char key[OWNER_KEY_MAX + 1];
		struct owner owner;

		snprintf(key, sizeof(key), "%.*s", BYTES_ARG(name));
		if (strcmp(key, LIMITS_DEFAULT_OWNER) == 0 || !owner_parse(d->map, key, &owner) ||
		    strcmp(owner.key, key) == 0)
			continue;
		if (!access_records_has_space(d))
			return;
		move_limits(d, key, owner.key);
	}
	d->limit_records->has_new_links = false;
}

const struct director_module limit_records_module = {
	.state = MODULE_STATE(limit_records),
	.load = limit_records_load,
	.start = limit_records_start,
	.turn = limit_records_turn,
	.batch_done = limit_records_batch_done,
};
