/* Builds and sends RAFT_HELLO and RAFT_HELLO_RESPONSE. */
#include "sched/store/embedded/hello.h"

#include "sched/store/embedded/internal.h"
#include "sched/store/embedded/role_offers.h"

#define KEEPALIVE_INTERVAL_US 5000000u
#define RESPONSE_MAX_AGE_US   (4u * HELLO_INTERVAL_US)

bool hello_declines_replica(const struct embedded_store *s)
{
	return s->cfg.declines_roles && !embedded_is_scheduler(s) && embedded_is_empty(s);
}

static struct raft_message make_hello(const struct embedded_store *s, enum raft_message_kind kind)
{
	const struct raft *r = &s->raft;
	const struct embedded_host *host = &s->cfg.host;
	struct raft_message msg = {.kind = kind};

	msg.hello.replica = embedded_is_empty(s)       ? REPLICA_EMPTY
			    : embedded_has_proposal(s) ? REPLICA_PROPOSED
						       : REPLICA_PRESENT;
	msg.hello.scheduler = embedded_is_scheduler(s);
	msg.hello.is_leader = raft_is_leader(r);
	msg.hello.supported_schema = embedded_announced_schema(s);
	msg.hello.current_schema = schema_version_read(s->kv);
	msg.hello.commit_index = r->commit_index;
	msg.hello.commit_term = log_term(&r->log, r->commit_index);
	msg.hello.expected_machines = embedded_expected_machines(s);
	msg.hello.is_agent = embedded_has_automatic_role(s);
	msg.hello.declines = s->cfg.declines_roles;
	if (!embedded_is_scheduler(s)) {
		msg.hello.is_unhealthy = host->is_unhealthy && host->is_unhealthy(host->context);
		msg.hello.uptime_s = (uint32_t)((s->now_us - s->opened_us) / SECOND_US);
	}
	return msg;
}

bool hello_may_offer(const struct embedded_store *s, const struct known_node *known)
{
	return known_node_is_scheduler(known) ||
	       voters_find_node(&s->raft.voters, known->node) != VOTERS_NONE ||
	       known->schema_version >= schema_version_read(s->kv);
}

bool hello_has_recent_response(const struct embedded_store *s, const struct known_node *known)
{
	return known->hello_response_us != 0 &&
	       known->hello_response_us + RESPONSE_MAX_AGE_US > s->now_us;
}

void hello_send(struct embedded_store *s, struct known_node *known, struct outbox *outbox)
{
	struct raft_message msg = make_hello(s, RAFT_HELLO);
	struct peer to = raft_peer(&s->raft, known->node);

	known->is_invited = msg.hello.is_leader;
	msg.hello.is_leader = msg.hello.is_leader && hello_may_offer(s, known);
	if (msg.hello.is_leader)
		msg.hello.offer = role_offer_for(s, known);
	embedded_send(s, &to, &msg, outbox);
}

static void send_without_invitation(struct embedded_store *s, const struct known_node *known,
				    struct raft_message *msg, struct outbox *outbox)
{
	const struct peer to = raft_peer(&s->raft, known->node);

	msg->hello.is_leader = false;
	embedded_send(s, &to, msg, outbox);
}

void hello_send_query(struct embedded_store *s, const struct known_node *known,
		      struct outbox *outbox)
{
	struct raft_message msg = make_hello(s, RAFT_HELLO);

	send_without_invitation(s, known, &msg, outbox);
}

void hello_send_order(struct embedded_store *s, const struct known_node *known,
		      enum raft_role_offer role, struct outbox *outbox)
{
	struct raft_message msg = make_hello(s, RAFT_HELLO);

	msg.hello.is_order = true;
	msg.hello.offer = role;
	send_without_invitation(s, known, &msg, outbox);
}

void hello_refuse_order(struct embedded_store *s, const struct peer *to, struct outbox *outbox)
{
	struct raft_message msg = make_hello(s, RAFT_HELLO_RESPONSE);

	msg.hello.is_order = true;
	/* A voter id must be durable before a leader learns it. */
	if (embedded_is_empty(s) || s->boot_synced)
		embedded_send(s, to, &msg, outbox);
}

void hello_refuse_invitation(struct embedded_store *s, const struct peer *to, struct id own_store,
			     struct outbox *outbox)
{
	struct raft_message msg = make_hello(s, RAFT_HELLO_RESPONSE);

	msg.store = own_store;
	embedded_send(s, to, &msg, outbox);
}

void hello_send_response(struct embedded_store *s, const struct peer *to, struct outbox *outbox)
{
	struct raft_message msg = make_hello(s, RAFT_HELLO_RESPONSE);

	embedded_send(s, to, &msg, outbox);
}

void hello_send_keepalives(struct embedded_store *s, struct outbox *outbox)
{
	s->hello.next_keepalive_us = s->now_us + KEEPALIVE_INTERVAL_US;
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		const struct raft_member *member = &s->raft.voters.members[i];
		struct known_node *known = known_nodes_find(&s->known_nodes, member->node);

		if (known != NULL && member->votes && known_node_is_alive(known) &&
		    !id_equal(member->node, s->cfg.self) &&
		    !id_equal(member->node, s->raft.leader_node))
			hello_send(s, known, outbox);
	}
}
