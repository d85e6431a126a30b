/* The other schedulers that could take over, as the store reports them to the leader. */
#include "sched/director/control/role/standbys.h"

#include "core/base/must.h"
#include "sched/director/control/context.h"

struct standbys_state {
	struct standby items[STORE_REPLICAS_MAX];
	uint32_t count;
	bool known;
	bool has_quorum;
};

void standbys_update(struct director *d, const struct notification *notification)
{
	d->standbys->known = true;
	d->standbys->count = notification->standbys.count;
	must(d->standbys->count <= STORE_REPLICAS_MAX);
	for (uint32_t i = 0; i < d->standbys->count; i++)
		d->standbys->items[i] = notification->standbys.list[i];
	d->standbys->has_quorum = notification->standbys.has_quorum;
}

void standbys_clear(struct director *d)
{
	d->standbys->count = 0;
	d->standbys->known = false;
}

void standbys_add_entries(struct director *d)
{
	for (uint32_t i = 0; i < d->standbys->count; i++) {
		struct id id = d->standbys->items[i].node;

		if (worker_table_find(&d->workers, id))
			continue;
		struct worker_entry *entry = worker_table_add(&d->workers, id);
		if (entry)
			worker_entry_mark_scheduler(entry);
	}
}

const struct standby *standbys_find(const struct director *d, struct id id)
{
	for (uint32_t i = 0; i < d->standbys->count; i++)
		if (id_equal(d->standbys->items[i].node, id))
			return &d->standbys->items[i];
	return NULL;
}

bool standbys_is_scheduler(const struct director *d, const struct worker_entry *node)
{
	return node->is_scheduler || node->is_working_scheduler || standbys_find(d, node->id);
}

bool standbys_is_ready(const struct standby *standby)
{
	return standby && standby->is_voter && standby->reachable && standby->caught_up;
}

const struct standby *standbys_first_ready(const struct director *d)
{
	for (uint32_t i = 0; i < d->standbys->count; i++)
		if (standbys_is_ready(&d->standbys->items[i]))
			return &d->standbys->items[i];
	return NULL;
}

bool standbys_are_known(const struct director *d)
{
	return d->standbys->known;
}

bool standbys_have_quorum(const struct director *d)
{
	return d->standbys->has_quorum;
}

uint32_t standbys_count(const struct director *d)
{
	return d->standbys->count;
}

const struct standby *standbys_at(const struct director *d, uint32_t index)
{
	must(index < d->standbys->count);
	return &d->standbys->items[index];
}

const struct director_module standbys_module = {
	.state = MODULE_STATE(standbys),
};
