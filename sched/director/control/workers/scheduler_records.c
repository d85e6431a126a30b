/* Writes, reads and expires the records of schedulers. */
#include "sched/director/control/workers/scheduler_records.h"

#include <string.h>

#include "core/base/codec.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/removals.h"
#include "sched/shared/api/sole_files.h"
#include "sched/shared/job/records/state_key.h"

#define RECHECK_US (10 * SECOND_US)
/* Further records of schedulers that are down expire at once. */
#define DOWN_MAX 1024u

CODEC_TABLE(scheduler_record, scheduler_record, FIELD_ID(id), FIELD_STR(name), FIELD_U64(down_since_us));

struct scheduler_records_state {
	uint64_t token; /* of the last batch that changes a record */
	bool has_made_copies;
	bool awaits_first_check;
};

static enum err scheduler_record_encode(const struct scheduler_record *record, struct buffer *out)
{
	return codec_encode(scheduler_record_table(), record, out);
}

/* Advances `key` to the next readable record. Returns false at the end. */
static bool next_record(const struct director *d, struct bytes *key, struct scheduler_record *out)
{
	struct bytes value, name;

	while (kv_next(d->map, *key, key, &value) == OK &&
	       state_key_kind(*key, &name) == STATE_SCHEDULER)
		if (codec_decode(scheduler_record_table(), value, out) == OK &&
		    !id_is_none(out->id))
			return true;
	return false;
}

/* Returns NULL unless the node runs. */
static const struct worker_entry *find_live(const struct director *d, struct id id)
{
	const struct worker_entry *node = worker_table_find(&d->workers, id);

	return node && worker_entry_is_live(node) ? node : NULL;
}

static struct pending_batch *begin_change(struct director *d)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);

	d->scheduler_records->token = batch->token;
	return batch;
}

static void put_record(struct director *d, const struct scheduler_record *record)
{
	stage_put(d, begin_change(d), state_key_scheduler(record->id),
		  ENCODE_RECORD(d, scheduler_record_encode, record));
}

static bool has_uncommitted_change(const struct director *d)
{
	const struct pending_batch *oldest = TAILQ_FIRST(&d->batches.list);

	return oldest && oldest->token <= d->scheduler_records->token;
}

static void record_live_scheduler(struct director *d, const struct worker_entry *node)
{
	struct scheduler_record record;
	struct bytes value;

	if (state_find(d->map, state_key_scheduler(node->id), &value) &&
	    codec_decode(scheduler_record_table(), value, &record) == OK &&
	    record.down_since_us == 0 && strcmp(record.name, node->name) == 0)
		return;
	record = (struct scheduler_record){.id = node->id};
	memcpy(record.name, node->name, sizeof(record.name));
	put_record(d, &record);
}

static void note_sole_file(void *context, const struct file_user *user, bool is_pending)
{
	bool *has_any = context;

	(void)user;
	(void)is_pending;
	*has_any = true;
}

static bool may_have_last_copy(const struct director *d, struct id node)
{
	bool has_any = false;
	const struct sole_file_search search = {
		.node = node, .visit = note_sole_file, .context = &has_any};

	if (!d->config.find_sole_files)
		return false;
	return !d->config.find_sole_files(d->config.context, &search) || has_any;
}

static bool has_expired(const struct director *d, const struct scheduler_record *record)
{
	const uint64_t due_us = record->down_since_us + d->config.output_keep_s * SECOND_US;

	if (record->down_since_us == 0 || wall_clock_expiry_us(d) <= due_us)
		return false;
	return !may_have_last_copy(d, record->id);
}

/* Returns the number of schedulers that are down. */
static uint32_t check_existing_records(struct director *d)
{
	const bool has_heard_of_members = d->now_us >= d->serving_since_us + RECHECK_US;
	struct bytes key = state_key_prefix(STATE_SCHEDULER);
	struct scheduler_record record;
	uint32_t down_count = 0;

	while (next_record(d, &key, &record) && txn_has_capacity(d)) {
		const struct worker_entry *live = find_live(d, record.id);

		down_count += !live;
		const bool is_obsolete = live ? !live->is_scheduler
					      : has_expired(d, &record) || down_count > DOWN_MAX;

		if (is_obsolete || removals_has(d, record.id)) {
			stage_delete(d, begin_change(d), state_key_scheduler(record.id));
		} else if (!live && record.down_since_us == 0 && has_heard_of_members) {
			record.down_since_us = d->wall_us;
			put_record(d, &record);
		}
	}
	return down_count;
}

void scheduler_records_enable(struct director *d)
{
	if (d->scheduler_records->has_made_copies)
		return;
	d->scheduler_records->has_made_copies = true;
	d->scheduler_records->awaits_first_check = true;
}

bool scheduler_records_await_check(const struct director *d)
{
	return d->scheduler_records->awaits_first_check;
}

static bool is_enabled(const struct director *d)
{
	struct bytes key = state_key_prefix(STATE_SCHEDULER);
	struct scheduler_record record;

	return d->scheduler_records->has_made_copies || next_record(d, &key, &record);
}

uint64_t scheduler_records_check(struct director *d)
{
	d->scheduler_records->awaits_first_check = false;
	if (!is_enabled(d))
		return UINT64_MAX;
	if (has_uncommitted_change(d) || !txn_has_capacity(d))
		return SECOND_US;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *node = d->workers.entries[i];

		if (node->is_scheduler && worker_entry_is_live(node) && !removals_has(d, node->id))
			record_live_scheduler(d, node);
	}
	const uint32_t down_count = check_existing_records(d);

	if (has_uncommitted_change(d) || !txn_has_capacity(d))
		return SECOND_US;
	return down_count > 0 ? RECHECK_US : UINT64_MAX;
}

bool scheduler_records_find_down(const struct director *d, struct scheduler_record *out)
{
	struct bytes key = state_key_prefix(STATE_SCHEDULER);

	while (next_record(d, &key, out))
		if (!find_live(d, out->id) && !removals_has(d, out->id))
			return true;
	return false;
}

bool scheduler_records_any_down(const struct director *d)
{
	struct scheduler_record record;

	return scheduler_records_find_down(d, &record);
}

void scheduler_records_add_entries(struct director *d, const char *text)
{
	struct bytes key = state_key_prefix(STATE_SCHEDULER);
	struct scheduler_record record;

	while (next_record(d, &key, &record)) {
		const bool matches = strcmp(record.name, text) == 0 ||
				     strncmp(id_text(record.id).s, text, strlen(text)) == 0;

		if (!matches || removals_has(d, record.id))
			continue;
		struct worker_entry *node = worker_table_add(&d->workers, record.id);

		if (node && !node->has_node_info) {
			worker_entry_mark_scheduler(node);
			worker_entry_set_name(node, record.name);
		}
	}
}

const struct director_module scheduler_records_module = {
	.state = MODULE_STATE(scheduler_records),
};
