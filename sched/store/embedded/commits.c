/* The commit path: encrypt and append batches, apply them once committed, and answer the
 * director. */
#include "sched/store/embedded/commits.h"

#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

#define KEY_RETRY_US 100000u

/* ---- request queues ---- */

static void queue_push(struct commit_queue *queue, struct commit_request request)
{
	must(queue->count < STORE_PENDING_MAX);
	if (queue->ring == NULL)
		queue->ring = must_malloc(STORE_PENDING_MAX * sizeof(*queue->ring));
	queue->ring[(queue->head + queue->count++) % STORE_PENDING_MAX] = request;
}

static struct commit_request *queue_front(const struct commit_queue *queue)
{
	return queue->count == 0 ? NULL : &queue->ring[queue->head];
}

static void queue_pop(struct commit_queue *queue)
{
	must(queue->count > 0);
	buffer_fini(&queue->ring[queue->head].plaintext);
	queue->head = (queue->head + 1) % STORE_PENDING_MAX;
	queue->count--;
}

void commits_fini(struct embedded_store *s)
{
	for (; s->commits.count > 0; queue_pop(&s->commits))
		;
	free(s->commits.ring);
	free(s->fences.ring);
}

static void answer(enum notification_kind kind, uint64_t token, uint64_t position,
		   struct epoch epoch, enum err err, struct outbox *outbox)
{
	struct notification notification = {.kind = kind};

	notification.batch.token = token;
	notification.batch.position = position;
	notification.batch.epoch = epoch;
	notification.batch.err = err;
	outbox_notify(outbox, &notification);
}

/* ---- requests ---- */

static enum err validate_commit(struct embedded_store *s, const struct notification *notification,
				size_t *growth)
{
	if (!wal_exists(&s->wal))
		return ERR_NO_DIRECTOR;
	if (epoch_cmp(notification->batch.epoch, embedded_epoch(s)) != 0)
		return ERR_FENCED;
	if (!embedded_is_serving(s) || !id_is_none(s->raft.transfer_to))
		return ERR_NO_DIRECTOR;
	enum err err = batch_validate(notification->batch.batch, growth);
	if (err != OK)
		return err;
	if (!kv_has_space(s->kv, s->pending_growth + *growth) || !raft_has_capacity(&s->raft))
		return ERR_FULL;
	return OK;
}

void commits_propose(struct embedded_store *s, const struct notification *notification,
		     struct outbox *outbox)
{
	struct commit_request request = {.token = notification->batch.token};
	enum err err = validate_commit(s, notification, &request.growth);

	if (err == OK && s->commits.count == STORE_PENDING_MAX)
		err = ERR_FULL;
	if (err != OK) {
		answer(NOTIFY_COMMITTED, notification->batch.token, 0, notification->batch.epoch,
		       err, outbox);
		return;
	}
	struct encryption_context context = {s->wal.store, embedded_epoch(s),
					     log_last_index(&s->raft.log) + 1, 0};
	buffer_clear(&s->scratch);
	must_ok(encryption_seal(s->cfg.keyring->store_key, &context, notification->batch.batch,
				&s->scratch));
	request.wait_for = raft_append(&s->raft, ENTRY_BATCH, buffer_bytes(&s->scratch));
	request.term = raft_term(&s->raft);
	must(request.wait_for == context.index);
	buffer_init(&request.plaintext, BATCH_MAX);
	buffer_must_append(&request.plaintext, notification->batch.batch);
	s->pending_growth += request.growth;
	queue_push(&s->commits, request);
}

void commits_fence(struct embedded_store *s, const struct notification *notification,
		   struct outbox *outbox)
{
	struct commit_request request = {.token = notification->batch.token};
	enum err err = OK;

	if (!embedded_is_serving(s))
		err = ERR_FENCED;
	else if (s->fences.count == STORE_PENDING_MAX)
		err = ERR_FULL;
	if (err != OK) {
		answer(NOTIFY_FENCED, notification->batch.token, 0, embedded_epoch(s), err, outbox);
		return;
	}
	request.wait_for = raft_begin_fence(&s->raft);
	queue_push(&s->fences, request);
}

/* ---- results ---- */

/* Leadership was lost. A later leader may still commit the pending batches, so their outcome is
 * unknown. */
static void fail_pending(struct embedded_store *s, struct outbox *outbox)
{
	struct epoch epoch = s->leadership.last.leader.epoch;

	for (; s->commits.count > 0; queue_pop(&s->commits))
		answer(NOTIFY_COMMITTED, queue_front(&s->commits)->token, 0, epoch,
		       ERR_OUTCOME_UNKNOWN, outbox);
	for (; s->fences.count > 0; queue_pop(&s->fences))
		answer(NOTIFY_FENCED, queue_front(&s->fences)->token, 0, epoch, ERR_FENCED, outbox);
	s->pending_growth = 0;
}

