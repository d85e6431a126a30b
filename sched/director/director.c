#include "sched/director/director.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/control/internal.h"

#define LEASE_MS_DEFAULT         60000u
#define KILL_AFTER_MS_DEFAULT    10000u
#define MAX_OUTPUT_DEFAULT       (64u << 20)
#define RESTART_GRACE_MS_DEFAULT 90000u
#define BATCH_LINGER_US          10000u

static struct director_config with_defaults(struct director_config config)
{
	config.lease_ms = config.lease_ms ? config.lease_ms : LEASE_MS_DEFAULT;
	config.kill_after_ms = config.kill_after_ms ? config.kill_after_ms : KILL_AFTER_MS_DEFAULT;
	if (config.kill_after_ms > config.lease_ms / 2)
		config.kill_after_ms = config.lease_ms / 2;
	config.max_output = config.max_output ? config.max_output : MAX_OUTPUT_DEFAULT;
	config.restart_grace_ms =
		config.restart_grace_ms ? config.restart_grace_ms : RESTART_GRACE_MS_DEFAULT;
	config.jobs_max = config.jobs_max ? config.jobs_max : JOBS_MAX;
	config.state_max = config.state_max ? config.state_max : STATE_MAX / 10 * 9;
	config.history_max = config.history_max ? config.history_max : HISTORY_MAX;
	config.elements_max = config.elements_max ? config.elements_max : config.history_max;
	config.history_keep_s = config.history_keep_s ? config.history_keep_s : HISTORY_RETENTION_S;
	return config;
}

/* --- leadership --- */

/* Ids must be unique among directors that were seeded alike, and over our own lives. */
static void admission_start(struct director *d)
{
	uint64_t mix = d->config.seed ^ id_hash(d->config.self);

	mix = (mix ^ d->fence.epoch.generation) * 0x9e3779b97f4a7c15u;
	mix = (mix ^ (mix >> 29) ^ d->fence.epoch.term) * 0xbf58476d1ce4e5b9u;
	rng_init(&d->rng, mix ^ (mix >> 32));
}

void leadership_stop(struct director *d, const char *reason, struct outbox *outbox)
{
	struct pending_batch *batch;

	if (!d->serving)
		return;
	while ((batch = pending_batches_pop(&d->batches))) {
		commit_roll_back(d, batch, outbox);
		retention_batch_done(d, batch->token);
		pending_batch_free(batch);
	}
	reports_drop_deferred(d);
	admission_stop(d, outbox);
	failover_stop(d, outbox);
	next_runs_fini(&d->next_runs);
	for (uint32_t i = 0; i < d->workers.count; i++)
		worker_entry_detach(d->workers.entries[i]);
	d->serving = false;
	d->directs = false;
	d->asking = false;
	outbox_log(outbox, LOG_LEVEL_INFO, "director stopped acting: epoch=%llu why=\"%s\"",
		   (unsigned long long)d->fence.epoch.term, reason);
}

static void start_serving(struct director *d, const struct notification *notification,
			  struct outbox *outbox)
{
	must(!d->serving);
	must(!d->batches.first);
	d->serving = true;
	d->fence = (struct fence){.store = notification->leader.store,
				  .epoch = notification->leader.epoch};
	d->began_us = d->now_us;
	d->retry_us = 0;
	d->ahead_us = UINT64_MAX; /* another's clock: ours may be behind it */
	d->rest_us = 0;
	d->told_us = 0;
	admission_start(d);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		worker_entry_detach(worker);
		worker->machine_rebooted = false; /* we saw that before another directed */
		worker->confirmed_boot = 0;
		worker->stale_decision = STALE_JOBS_UNDECIDED;
		worker_entry_renew_lease(worker, d->now_us);
		worker_entry_renew_grace(worker, d->now_us);
		preassign_reset(worker);
	}
	d->hands_us = d->now_us;
	job_index_clear_acknowledged(&d->jobs);
	d->due_us = d->now_us;
	fair_queue_unblock_all(&d->jobs.fair_queue);
	failover_start(d, outbox);
	calendar_records_load(d, outbox);
	outbox_log(outbox, LOG_LEVEL_INFO, "director began to act: epoch=%llu jobs=%u queued=%u",
		   (unsigned long long)d->fence.epoch.term, d->jobs.active.count,
		   d->jobs.queued_count);
	announce_to_all(d, outbox);
}

