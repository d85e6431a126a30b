/* The director's words, and what is applied. */
#include <stdlib.h>

#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

#define LOSS_LOG_DELAY_US                                                                          \
	UINT64_C(2000000) /* a fail-over takes a second: until then a lost leader is no news */

/* ---- what is under way ---- */

static bool queue_push(struct commit_queue *queue, struct commit_request request)
{
	if (queue->count == STORE_PENDING_MAX)
		return false;
	if (queue->ring == NULL) {
		queue->ring = malloc(STORE_PENDING_MAX * sizeof(*queue->ring));
		must(queue->ring != NULL);
	}
	queue->ring[(queue->head + queue->count++) % STORE_PENDING_MAX] = request;
	return true;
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

static void notify_committed(uint64_t token, uint64_t position, struct epoch epoch, enum err err,
			     struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_COMMITTED};

	notification.batch.token = token;
	notification.batch.position = position;
	notification.batch.epoch = epoch;
	notification.batch.err = err;
	outbox_notify(outbox, &notification);
}

static void notify_fenced(uint64_t token, struct epoch epoch, enum err err, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_FENCED};

	notification.batch.token = token;
	notification.batch.epoch = epoch;
	notification.batch.err = err;
	outbox_notify(outbox, &notification);
}

static struct epoch embedded_epoch(const struct embedded_store *s)
{
	if (!wal_exists(&s->wal))
		return (struct epoch){0, 0};
	return generation_epoch(s->wal.state.term);
}

/* ---- in ---- */

bool embedded_is_serving(const struct embedded_store *s)
{
	return embedded_is_scheduler(s) && raft_is_established_leader(&s->raft) &&
	       s->applied >= s->raft.term_start_index;
}

static enum err validate_commit(struct embedded_store *s, const struct notification *notification,
				size_t *growth)
{
	enum err err;

	*growth = 0;
	if (!wal_exists(&s->wal))
		return ERR_NO_DIRECTOR;
	if (epoch_cmp(notification->batch.epoch, embedded_epoch(s)) != 0)
		return ERR_FENCED;
	if (!embedded_is_serving(s) || !id_is_none(s->raft.transfer_to))
		return ERR_NO_DIRECTOR;
	if (notification->batch.batch.len > BATCH_MAX)
		return ERR_TOO_BIG;
	err = batch_validate(notification->batch.batch, growth);
	if (err != OK)
		return err;
	if (!kv_has_space(s->kv, s->pending_growth + *growth) || !raft_has_capacity(&s->raft))
		return ERR_FULL;
	return OK;
}

void commits_propose(struct embedded_store *s, const struct notification *notification,
		     struct outbox *outbox)
{
	struct encryption_context context;
	struct commit_request request = {.token = notification->batch.token};
	enum err err = validate_commit(s, notification, &request.growth);
	bool pushed;

	if (err == OK && s->commits.count == STORE_PENDING_MAX)
		err = ERR_FULL;
	if (err != OK) {
		notify_committed(notification->batch.token, 0, notification->batch.epoch, err,
				 outbox);
		return;
	}
	context = (struct encryption_context){s->wal.store, embedded_epoch(s),
					      log_last_index(&s->raft.log) + 1, 0};
	buffer_clear(&s->scratch);
	err = encryption_seal(s->cfg.keyring->store_key, &context, notification->batch.batch,
			      &s->scratch);
	must(err == OK);
	request.wait_for = raft_append(&s->raft, ENTRY_BATCH, buffer_bytes(&s->scratch));
	request.term = context.epoch.term;
	must(request.wait_for == context.index);
	buffer_init(&request.plaintext, BATCH_MAX);
	err = buffer_append(&request.plaintext, notification->batch.batch);
	must(err == OK);
	s->pending_growth += request.growth;
	pushed = queue_push(&s->commits, request);
	must(pushed);
}

void commits_fence(struct embedded_store *s, const struct notification *notification,
		   struct outbox *outbox)
{
	struct commit_request request = {.token = notification->batch.token};
	enum err err = OK;
	bool pushed;