void commits_resolve_pending(struct embedded_store *s, struct outbox *outbox)
{
	if (!raft_is_leader(&s->raft) ||
	    (s->leadership.last.leader.is_self &&
	     epoch_cmp(s->leadership.last.leader.epoch, embedded_epoch(s)) != 0)) {
		fail_pending(s, outbox);
		return;
	}
	uint64_t confirmed_round = raft_confirmed_round(&s->raft);
	while (s->fences.count > 0 && queue_front(&s->fences)->wait_for <= confirmed_round) {
		answer(NOTIFY_FENCED, queue_front(&s->fences)->token, 0, embedded_epoch(s), OK,
		       outbox);
		queue_pop(&s->fences);
	}
}

static void notify_applied(const struct raft_entry *entry, struct bytes batch,
			   struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_APPLIED};

	notification.batch.position = entry->index;
	notification.batch.epoch = generation_epoch(entry->term);
	notification.batch.batch = batch;
	outbox_notify(outbox, &notification);
}

/* Use the pending request's plaintext if it has the entry's index and term, which identify an entry
 * uniquely. Otherwise decrypt. */
static enum err decrypt_batch(struct embedded_store *s, const struct raft_entry *entry,
			      struct bytes *out)
{
	struct encryption_context context = {s->wal.store, generation_epoch(entry->term),
					     entry->index, 0};
	const struct commit_request *pending = queue_front(&s->commits);
	enum err err = OK;

	if (pending != NULL && pending->wait_for == entry->index && pending->term == entry->term) {
		*out = buffer_bytes(&pending->plaintext);
		return OK;
	}
	buffer_clear(&s->plaintext);
	err = encryption_open_any(s->cfg.keyring, &context, entry->body, &s->plaintext,
				  &s->compaction.rekey.due);
	*out = buffer_bytes(&s->plaintext);
	return err;
}

static enum err apply_entry(struct embedded_store *s, const struct raft_entry *entry,
			    struct outbox *outbox)
{
	struct bytes batch;

	if (entry->kind != ENTRY_BATCH || !embedded_is_scheduler(s))
		return OK;
	enum err err = decrypt_batch(s, entry, &batch);
	if (err == OK)
		err = batch_apply(batch, s->kv);
	if (err != OK)
		return err;
	notify_applied(entry, batch, outbox);
	return OK;
}

/* A scheduler that missed a key rotation soon gets the new key from another node. */
static void wait_for_key(struct embedded_store *s, struct outbox *outbox)
{
	if (s->key_retry_us == 0)
		outbox_log(outbox, LOG_LEVEL_WARN, "waiting for a newer store key: position=%llu",
			   (unsigned long long)s->applied + 1);
	s->key_retry_us = s->now_us + KEY_RETRY_US;
}

void commits_apply(struct embedded_store *s, struct outbox *outbox)
{
	size_t bytes = 0;

	if (s->restored_pending && s->boot_synced) {
		struct notification notification = {.kind = NOTIFY_RESTORED};

		notification.batch.position = s->applied;
		outbox_notify(outbox, &notification);
		s->restored_pending = false;
	}
	if (s->key_retry_us > s->now_us)
		return;
	/* Apply in small slices, so that the turn's writes and messages are not delayed. Use larger
	 * ones to catch up, as after a restart. */
	uint32_t max_entries = s->raft.commit_index - s->applied > APPLY_CATCH_UP_PER_TURN
				       ? APPLY_CATCH_UP_PER_TURN
				       : APPLY_PER_TURN;
	for (uint32_t i = 0; i < max_entries && bytes < APPLY_BYTES_PER_TURN &&
			     s->applied < s->raft.commit_index && outbox_has_space(outbox);
	     i++) {
		struct raft_entry entry = log_entry_at(&s->raft.log, s->applied + 1);
		struct commit_request *pending = queue_front(&s->commits);
		enum err err = apply_entry(s, &entry, outbox);

		if (err == ERR_AUTH && trust_has_ca(s->raft.cfg.trust)) {
			wait_for_key(s, outbox);
			return;
		}
		s->key_retry_us = 0;
		if (err != OK) {
			embedded_fail(s, err, "cannot apply a committed batch", outbox);
			return;
		}
		bytes += entry.body.len;
		s->applied = entry.index;
		s->applied_term = entry.term;
		if (pending == NULL || pending->wait_for != entry.index ||
		    !raft_is_leader(&s->raft))
			continue;
		answer(NOTIFY_COMMITTED, pending->token, entry.index, embedded_epoch(s), OK,
		       outbox);
		s->pending_growth -= pending->growth;
		queue_pop(&s->commits);
	}
}

enum err commits_apply_whole_log(struct embedded_store *s)
{
	struct outbox *discarded = outbox_open();
	enum err err = OK;

	while (err == OK && s->applied < log_last_index(&s->raft.log)) {
		const struct raft_entry next = log_entry_at(&s->raft.log, ++s->applied);

		err = apply_entry(s, &next, discarded);
		outbox_clear(discarded);
	}
	outbox_close(discarded);
	return err;
}