static void leadership_handle_change(struct director *d, const struct notification *notification,
				     struct outbox *outbox)
{
	bool should_serve = notification->leader.is_self && notification->leader.serving;

	d->level.announced = notification->leader.schema_version;
	d->apart = notification->leader.is_self && notification->leader.split_brain;
	if (d->serving && should_serve &&
	    epoch_cmp(d->fence.epoch, notification->leader.epoch) == 0)
		return;
	leadership_stop(d, should_serve ? "a new epoch" : "another leads, or none", outbox);
	failover_handle_leader(d, notification, outbox);
	if (should_serve)
		start_serving(d, notification, outbox);
}

/* --- the verbs --- */

static void handle_notification(struct director *d, const struct event *event,
				struct outbox *outbox)
{
	const struct notification *notification = &event->notification;

	switch (notification->kind) {
	case NOTIFY_LEADER:
		leadership_handle_change(d, notification, outbox);
		break;
	case NOTIFY_COMMITTED:
		commit_handle_result(d, notification, outbox);
		break;
	case NOTIFY_APPLIED:
		apply_batch(d, notification, outbox);
		break;
	case NOTIFY_RESTORED:
		leadership_stop(d, "the state was replaced", outbox);
		apply_load_state(d, outbox);
		check_state_supported(d, outbox);
		break;
	case NOTIFY_FENCED:
		leases_fence_done(d, notification->batch.token, notification->batch.err, outbox);
		job_lookup_fence_done(d, notification->batch.token, notification->batch.err,
				      outbox);
		break;
	case NOTIFY_MEMBER:
		liveness_handle_member(d, event, outbox);
		break;
	case NOTIFY_GENERATION:
		failover_handle_generation(d, notification);
		break;
	case NOTIFY_FAULT:
		leadership_stop(d, "the store failed", outbox);
		break;
	case NOTIFY_CANDIDATE:
	case NOTIFY_JOINED:
	case NOTIFY_USER_EVENT:
	case NOTIFY_QUERY_RESPONSE:
	case NOTIFY_COMMIT:
	case NOTIFY_FENCE:
	case NOTIFY_TRANSFER_LEADER:
	case NOTIFY_RELEASE_VOTE:
	case NOTIFY_VOTE_RELEASED:
	case NOTIFY_STOPPED:
	case NOTIFY_MUTE:
	case NOTIFY_STALE_BOOT:
		break;
	case NOTIFY_STANDBYS:
		failover_handle_standbys(d, notification);
		break;
	case NOTIFY_STOP:
		failover_handle_shutdown(d, notification, outbox);
		break;
	}
}

static void handle_frame(struct director *d, const struct event *event, struct outbox *outbox)
{
	if (event->frame.type == FRAME_REQUEST)
		rpc_dispatch_request(d, event, outbox);
	else if (!d->serving)
		return; /* a worker asks whoever shows the highest epoch */
	else if (event->frame.type == FRAME_ATTACH)
		attach_handle_request(d, event, outbox);
	else if (event->frame.type == FRAME_REPORT)
		reports_handle(d, event, outbox);
	else if (event->frame.type == FRAME_LEASE_REQUEST)
		leases_handle_request(d, event, outbox);
}

/* An event that was stamped a little before the last turn does not turn our clock back. */
static void update_clock(struct director *d, uint64_t now_us, uint64_t wall_us)
{
	if (now_us > d->now_us)
		d->now_us = now_us;
	d->wall_us = wall_us;
}

