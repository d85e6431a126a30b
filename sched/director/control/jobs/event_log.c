/* Appends to the log of job events, bounds it, and finds a reader's place in it. */
#include "sched/director/control/jobs/event_log.h"

#include <endian.h>
#include <sys/param.h>

#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/shared/job/records/state_key.h"

#define SWEEP_INTERVAL_US (60 * SECOND_US)
/* Not history_keep_s, which may be shorter than a watcher's restart. */
#define RETENTION_US (7 * 86400 * SECOND_US)
/* More than a full window of batches can append. */
#define DELETIONS_PER_BATCH 4096u
/* How often within the retention time a reader's request is recorded. */
#define READS_PER_RETENTION 100u
/* While space is short, the log keeps only this fraction of its events. */
#define NEARLY_FULL_DIVISOR 25u

CODEC(event_log_head,
      FIELD_U64(id),
      FIELD_U64(previous_id),
      FIELD_U64(began_after),
      FIELD_U64(generation),
      FIELD_U64(last),
      FIELD_U64(dropped),
      FIELD_U64(read_us));

struct event_log_state {
	struct event_log_head head; /* including the changes that are not committed yet */
	bool head_is_due;           /* write the head even without an event */
	uint64_t token;             /* of the pending batch of event_log_turn(), or 0 */
	uint64_t sweep_us;          /* when to look for old events again */
};

static struct event_log_head committed_head(const struct director *d)
{
	struct event_log_head head;
	struct bytes record;

	if (kv_get(d->map, state_key_prefix(STATE_EVENT_HEAD), &record) != OK ||
	    event_log_head_decode(record, &head) != OK)
		return (struct event_log_head){0};
	return head;
}

static bool has_expired(const struct director *d, uint64_t wall_us)
{
	return wall_us + RETENTION_US < wall_clock_expiry_us(d);
}

/* --- Writing --- */

static void begin_log(struct director *d, uint64_t previous_id)
{
	struct event_log_head *head = &d->event_log->head;

	head->id = MAX(d->wall_us, head->id + 1);
	head->previous_id = previous_id;
	head->began_after = head->last;
	head->generation = d->fence.epoch.generation;
	d->event_log->head_is_due = true;
}

static void event_log_start(struct director *d)
{
	struct event_log_head *head = &d->event_log->head;

	*d->event_log = (struct event_log_state){.head = committed_head(d)};
	if (!event_log_is_recording(d))
		return;
	/* No watcher could read while there was no director. */
	if (has_expired(d, head->read_us))
		head->read_us = d->wall_us;
	if (head->generation != d->fence.epoch.generation)
		begin_log(d, head->id);
}

bool event_log_is_recording(const struct director *d)
{
	return d->event_log->head.read_us != 0;
}

static void stage_head(struct director *d, struct pending_batch *batch)
{
	pending_batch_put(&d->batches, batch, state_key_prefix(STATE_EVENT_HEAD),
			  ENCODE_RECORD(d, event_log_head_encode, &d->event_log->head));
}

void event_log_append(struct director *d, struct pending_batch *batch,
		      const struct job_event *event)
{
	const struct state_key key = state_key_at(STATE_EVENT, ++d->event_log->head.last);

	must(event_log_is_recording(d));
	stage_put(d, batch, key, ENCODE_RECORD(d, job_event_encode, event));
	stage_head(d, batch);
}

/* --- Deleting --- */

static uint32_t events_max(const struct director *d)
{
	const bool is_nearly_full = kv_size(d->map) > d->config.state_max / 4 * 3;

	return d->config.events_max / (is_nearly_full ? NEARLY_FULL_DIVISOR : 1);
}

static bool is_obsolete(const struct director *d, uint64_t position, struct bytes record)
{
	const struct event_log_head *head = &d->event_log->head;
	struct job_event event;

	if (position <= head->dropped || position + events_max(d) <= head->last)
		return true;
	return job_event_decode(record, &event) == OK && has_expired(d, event.time_us);
}

/* Returns NULL if no event is obsolete. */
static struct pending_batch *stage_deletions(struct director *d)
{
	struct event_log_head *head = &d->event_log->head;
	struct pending_batch *batch = NULL;
	uint64_t position = 0;
	struct bytes record;

	for (uint32_t left = DELETIONS_PER_BATCH; left > 0; left--) {
		if (!state_log_next(d->map, STATE_EVENT, &position, &record) ||
		    !is_obsolete(d, position, record)) {
			d->event_log->sweep_us = d->now_us + SWEEP_INTERVAL_US;
			break;
		}
		if (!batch)
			batch = pending_batches_current(&d->batches);
		stage_delete(d, batch, state_key_at(STATE_EVENT, position));
		head->dropped = MAX(head->dropped, position);
	}
	return batch;
}

/* Delete old events, and write the head if that is due. */
static void event_log_turn(struct director *d)
{
	struct event_log_state *log = d->event_log;
	struct pending_batch *batch = NULL;

	if (log->head.id == 0 || log->token)
		return;
	if (event_log_is_recording(d) && has_expired(d, log->head.read_us)) {
		log->head.read_us = 0;
		log->head.dropped = log->head.last;
		log->head_is_due = true;
		log->sweep_us = 0;
	}
	if (d->now_us >= log->sweep_us || log->head.last - log->head.dropped > events_max(d))
		batch = stage_deletions(d);
	if (!batch && log->head_is_due)
		batch = pending_batches_current(&d->batches);
	if (!batch)
		return;
	stage_head(d, batch);
	log->head_is_due = false;
	log->token = batch->token;
}

static void event_log_batch_done(struct director *d, uint64_t token)
{
	if (d->event_log->token == token)
		d->event_log->token = 0;
}

/* --- Reading --- */

bool event_log_request(struct director *d, struct event_log_head *out)
{
	struct event_log_state *log = d->event_log;

	if (!event_log_is_recording(d))
		begin_log(d, 0);
	log->head.read_us = d->wall_us;
	*out = committed_head(d);

	const bool is_committed = out->id == log->head.id;
	const uint64_t distance_us = MAX(out->read_us, d->wall_us) - MIN(out->read_us, d->wall_us);

	if (!log->token && (!is_committed || distance_us > RETENTION_US / READS_PER_RETENTION))
		log->head_is_due = true;
	return is_committed;
}

bool event_log_seek(const struct event_log_head *head, struct job_event_cursor *cursor)
{
	bool is_complete = true;

	if (cursor->log == 0) {
		cursor->position = head->last;
	} else if (cursor->log == head->previous_id) {
		cursor->position = MIN(cursor->position, head->began_after);
	} else if (cursor->log != head->id) {
		/* A log that is older than the reader's is another cluster's. Skip its history. */
		cursor->position = cursor->log < head->id ? head->began_after : head->last;
		is_complete = false;
	} else if (cursor->position > head->last) {
		/* The scheduler has returned to a snapshot of its disk, and will use these positions again. */
		cursor->position = head->last;
		is_complete = false;
	}
	cursor->log = head->id;
	if (cursor->position >= head->dropped)
		return is_complete;
	cursor->position = head->dropped;
	return false;
}

const struct director_module event_log_module = {
	.state = MODULE_STATE(event_log),
	.start = event_log_start,
	.turn = event_log_turn,
	.batch_done = event_log_batch_done,
};