	if (!embedded_is_serving(s))
		err = ERR_FENCED;
	else if (s->fences.count == STORE_PENDING_MAX)
		err = ERR_FULL;
	if (err != OK) {
		notify_fenced(notification->batch.token, embedded_epoch(s), err, outbox);
		return;
	}
	request.wait_for = raft_begin_fence(&s->raft);
	pushed = queue_push(&s->fences, request);
	must(pushed);
}

/* ---- out ---- */

/* Leadership is gone: what was under way may or may not come to be. */
static void fail_pending(struct embedded_store *s, struct outbox *outbox)
{
	struct epoch epoch = s->lead.leader.epoch;

	for (; s->commits.count > 0; queue_pop(&s->commits))
		notify_committed(queue_front(&s->commits)->token, 0, epoch, ERR_OUTCOME_UNKNOWN,
				 outbox);
	for (; s->fences.count > 0; queue_pop(&s->fences))
		notify_fenced(queue_front(&s->fences)->token, epoch, ERR_FENCED, outbox);
	s->pending_growth = 0;
}

void commits_resolve_pending(struct embedded_store *s, struct outbox *outbox)
{
	uint64_t confirmed_round;

	if (!raft_is_leader(&s->raft) ||
	    (s->lead_told && s->lead.leader.is_self &&
	     epoch_cmp(s->lead.leader.epoch, embedded_epoch(s)) != 0)) {
		fail_pending(s, outbox);
		return;
	}
	confirmed_round = raft_confirmed_round(&s->raft);
	while (s->fences.count > 0 && queue_front(&s->fences)->wait_for <= confirmed_round) {
		notify_fenced(queue_front(&s->fences)->token, embedded_epoch(s), OK, outbox);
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

/* The leader's own are as they came: in one term an index has one entry. The others are opened. */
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
	err = encryption_open(s->cfg.keyring->store_key, &context, entry->body, &s->plaintext);
	*out = buffer_bytes(&s->plaintext);
	return err;
}

static enum err apply_entry(struct embedded_store *s, const struct raft_entry *entry,
			    struct outbox *outbox)
{
	struct bytes batch;
	enum err err;

	if (entry->kind != ENTRY_BATCH || !embedded_is_scheduler(s))
		return OK;
	err = decrypt_batch(s, entry, &batch);
	if (err == OK)
		err = batch_apply(batch, s->kv);
	if (err != OK)
		return err;
	notify_applied(entry, batch, outbox);
	return OK;
}

void commits_apply(struct embedded_store *s, struct outbox *outbox)
{
	size_t bytes = 0;
	uint32_t max_entries;

	if (s->restored_pending && s->boot_synced) {
		struct notification notification = {.kind = NOTIFY_RESTORED};

		notification.batch.position = s->applied;
		outbox_notify(outbox, &notification);
		s->restored_pending = false;
	}
	/* In slices: what the turn wants of disk and peers leaves before the rest, and the loop is held for a moment only. Far
	 * behind, as after a start, nobody waits for that. */
	max_entries = s->raft.commit_index - s->applied > APPLY_CATCH_UP_PER_TURN
			      ? APPLY_CATCH_UP_PER_TURN
			      : APPLY_PER_TURN;
	for (uint32_t i = 0; i < max_entries && bytes < APPLY_BYTES_PER_TURN &&
			     s->applied < s->raft.commit_index && outbox_has_space(outbox);
	     i++) {
		struct raft_entry entry = log_entry_at(&s->raft.log, s->applied + 1);
		struct commit_request *pending = queue_front(&s->commits);
		enum err err = apply_entry(s, &entry, outbox);

		if (err != OK) {
			embedded_fail(s, err, "a committed batch can not be applied", outbox);
			return;
		}
		bytes += entry.body.len;
		s->applied = entry.index;
		s->applied_term = entry.term;
		if (pending == NULL || pending->wait_for != entry.index ||
		    !raft_is_leader(&s->raft))
			continue;
		notify_committed(pending->token, entry.index, embedded_epoch(s), OK, outbox);
		s->pending_growth -= pending->growth;
		queue_pop(&s->commits);
	}
}

static bool same_leadership(const struct notification *a, const struct notification *b)
{
	return epoch_cmp(a->leader.epoch, b->leader.epoch) == 0 &&
	       id_equal(a->leader.node_id, b->leader.node_id) &&
	       a->leader.is_self == b->leader.is_self && a->leader.serving == b->leader.serving &&
	       a->leader.schema_version == b->leader.schema_version &&
	       a->leader.split_brain == b->leader.split_brain;
}

/* A witness leads, but is no director. */
static struct id current_director(const struct embedded_store *s)
{
	const struct raft *r = &s->raft;
	uint32_t context = voters_find(&r->voters, r->leader);

	if (id_is_none(r->leader) ||
	    (context != VOTERS_NONE && !r->voters.members[context].scheduler))
		return id_none;
	return r->leader_node;
}

static void log_leader_change(struct embedded_store *s, const struct notification *notification,
			      struct outbox *outbox)
{
	const char *reason = s->raft.change_reason == NULL ? "start" : s->raft.change_reason;
	uint64_t elapsed_ms = s->old_lost_us == 0 ? 0 : (s->now_us - s->old_lost_us) / 1000;

	outbox_log(outbox, LOG_LEVEL_INFO,
		   "leadership moved: to=%s from=%s epoch=%llu.%llu why=\"%s\" after_ms=%llu",
		   id_text(notification->leader.node_id).s,
		   id_is_none(s->old_director) ? "nobody" : id_text(s->old_director).s,
		   (unsigned long long)notification->leader.epoch.generation,
		   (unsigned long long)notification->leader.epoch.term, reason,
		   (unsigned long long)elapsed_ms);
	s->old_director = notification->leader.node_id;
	s->old_epoch = notification->leader.epoch;
}

/* A leader that is silent for a moment is no news: either it is heard again, or another leads soon, and that is said.
 * Only who votes says it: others are not told when they are left out. */
void leadership_log_loss(struct embedded_store *s, struct outbox *outbox)
{
	if (s->now_us < s->say_lost_us)
		return;
	s->say_lost_us = UINT64_MAX;
	if (!raft_is_voter(&s->raft))
		return;
	s->lost_said = true;
	outbox_log(outbox, LOG_LEVEL_WARN, "leader lost: was=%s epoch=%llu.%llu why=\"%s\"",
		   id_text(s->old_director).s, (unsigned long long)s->old_epoch.generation,
		   (unsigned long long)s->old_epoch.term, s->old_why == NULL ? "" : s->old_why);
}

void leadership_reset(struct embedded_store *s, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_LEADER};

	if (!s->lead_told)
		return;
	s->lead = notification;
	s->old_director = id_none;
	s->old_lost_us = s->now_us;
	s->say_lost_us = UINT64_MAX;
	outbox_notify(outbox, &notification);
}