void director_step(struct director *d, const struct event *event, struct outbox *outbox)
{
	update_clock(d, event->now_us, event->wall_us);
	if (d->too_old)
		return;
	if (event->kind == EVENT_NOTIFICATION)
		handle_notification(d, event, outbox);
	else if (event->kind == EVENT_LINK)
		liveness_handle_link(d, event, outbox);
	else if (event->kind == EVENT_FRAME)
		handle_frame(d, event, outbox);
	else if (event->kind == EVENT_READ)
		calendar_runner_handle_zone_file(d, event);
}

/* A submit's key goes into the batch of its record, and so does the promise to answer. */
void admission_accept(struct director *d, struct pending_submit *pending,
		      struct pending_batch *batch)
{
	must(pending->batch_token == 0);
	pending->batch_token = batch->token;
	if (pending->calendar_name[0]) {
		calendar_records_stage_run(d, pending, batch);
		return;
	}
	if (pending->key[0]) {
		struct state_key key = state_key_idempotency(pending->key);
		struct idempotency_record record = {pending->job, pending->digest,
						    pending->key_expires_us};
		enum err err;

		buffer_clear(&d->record);
		err = idempotency_record_encode(&record, &d->record);
		must(err == OK);
		pending_batch_put(&d->batches, batch, state_key_bytes(&key),
				  buffer_bytes(&d->record));
	}
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_SUBMITTED,
							       .subject = pending->job,
							       .reply = pending->reply});
}

/* The next attempt of a job that waits, on `h`. */
struct pending_batch *attempts_assign(struct director *d, struct job_entry *entry,
				      struct worker_entry *worker, struct job *job)
{
	struct pending_batch *batch;

	job_assign(job, worker->id, worker->boot, txn_stamp(d));
	batch = txn_stage_job(d, entry, job);
	if (job_entry_root(entry)->pending_submit)
		admission_accept(d, job_entry_root(entry)->pending_submit, batch);
	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_START_ATTEMPT,
							       .subject = job->id,
							       .attempt = job_attempt(job)});
	leases_extend(d, worker);
	must(worker->used_slots <= worker->slots + PREASSIGNED_MAX || worker->used_slots == 1);
	return batch;
}

/* The job whose turn it is goes to a worker; or its class waits until one has room for it. */
static struct pending_batch *assign_next(struct director *d, struct job_entry *entry,
					 uint32_t *free_workers)
{
	struct job_class *job_class = entry->flow->job_class;
	struct pending_batch *batch;
	struct placement_requirements requirements;
	struct worker_entry *worker;
	struct job job;
	enum err err = txn_read_job(d, entry, &job);

	must(err == OK); /* what waits was read from the map, or made here */
	if (job_is_array(&job) && entry->pending_submit) { /* before its elements */
		batch = txn_stage_job(d, entry, &job);
		admission_accept(d, entry->pending_submit, batch);
		return batch;
	}
	requirements = assign_requirements(entry, &job.spec);
	worker = worker_group_is_full(job_class->group)
			 ? NULL
			 : placement_select(&d->workers, &requirements);
	if (!worker) {
		fair_queue_block(&d->jobs.fair_queue, job_class,
				 worker_group_is_full(job_class->group));
		return NULL;
	}
	fair_queue_mark_served(&d->jobs.fair_queue, entry->flow);
	batch = job_is_array(&job) ? arrays_start_element(d, entry, worker, &job)
				   : attempts_assign(d, entry, worker, &job);
	if (!batch)
		return NULL;
	placement_record_choice(job_class->group, worker);
	worker->last_availability = (uint8_t)placement_availability(&d->workers, worker);
	*free_workers -= worker->last_availability == AVAILABLE_NONE;
	return batch;
}

/* Jobs that wait go to workers that are free, in the order of the queue; a new one that finds a worker is accepted and
 * assigned in one record. */
