/* Derives the director and its status from the Raft state, and reports changes. */
#include "sched/store/embedded/leadership.h"

#include <sys/param.h>

#include "sched/store/embedded/internal.h"

/* A failover takes about a second, so a shorter gap is not worth a warning. */
#define LOSS_LOG_DELAY_US UINT64_C(2000000)

bool embedded_is_leaderless_learner(const struct embedded_store *s)
{
	return !raft_is_voter(&s->raft) && !id_is_none(s->raft.leader) &&
	       embedded_quorum_lost_us(s) != 0;
}

const char *embedded_leader_change_reason(const struct embedded_store *s)
{
	if (embedded_is_leaderless_learner(s))
		return "leader timed out";
	return s->raft.change_reason == NULL ? "start" : s->raft.change_reason;
}

static bool same_leadership(const struct notification *a, const struct notification *b)
{
	return epoch_cmp(a->leader.epoch, b->leader.epoch) == 0 &&
	       id_equal(a->leader.node_id, b->leader.node_id) &&
	       a->leader.is_self == b->leader.is_self && a->leader.serving == b->leader.serving &&
	       a->leader.schema_version == b->leader.schema_version &&
	       a->leader.split_brain == b->leader.split_brain;
}

/* The leader's node id. None if the leader is unknown or a witness, which cannot direct. */
static struct id current_director(const struct embedded_store *s)
{
	const struct raft *r = &s->raft;
	uint32_t slot = voters_find(&r->voters, r->leader);

	if (id_is_none(r->leader) || r->relay_term == raft_term(r) ||
	    (slot != VOTERS_NONE && !r->voters.members[slot].scheduler))
		return id_none;
	return r->leader_node;
}

/* The highest schema version that all members and live schedulers support; 0 until all have
 * reported theirs. */
static uint32_t common_schema_version(const struct embedded_store *s)
{
	uint32_t min = embedded_announced_schema(s);

	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		const struct known_node *known =
			known_nodes_find_const(&s->known_nodes, member->node);
		uint32_t schema_version = known == NULL ? 0 : known->schema_version;

		if (!id_equal(member->node, s->cfg.self) && schema_version < min)
			min = schema_version;
	}
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *known = &s->known_nodes.nodes[i];

		if (known_node_is_scheduler(known) && known_node_is_alive(known) &&
		    !id_equal(known->node, s->cfg.self) && known->schema_version < min)
			min = known->schema_version;
	}
	return min;
}

/* The same for state below SCHEMA_OLDEST, which rises that far without the members that are absent.
 * A member that responds to the leader will answer its hello too. */
static uint32_t live_schema_version(const struct embedded_store *s)
{
	uint32_t min = SCHEMA_OLDEST;

	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		const struct known_node *known =
			known_nodes_find_const(&s->known_nodes, member->node);

		if (!id_equal(member->node, s->cfg.self) &&
		    raft_is_responsive(&s->raft, member->voter))
			min = known == NULL ? 0 : MIN(min, known->schema_version);
	}
	return min;
}

static uint32_t allowed_schema_version(const struct embedded_store *s)
{
	return schema_version_read(s->kv) < SCHEMA_OLDEST ? live_schema_version(s)
							  : common_schema_version(s);
}

/* Tell the director which recovery started the current generation, if any did. */
static void notify_generation(struct embedded_store *s, struct outbox *outbox)
{
	const struct generation *gen = &s->wal.generation;
	struct generation_text text = generation_text(gen);
	struct notification notification = {.kind = NOTIFY_GENERATION};

	if (gen->number <= 1)
		return;
	notification.generation.id = gen->id;
	notification.generation.is_restore = gen->base_index == 0;
	notification.generation.uid = gen->uid;
	notification.generation.node = gen->node;
	/* A migration (import.c) is not a recovery, and has its own audit record. */
	notification.generation.wall_us =
		gen->base_index > 0 && gen->base_term == 0 ? 0 : gen->wall_us;
	notification.generation.is_retirement = !id_is_none(gen->retired);
	notification.generation.retired = gen->retired;
	notification.generation.text = bytes_str(text.s);
	outbox_notify(outbox, &notification);
}

static void log_leader_change(struct embedded_store *s, const struct notification *notification,
			      struct outbox *outbox)
{
	const char *reason = embedded_leader_change_reason(s);
	uint64_t elapsed_ms =
		s->leadership.lost_us == 0 ? 0 : (s->now_us - s->leadership.lost_us) / 1000;

	outbox_log(outbox, LOG_LEVEL_INFO,
		   "leadership moved: to=%s from=%s epoch=%llu.%llu why=\"%s\" after_ms=%llu",
		   id_text(notification->leader.node_id).s,
		   id_is_none(s->leadership.logged_director)
			   ? "nobody"
			   : id_text(s->leadership.logged_director).s,
		   (unsigned long long)notification->leader.epoch.generation,
		   (unsigned long long)notification->leader.epoch.term, reason,
		   (unsigned long long)elapsed_ms);
	s->leadership.logged_director = notification->leader.node_id;
	s->leadership.logged_epoch = notification->leader.epoch;
}

/* Only voters log the loss. A learner is not told when it is removed, so it cannot distinguish
 * removal from a lost leader. */
void leadership_log_loss(struct embedded_store *s, struct outbox *outbox)
{
	if (s->now_us < s->leadership.log_loss_us)
		return;
	s->leadership.log_loss_us = UINT64_MAX;
	if (!raft_is_voter(&s->raft))
		return;
	s->leadership.loss_logged = true;
	outbox_log(outbox, LOG_LEVEL_WARN, "leader lost: was=%s epoch=%llu.%llu why=\"%s\"",
		   id_text(s->leadership.logged_director).s,
		   (unsigned long long)s->leadership.logged_epoch.generation,
		   (unsigned long long)s->leadership.logged_epoch.term,
		   s->leadership.loss_reason == NULL ? "" : s->leadership.loss_reason);
}

void leadership_reset(struct embedded_store *s, struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_LEADER};

	if (!s->leadership.notified)
		return;
	s->leadership.last = notification;
	s->leadership.logged_director = id_none;
	s->leadership.lost_us = s->now_us;
	s->leadership.log_loss_us = UINT64_MAX;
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
		notification.leader.serving ? allowed_schema_version(s) : 0;
	notification.leader.split_brain = s->wal.rival.number > 0;
	notification.leader.previous_contact_us = s->leadership.lost_us;
	if (s->leadership.notified && same_leadership(&notification, &s->leadership.last))
		return;
	if (!id_is_none(s->leadership.last.leader.node_id) &&
	    id_is_none(notification.leader.node_id)) {
		s->leadership.lost_us =
			s->leadership.last.leader.is_self ? s->now_us : s->raft.leader_contact_us;
		s->leadership.loss_reason = s->raft.change_reason;
		s->leadership.log_loss_us = s->now_us + LOSS_LOG_DELAY_US;
	}
	if (!id_is_none(notification.leader.node_id)) {
		bool same = !s->leadership.loss_logged &&
			    id_equal(notification.leader.node_id, s->leadership.logged_director) &&
			    epoch_cmp(notification.leader.epoch, s->leadership.logged_epoch) == 0;
		if (!same)
			log_leader_change(s, &notification, outbox);
		s->leadership.lost_us = 0;
		s->leadership.log_loss_us = UINT64_MAX;
		s->leadership.loss_logged = false;
	}
	s->leadership.last = notification;
	s->leadership.notified = true;
	outbox_notify(outbox, &notification);
	if (notification.leader.serving)
		notify_generation(s, outbox);
}
