/* While a scheduler or a departing witness has no leader, it asks its peers what their replicas hold.
 *
 * The votes may have moved while it was down. Its own configuration then names the wrong machines, so
 * the status and confirm-loss use the one in the newest log. Elections never do. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"
#include "sched/store/raft/voters.h"

#define SURVEY_ANSWERS_MAX 64u

/* The end of a log. */
struct log_position {
	uint64_t term, index;
};

struct survey_answer {
	struct id node, voter;
	struct log_position end;
	uint64_t received_us; /* 0: unused */
};

struct survey {
	uint64_t next_round_us;
	struct id generation; /* to which the rest refers */
	struct survey_answer answers[SURVEY_ANSWERS_MAX];
	struct survey_answer newest; /* of those that came with a configuration */
	struct voters newest_voters;
};

/* Raft's order of logs (thesis 3.6.1). */
bool log_position_is_after(struct log_position a, struct log_position b);
struct log_position survey_own_position(const struct embedded_store *s);

void survey_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t survey_deadline_us(const struct embedded_store *s);
/* Record a probe response from our own generation, whichever module has asked for it. */
void survey_handle_response(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg);

/* The configuration to report. It is this node's, unless that is outdated. */
const struct voters *survey_voters(const struct embedded_store *s);
/* True if this node has no leader, and a reachable peer's newer log has other voters. */
bool survey_is_outdated(const struct embedded_store *s);
/* The member's answer if it is recent, or NULL. A copy of its log on another node does not count. */
const struct survey_answer *survey_find(const struct embedded_store *s,
					const struct raft_member *member);
/* A scheduler without a vote that gossip sees alive, but that does not answer this node, or NULL. The
 * votes may have moved to it, on the other side of a partition. */
const struct known_node *survey_find_silent(const struct embedded_store *s);
/* The reachable peer with the newest log, if that ends after `position`. Otherwise NULL. */
const struct survey_answer *survey_find_ahead(const struct embedded_store *s,
					      struct log_position position);