static void assign_turn(struct director *d)
{
	struct fair_queue *queue = &d->jobs.fair_queue;
	struct pending_batch *batch = NULL, *last = NULL;
	struct queue_node *first;
	uint32_t free_workers, misses_left = FAILED_PLACEMENTS_PER_TURN;

	d->unlooked = false;
	if (queue->count == 0 || !failover_may_assign(d))
		return;
	free_workers = placement_unblock(&d->workers, queue);
	while (free_workers > 0 && misses_left > 0 && !worker_group_is_full(d->workers.groups[0]) &&
	       (first = fair_queue_first(queue)) &&
	       d->batches.unsent_bytes < PENDING_BATCHES_MAX * BATCH_FLUSH_BYTES) {
		batch = assign_next(d, (struct job_entry *)first, &free_workers);
		last = batch ? batch : last;
		misses_left -= !batch;
	}
	d->unlooked = misses_left == 0;
	if (last)
		group_records_stage_cursors(d, last);
}

/* What found no worker is accepted alone. */
static void admission_accept_remaining(struct director *d)
{
	for (struct pending_submit *pending = d->pending_submits.first; pending;
	     pending = pending->next) {
		struct job_entry *entry = job_index_find(&d->jobs, pending->job);
		struct job job;
		enum err err;

		if (pending->batch_token)
			continue;
		must(entry && entry->pending_submit == pending);
		err = txn_read_job(d, entry, &job);
		must(err == OK);
		admission_accept(d, pending, txn_stage_job(d, entry, &job));
	}
}

static void txn_flush(struct director *d, struct outbox *outbox)
{
	struct pending_batch *batch;

	while ((batch = pending_batches_next_unsent(&d->batches))) {
		struct notification notification = {
			.kind = NOTIFY_COMMIT,
			.batch = {.token = batch->token, .epoch = d->fence.epoch}};
		enum err err;

		buffer_clear(&d->body);
		err = batch_encode(&batch->batch, d->stamp_us, &d->body);
		must(err == OK);
		notification.batch.batch = buffer_bytes(&d->body);
		outbox_notify(outbox, &notification);
		pending_batches_mark_sent(&d->batches, batch);
		d->sent_us = d->now_us;
	}
}

/* While a batch is on its way the next one gathers: few large ones cost far less than many small. But who waits for a slow disk, or
 * for voters far away, does not wait twice. */
static bool is_lingering(const struct director *d)
{
	return d->batches.in_flight > 0 && d->now_us < d->sent_us + BATCH_LINGER_US;
}

/* Else there is a word or a time that wakes us when we may. */
static bool may_decide(const struct director *d)
{
	return !d->retry_us && d->batches.in_flight < PENDING_BATCHES_MAX && !is_lingering(d) &&
	       failover_may_commit(d);
}

void director_turn(struct director *d, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	update_clock(d, now_us, wall_us);
	if (!d->serving) {
		failover_turn(d, outbox);
		return;
	}
	if (d->now_us >= d->due_us)
		liveness_turn(d, outbox);
	if (d->now_us >= d->hands_us)
		worker_admin_turn(d, outbox);
	job_watch_turn(d, outbox);
	if (d->rest_us && d->now_us >= d->rest_us)
		attempts_expire_backoff(d);
	if (d->directs)
		continue_broadcast(d, outbox);
	if (d->told_us && d->now_us >= d->told_us)
		retry_announcements(d, outbox);
	failover_turn(d, outbox);
	if (d->retry_us && d->now_us >= d->retry_us) {
		d->retry_us = 0;
		announce_to_all(d, outbox);
	}
	if (may_decide(d)) {
		retention_turn(d);
		schema_upgrade_turn(d);
		steps_turn(d);
		dependencies_turn(d);
		arrays_turn(d);
		calendar_runner_turn(d, outbox);
		assign_turn(d);
		admission_accept_remaining(d);
		txn_flush(d, outbox);
	}
	if (d->asking)
		start_fence(d, outbox);
}

