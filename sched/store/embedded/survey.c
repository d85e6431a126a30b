/* Probes every known node in rounds, because any worker may be a witness or a former scheduler.
 * Answers expire, so that advice never rests on a node that has gone. */
#include "sched/store/embedded/survey.h"

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

/* Also the delay before the first round, within which most elections end. */
#define ROUND_INTERVAL_US SECOND_US

bool log_position_is_after(struct log_position a, struct log_position b)
{
	return a.term != b.term ? a.term > b.term : a.index > b.index;
}

struct log_position survey_own_position(const struct embedded_store *s)
{
	return (struct log_position){.term = log_last_term(&s->raft.log),
				     .index = log_last_index(&s->raft.log)};
}

/* ---- asking ---- */

uint64_t survey_deadline_us(const struct embedded_store *s)
{
	const bool asks = embedded_is_scheduler(s) || embedded_find_release(s, s->cfg.self) != NULL;

	if (!asks || !s->boot_synced || s->quorum_lost_us == 0)
		return UINT64_MAX;
	return max_u64(s->quorum_lost_us + ROUND_INTERVAL_US, s->survey.next_round_us);
}

void survey_turn(struct embedded_store *s, struct outbox *outbox)
{
	if (survey_deadline_us(s) > s->now_us)
		return;
	s->survey.next_round_us = s->now_us + ROUND_INTERVAL_US;
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *known = &s->known_nodes.nodes[i];
		const struct peer to = {.id = known->node, .addr = known->addr};
		struct raft_message msg = {.kind = RAFT_PROBE};

		if (id_equal(known->node, s->cfg.self) || !embedded_sees_alive(s, known->node))
			continue;
		embedded_send(s, &to, &msg, outbox);
		if (known_node_is_scheduler(known)) /* one without a replica ignores probes */
			hello_send_query(s, known, outbox);
	}
}

/* ---- answers ---- */

static bool is_recent_time(const struct embedded_store *s, uint64_t received_us)
{
	const uint64_t max_age_us = 3 * max_u64(ROUND_INTERVAL_US, raft_election_max_us(&s->raft));

	return received_us != 0 && s->now_us < received_us + max_age_us;
}

static bool is_recent(const struct embedded_store *s, const struct survey_answer *answer)
{
	return is_recent_time(s, answer->received_us) &&
	       id_equal(s->survey.generation, s->wal.generation.id);
}

/* The node's last answer, or else the oldest. */
static struct survey_answer *slot_for(struct survey *survey, struct id node)
{
	struct survey_answer *oldest = &survey->answers[0];

	for (uint32_t i = 0; i < SURVEY_ANSWERS_MAX; i++) {
		struct survey_answer *answer = &survey->answers[i];

		if (id_equal(answer->node, node))
			return answer;
		if (answer->received_us < oldest->received_us)
			oldest = answer;
	}
	return oldest;
}

void survey_handle_response(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg)
{
	struct survey *survey = &s->survey;
	const struct survey_answer answer = {
		.node = from->id,
		.voter = msg->from,
		.end = {.term = msg->probe_response.last_term,
			.index = msg->probe_response.last_index},
		.received_us = s->now_us,
	};

	if (answer.end.index == 0) /* it has only been invited */
		return;
	if (!id_equal(survey->generation, s->wal.generation.id))
		*survey = (struct survey){.next_round_us = survey->next_round_us,
					  .generation = s->wal.generation.id};
	*slot_for(survey, from->id) = answer;
	if (msg->probe_response.voters.len == 0)
		return;
	if (is_recent(s, &survey->newest) && log_position_is_after(survey->newest.end, answer.end))
		return;
	survey->newest = answer;
	must_ok(voters_decode(msg->probe_response.voters, &survey->newest_voters));
}

bool survey_is_outdated(const struct embedded_store *s)
{
	return embedded_quorum_lost_us(s) != 0 && is_recent(s, &s->survey.newest) &&
	       log_position_is_after(s->survey.newest.end, survey_own_position(s)) &&
	       voters_votes_differ(&s->survey.newest_voters, &s->raft.voters);
}

const struct voters *survey_voters(const struct embedded_store *s)
{
	return survey_is_outdated(s) ? &s->survey.newest_voters : &s->raft.voters;
}

const struct survey_answer *survey_find(const struct embedded_store *s,
					const struct raft_member *member)
{
	for (uint32_t i = 0; i < SURVEY_ANSWERS_MAX; i++) {
		const struct survey_answer *answer = &s->survey.answers[i];

		if (id_equal(answer->node, member->node) &&
		    id_equal(answer->voter, member->voter) && is_recent(s, answer))
			return answer;
	}
	return NULL;
}

const struct known_node *survey_find_silent(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);

	if (s->wal.rival.number > 0) /* its schedulers answer nothing */
		return NULL;
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *known = &s->known_nodes.nodes[i];
		const uint32_t slot = voters_find_node(set, known->node);

		if (id_equal(known->node, s->cfg.self) ||
		    (slot != VOTERS_NONE && voters_has_vote(set, set->members[slot].voter)))
			continue;
		if (known_node_is_scheduler(known) && embedded_sees_alive(s, known->node) &&
		    !is_recent_time(s, known->hello_response_us))
			return known;
	}
	return NULL;
}

const struct survey_answer *survey_find_ahead(const struct embedded_store *s,
					      struct log_position position)
{
	const struct survey_answer *ahead = NULL;

	for (uint32_t i = 0; i < SURVEY_ANSWERS_MAX; i++) {
		const struct survey_answer *answer = &s->survey.answers[i];

		if (is_recent(s, answer) && log_position_is_after(answer->end, position)) {
			ahead = answer;
			position = answer->end;
		}
	}
	return ahead;
}