void leadership_notify(struct embedded_store *s, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_LEADER};

	if (!s->boot_synced)
		return;
	notification.leader.epoch = embedded_epoch(s);
	notification.leader.store = s->wal.store;
	notification.leader.node_id = current_director(s);
	notification.leader.is_self = raft_is_leader(&s->raft) && embedded_is_scheduler(s);
	notification.leader.serving = embedded_is_serving(s);
	notification.leader.schema_version =
		notification.leader.serving ? common_schema_version(s) : 0;
	notification.leader.split_brain = s->wal.rival.number > 0;
	notification.leader.previous_contact_us = s->old_lost_us;
	if (s->lead_told && same_leadership(&notification, &s->lead))
		return;
	if (s->lead_told && !id_is_none(s->lead.leader.node_id) &&
	    id_is_none(notification.leader.node_id)) {
		s->old_lost_us = s->lead.leader.is_self ? s->now_us : s->raft.leader_contact_us;
		s->old_why = s->raft.change_reason;
		s->say_lost_us = s->now_us + LOSS_LOG_DELAY_US;
	}
	if (!id_is_none(notification.leader.node_id)) {
		bool same = s->lead_told && !s->lost_said &&
			    id_equal(notification.leader.node_id, s->old_director) &&
			    epoch_cmp(notification.leader.epoch, s->old_epoch) == 0;
		if (!same)
			log_leader_change(s, &notification, outbox);
		s->old_lost_us = 0;
		s->say_lost_us = UINT64_MAX;
		s->lost_said = false;
	}
	s->lead = notification;
	s->lead_told = true;
	outbox_notify(outbox, &notification);
	if (notification.leader.serving)
		notify_generation(s, outbox);
}