/* What one turn has left to the next. */
static bool has_backlog(const struct director *d)
{
	return d->unlooked || d->jobs.dependencies.due_first || d->jobs.arrays.due_first;
}

uint64_t director_deadline_us(const struct director *d)
{
	uint64_t deadline_us =
		d->due_us < d->waiters.next_deadline_us ? d->due_us : d->waiters.next_deadline_us;

	if (!d->serving)
		return failover_deadline_us(d);
	if (d->directs || (has_backlog(d) && may_decide(d)))
		return d->now_us;
	if (failover_deadline_us(d) < deadline_us)
		deadline_us = failover_deadline_us(d);
	if (d->hands_us < deadline_us)
		deadline_us = d->hands_us;
	if (may_decide(d) && steps_deadline_us(d) < deadline_us)
		deadline_us = steps_deadline_us(d);
	if (calendar_runner_deadline_us(d) < deadline_us)
		deadline_us = calendar_runner_deadline_us(d);
	if (is_lingering(d) && d->sent_us + BATCH_LINGER_US < deadline_us)
		deadline_us = d->sent_us + BATCH_LINGER_US;
	if (d->retry_us && d->retry_us < deadline_us)
		deadline_us = d->retry_us;
	if (d->told_us && d->told_us < deadline_us)
		deadline_us = d->told_us;
	return d->rest_us && d->rest_us < deadline_us ? d->rest_us : deadline_us;
}

struct director *director_open(const struct director_config *config, const struct kv *map)
{
	struct director *d = calloc(1, sizeof(*d));

	must(d);
	must(!id_is_none(config->self));
	d->config = with_defaults(*config);
	d->map = map;
	d->due_us = UINT64_MAX;
	d->hands_us = UINT64_MAX;
	d->said = calloc(1, sizeof(*d->said));
	must(d->said);
	schema_version_init(&d->level, config->schema_version);
	worker_table_init(&d->workers, config->fingerprint);
	job_index_init(&d->jobs, &d->workers);
	pending_batches_init(&d->batches);
	waiters_init(&d->waiters);
	next_runs_init(&d->next_runs);
	buffer_init(&d->record, JOB_RECORD_MAX);
	buffer_init(&d->stepped, STEP_RESULTS_SIZE_MAX);
	buffer_init(&d->strands, PARALLEL_STEPS_SIZE_MAX);
	buffer_init(&d->body, FRAME_MAX);
	buffer_init(&d->keys_at, STATE_KEY_MAX);
	apply_load_state(d, NULL);
	d->level.committed = schema_version_read(map);
	d->workers.schema_version = d->level.committed;
	return d;
}

void director_close(struct director *d)
{
	if (!d)
		return;
	reports_drop_deferred(d);
	while (d->pending_submits.first)
		admission_drop_pending(d, d->pending_submits.first->job);
	pending_batches_fini(&d->batches);
	waiters_fini(&d->waiters);
	next_runs_fini(&d->next_runs);
	job_index_fini(&d->jobs);
	worker_table_fini(&d->workers);
	buffer_fini(&d->record);
	buffer_fini(&d->stepped);
	buffer_fini(&d->strands);
	buffer_fini(&d->body);
	buffer_fini(&d->keys_at);
	free(d->wish);
	free(d->said);
	free(d->doubt);
	free(d);
}

struct director_stats director_stats(const struct director *d)
{
	struct director_stats stats = d->stats;

	stats.queued = d->jobs.queued_count;
	stats.active = d->jobs.active.count + d->jobs.arrays.active_count;
	stats.running = d->workers.groups[0]->active_jobs;
	stats.ended = d->jobs.ended.count;
	stats.last_change_us = d->stamp_us;
	stats.serving = d->serving;
	return stats;
}
