/* Confirming a lost quorum, and retiring one side of a split brain. Both start a new generation,
 * and both depend on facts that only an operator can know.
 *
 * The client sends its request twice. Each time, all members and schedulers are probed for two
 * seconds. The first response is a preview of the effect and the possible data loss, with a digest
 * of the findings. The second request executes only if the digest still matches.
 *
 * The voters are those of the newest configuration (survey.h). A loss cannot be confirmed if:
 *    - an unresponsive voter was not named, or a named voter responds;
 *    - the responders are a quorum, or one of them has a leader;
 *    - the quorum was lost less than confirm_after_ms ago;
 *    - any responder sees a named voter as alive or suspect, in either gossip view;
 *    - a reachable node has entries that no survivor has, unless the request is forced;
 *    - gossip sees another scheduler alive that does not answer, unless the request is forced.
 *
 * The new generation is final once it is synced here. generation_sync.c spreads it.
 *
 * The same request aborts a stalled bootstrap, after which the remaining nodes are empty again. */
#include "sched/store/embedded/quorum_recovery.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/machine/respond.h"
#include "core/proto/rpc.h"
#include "sched/store/embedded/internal.h"

#define PROBE_INTERVAL_US 250000u
#define PROBE_DURATION_US 2000000u
#define ELECTION_WAIT_US  10000000u
#define TEXT_MAX          2048u

/* ---- responses ---- */

struct reply_text {
	char s[TEXT_MAX];
	size_t len;
};

__attribute__((format(printf, 2, 3))) static void append(struct reply_text *text,
							 const char *format, ...)
{
	va_list args;

	va_start(args, format);
	int n = vsnprintf(text->s + text->len, sizeof(text->s) - text->len, format, args);
	va_end(args);
	if (n > 0)
		text->len = text->len + (size_t)n < sizeof(text->s) ? text->len + (size_t)n
								    : sizeof(text->s) - 1;
}

/* Append "name (id)", or only the id if the name is unknown. */
static void append_node(const struct embedded_store *s, struct reply_text *text, struct id node)
{
	const char *name = embedded_node_name(s, node);

	if (name[0] != '\0')
		append(text, "%s (%s)", name, id_text(node).s);
	else
		append(text, "%s", id_text(node).s);
}

static void respond(struct quorum_recovery *recovery, uint8_t code, struct bytes body,
		    const char *reason, struct outbox *outbox)
{
	struct rpc_response response = {.code = code, .body = body, .error = bytes_str(reason)};

	outbox_respond(outbox, &recovery->client, recovery->purpose, recovery->request_id,
		       response);
	recovery->phase = RECOVERY_IDLE;
}

static void reject(struct embedded_store *s, const char *reason, struct outbox *outbox)
{
	respond(&s->recovery, EXIT_ERROR, (struct bytes){0}, reason, outbox);
}

static void respond_with_text(struct embedded_store *s, uint64_t digest,
			      const struct reply_text *text, struct outbox *outbox)
{
	struct recovery_response response = {.digest = digest, .text = bytes_str(text->s)};

	respond(&s->recovery, EXIT_OK, OUTBOX_ENCODE(outbox, recovery_response_encode, &response),
		"", outbox);
}

/* ---- probe results ---- */

static const struct probe_result *find_response(const struct embedded_store *s, struct id node)
{
	for (uint32_t i = 0; i < s->recovery.response_count; i++)
		if (id_equal(s->recovery.responses[i].node, node))
			return &s->recovery.responses[i];
	return NULL;
}

static bool has_responded(const struct embedded_store *s, const struct raft_member *member)
{
	const struct probe_result *response = find_response(s, member->node);

	return id_equal(member->voter, s->wal.voter) ||
	       (response != NULL && id_equal(response->voter, member->voter));
}

/* Whether the voters that responded, or with `responded` false those that did not, are a quorum. */
static bool forms_quorum(const struct embedded_store *s, bool responded)
{
	const struct voters *set = survey_voters(s);
	bool agrees[STORE_REPLICAS_MAX];

	for (uint32_t i = 0; i < set->count; i++)
		agrees[i] = has_responded(s, &set->members[i]) == responded;
	return voters_have_quorum(set, agrees);
}

static bool is_voter(const struct embedded_store *s, const struct raft_member *member)
{
	return voters_has_vote(survey_voters(s), member->voter);
}

static bool is_named(const struct embedded_store *s, const struct raft_member *member)
{
	for (uint32_t i = 0; i < s->recovery.request.name_count; i++)
		if (embedded_member_has_name(s, member, s->recovery.request.names[i]))
			return true;
	return false;
}

/* Where the log ends that will win the next generation's first election. */
static struct log_position best_surviving_position(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	struct log_position best = survey_own_position(s);

	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];
		const struct probe_result *response = find_response(s, member->node);

		if (response == NULL || !is_voter(s, member) || !has_responded(s, member))
			continue;
		const struct log_position end = {response->last_term, response->last_index};

		if (log_position_is_after(end, best))
			best = end;
	}
	return best;
}

/* A reachable node with entries that no survivor has, or NULL. */
static const struct survey_answer *find_ahead(const struct embedded_store *s)
{
	return survey_find_ahead(s, best_surviving_position(s));
}

static uint64_t mix(uint64_t hash, uint64_t value)
{
	hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);
	return hash ^ (hash >> 29);
}

/* A hash of the findings that the preview is based on. Never 0. It leaves out the logs of nodes
 * without a vote, or any worker could prevent a forced request by changing its answer. */
static uint64_t preview_digest(const struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	uint64_t hash = mix(id_hash(s->wal.generation.id), s->recovery.is_retire);

	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];
		const struct probe_result *response = find_response(s, member->node);

		if (!is_voter(s, member))
			continue;
		hash = mix(hash, id_hash(member->voter));
		hash = mix(hash, has_responded(s, member));
		/* Logs keep growing before a retirement, so only a loss includes their
		 * positions. */
		if (s->recovery.is_retire || response == NULL)
			continue;
		hash = mix(mix(hash, response->last_index), response->last_term);
	}
	if (!s->recovery.is_retire)
		hash = mix(mix(hash, log_last_index(&s->raft.log)), log_last_term(&s->raft.log));
	return hash == 0 ? 1 : hash;
}

/* ---- checks: each returns true, and explains why, if the request must be rejected ---- */

static bool reject_if_not_applicable(struct embedded_store *s, struct outbox *outbox)
{
	uint64_t lost_us = embedded_quorum_lost_us(s), lost_ms = (s->now_us - lost_us) / 1000;
	struct reply_text text = {.len = 0};

	if (!s->recovery.is_retire && bootstrap_is_stalled(s))
		return false;
	if (!embedded_is_scheduler(s))
		append(&text,
		       "this node is not a scheduler; run the command on a surviving scheduler");
	else if (!wal_exists(&s->wal) || s->raft.voters.count == 0 || !s->boot_synced)
		append(&text,
		       "this node has no store; run the command on a scheduler that has one");
	else if (s->recovery.is_retire)
		return false;
	else if (lost_us == 0)
		append(&text, "quorum is not lost: a majority of the voters is available");
	else if (lost_ms < s->cfg.confirm_after_ms)
		append(&text,
		       "quorum was lost only %" PRIu64
		       " s ago; the loss can be confirmed after %" PRIu32 " s",
		       lost_ms / 1000, s->cfg.confirm_after_ms / 1000);
	if (text.len == 0)
		return false;
	reject(s, text.s, outbox);
	return true;
}

/* True if this node or any responder sees `member` as alive or suspect. */
static bool is_seen_alive(const struct embedded_store *s, const struct raft_member *member,
			  struct reply_text *text)
{
	bool seen = embedded_sees_alive(s, member->node);

	if (seen) {
		append_node(s, text, member->node);
		append(text, " is not seen as failed by this node");
	}
	for (uint32_t i = 0; i < s->recovery.response_count && !seen; i++) {
		const struct probe_result *response = &s->recovery.responses[i];

		for (uint32_t j = 0; j < response->alive_count && !seen; j++)
			seen = id_equal(response->alive[j], member->node);
		if (!seen)
			continue;
		append_node(s, text, member->node);
		append(text, " is not seen as failed by ");
		append_node(s, text, response->node);
	}
	if (seen)
		append(text, "; power it off and wait until it is seen as failed");
	return seen;
}

static bool has_invalid_name(const struct embedded_store *s, struct reply_text *text)
{
	const struct voters *set = survey_voters(s);

	for (uint32_t n = 0; n < s->recovery.request.name_count; n++) {
		uint32_t matches = 0;

		for (uint32_t i = 0; i < set->count; i++)
			matches += is_voter(s, &set->members[i]) &&
				   embedded_member_has_name(s, &set->members[i],
							    s->recovery.request.names[n]);
		if (matches == 1)
			continue;
		append(text, "`%s` matches %s voter", s->recovery.request.names[n],
		       matches == 0 ? "no" : "more than one");
		return true;
	}
	return false;
}

/* The names must be exactly the unresponsive voters, and gossip must agree that they failed. */
static bool names_mismatch_lost_voters(const struct embedded_store *s, struct reply_text *text)
{
	const struct voters *set = survey_voters(s);
	bool mismatch = false;

	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];

		if (!is_voter(s, member) || has_responded(s, member) || is_named(s, member))
			continue;
		append(text, "%s",
		       mismatch ? ", " : "every unresponsive voter must be named; missing: ");
		append_node(s, text, member->node);
		mismatch = true;
	}
	for (uint32_t i = 0; i < set->count && !mismatch; i++) {
		const struct raft_member *member = &set->members[i];

		if (!is_voter(s, member) || !is_named(s, member))
			continue;
		if (has_responded(s, member)) {
			append_node(s, text, member->node);
			append(text, " is responding, so it is not lost");
			mismatch = true;
		} else {
			mismatch = is_seen_alive(s, member, text);
		}
	}
	return mismatch;
}

static bool would_drop_entries(const struct embedded_store *s, struct reply_text *text)
{
	const struct survey_answer *ahead = find_ahead(s);

	if (ahead == NULL || s->recovery.request.force)
		return false;
	const struct known_node *known = known_nodes_find_const(&s->known_nodes, ahead->node);

	append_node(s, text, ahead->node);
	append(text, " has jobs or other changes that this would drop; ");
	if (known != NULL && known_node_is_scheduler(known))
		append(text, "run the command there");
	else
		append(text, "to keep them, start a missing voter");
	append(text, ", or give them up with --force");
	return true;
}

static bool may_be_cut_off(const struct embedded_store *s, struct reply_text *text)
{
	const struct known_node *silent = survey_find_silent(s);

	if (silent == NULL || s->recovery.request.force)
		return false;
	append_node(s, text, silent->node);
	append(text, " runs but does not answer this node, so the cluster may be working without "
		     "it; see `witan status` there, and repair the network, or give up that "
		     "side's jobs with --force");
	return true;
}

static bool cannot_confirm_loss(const struct embedded_store *s, struct reply_text *text)
{
	/* A node without a log cannot vouch for a leader. */
	for (uint32_t i = 0; i < s->recovery.response_count; i++)
		if (s->recovery.responses[i].has_leader &&
		    s->recovery.responses[i].last_index > 0) {
			append_node(s, text, s->recovery.responses[i].node);
			append(text, " is in contact with a leader, so quorum is not lost");
			return true;
		}
	if (forms_quorum(s, true)) {
		append(text, "quorum is not lost: a majority of the voters is responding");
		return true;
	}
	return would_drop_entries(s, text) || has_invalid_name(s, text) ||
	       names_mismatch_lost_voters(s, text) || may_be_cut_off(s, text);
}

/* The rival generation or foreign store that the request names, or NULL. */
static const struct generation *find_retire_target(const struct embedded_store *s)
{
	const struct generation *targets[] = {&s->wal.rival, &s->generations.foreign};
	const char *name = s->recovery.request.names[0];

	for (int i = 0; i < 2; i++)
		if (targets[i]->number > 0 && strlen(name) >= 4 &&
		    (strncmp(id_text(targets[i]->id).s, name, strlen(name)) == 0 ||
		     strncmp(id_text(targets[i]->store).s, name, strlen(name)) == 0) &&
		    !generation_has_ancestor(&s->wal.generation, targets[i]->id))
			return targets[i];
	return NULL;
}

static bool cannot_retire(const struct embedded_store *s, struct reply_text *text)
{
	const char *name = s->recovery.request.names[0];

	if (s->recovery.request.name_count != 1)
		append(text, "give exactly one id: that of the generation or store to retire");
	else if (strlen(name) >= 4 &&
		 (strncmp(id_text(s->wal.generation.id).s, name, strlen(name)) == 0 ||
		  (strncmp(id_text(s->wal.store).s, name, strlen(name)) == 0 &&
		   find_retire_target(s) == NULL)))
		append(text, "cannot retire this node's own side; run the command on a scheduler "
			     "of the side to keep");
	else if (find_retire_target(s) == NULL)
		append(text, "this node knows no other generation or store `%s`; see `witan store`",
		       name);
	else if (!forms_quorum(s, true))
		append(text, "this side has no quorum; run `witan director confirm-loss` first");
	return text->len > 0;
}

/* The store may already exist on a missing node, so each must be confirmed as lost. */
static bool cannot_abort_bootstrap(const struct embedded_store *s, struct reply_text *text)
{
	for (uint32_t i = 0; i < s->recovery.response_count; i++)
		if (s->recovery.responses[i].last_index > 0) {
			append_node(s, text, s->recovery.responses[i].node);
			append(text, " has completed the bootstrap; this node will receive the "
				     "store automatically");
			return true;
		}
	for (uint32_t i = 0; i < s->wal.proposal_count; i++) {
		struct raft_member member = {.node = s->wal.proposal[i]};

		if (!bootstrap_is_missing(s, i))
			continue;
		if (!is_named(s, &member)) {
			append(text, "every node that the bootstrap is waiting for must be named; "
				     "missing: ");
			append_node(s, text, member.node);
			return true;
		}
		if (is_seen_alive(s, &member, text))
			return true;
	}
	return false;
}

static bool cannot_proceed(const struct embedded_store *s, struct reply_text *text)
{
	if (s->recovery.is_retire)
		return cannot_retire(s, text);
	if (bootstrap_is_stalled(s))
		return cannot_abort_bootstrap(s, text);
	return cannot_confirm_loss(s, text);
}

static void decide_bootstrap_abort(struct embedded_store *s, uint64_t digest, struct outbox *outbox)
{
	struct reply_text text = {.len = 0};

	append(&text, "bootstrap of store %s %s: ", id_text(s->wal.store).s,
	       s->recovery.request.execute ? "was aborted" : "would be aborted");
	append(&text, "nothing was committed here, and this node waits for a store again");
	if (s->recovery.request.execute)
		bootstrap_abort(s, outbox);
	else
		append(&text, "\nPower off the lost machines before you confirm: they may have "
			      "completed the bootstrap.");
	respond_with_text(s, digest, &text, outbox);
}

/* ---- preview ---- */

static void describe_voters(const struct embedded_store *s, struct reply_text *text)
{
	const struct voters *set = survey_voters(s);

	append(text, "surviving:");
	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];
		const struct probe_result *response = find_response(s, member->node);

		if (!is_voter(s, member) || response == NULL)
			continue;
		append(text, " ");
		append_node(s, text, member->node);
		append(text, ", which holds entries up to %" PRIu64 ";", response->last_index);
	}
	append(text, " this node\nlost:");
	for (uint32_t i = 0; i < set->count; i++)
		if (is_voter(s, &set->members[i]) && !has_responded(s, &set->members[i])) {
			append(text, " ");
			append_node(s, text, set->members[i].node);
		}
	append(text, "\n");
}

static void describe_loss(const struct embedded_store *s, struct reply_text *text)
{
	struct epoch epoch = generation_epoch(log_last_term(&s->raft.log));
	const struct survey_answer *ahead = find_ahead(s);

	append(text,
	       "this node holds entries up to %" PRIu64 " (epoch %" PRIu64 ".%" PRIu64
	       ") and lost quorum %" PRIu64 " s ago\n",
	       log_last_index(&s->raft.log), epoch.generation, epoch.term,
	       (s->now_us - s->quorum_lost_us) / 1000000);
	describe_voters(s, text);
	if (ahead != NULL) {
		append_node(s, text, ahead->node);
		append(text,
		       " holds entries up to %" PRIu64 ", but has no vote: those that no survivor "
		       "has will be dropped\n",
		       ahead->end.index);
	}
	if (forms_quorum(s, false))
		append(text,
		       "acknowledged entries after %" PRIu64
		       " may be missing: the lost voters could commit without the survivors\n",
		       best_surviving_position(s).index);
	else if (ahead == NULL)
		append(text, "no acknowledged entry is missing: the lost voters could not commit "
			     "without a survivor\n");
	append(text, "Power off the lost machines before you confirm. If they return, they set "
		     "their state aside and rejoin as new members. If they are only cut off from "
		     "this node, they may still be accepting and running jobs, and the cluster "
		     "drops those jobs when the network heals.");
}

static void describe_retirement(const struct embedded_store *s, struct reply_text *text)
{
	const struct generation *gen = find_retire_target(s);

	append(text, "keep: this side, generation %s, entries up to %" PRIu64 "\n",
	       generation_text(&s->wal.generation).s, log_last_index(&s->raft.log));
	append(text,
	       "retire: generation %s of store %s; changes committed only there will be lost\n",
	       generation_text(gen).s, id_text(gen->store).s);
	append(text, "The retired side's schedulers move their state to a store-aside-* directory "
		     "and join this side.");
}

/* ---- execution ---- */

static void add_survivor(struct generation *gen, struct raft_member member)
{
	member.votes = true;
	member.votes_in_old = member.outgoing = false;
	voters_add(&gen->voters, member);
}

static struct generation next_generation(struct embedded_store *s)
{
	const struct voters *set = survey_voters(s);
	const uint32_t own_slot = voters_find(&s->raft.voters, s->wal.voter);
	const struct log_position base = best_surviving_position(s);
	struct generation gen = generation_child(&s->wal.generation, id_random(&s->rng));

	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];

		if (id_equal(member->voter, s->wal.voter) ||
		    (is_voter(s, member) && has_responded(s, member)))
			add_survivor(&gen, *member);
	}
	/* A newer configuration may have dismissed this node. */
	if (own_slot != VOTERS_NONE && !generation_has_voter(&gen, s->wal.voter) &&
	    gen.voters.count < STORE_REPLICAS_MAX)
		add_survivor(&gen, s->raft.voters.members[own_slot]);
	gen.base_index = base.index;
	gen.base_term = base.term;
	gen.node = s->cfg.self;
	gen.uid = s->recovery.uid;
	gen.wall_us = s->wall_us;
	if (!s->recovery.is_retire)
		return gen;
	const struct generation *other = find_retire_target(s);
	generation_add_retired(&gen, other->id);
	if (!id_equal(other->store, gen.store) && !id_equal(other->store, other->id))
		/* Also retire the store id, to reach its workers and its first-generation
		 * members. */
		generation_add_retired(&gen, other->store);
	return gen;
}

static void begin_generation(struct embedded_store *s, struct outbox *outbox)
{
	struct generation gen = next_generation(s);

	if (!generation_has_voter(&gen, s->wal.voter)) {
		reject(s,
		       "this node is not a member of the store yet; run the command on a "
		       "scheduler that is",
		       outbox);
		return;
	}
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "%s confirmed: uid=%" PRIu32 " voters=%u position=%" PRIu64,
		   s->recovery.is_retire ? "retirement" : "loss", gen.uid,
		   voters_voting_count(&gen.voters), gen.base_index);
	s->recovery.phase = RECOVERY_ELECTING;
	s->recovery.deadline_us = s->now_us + ELECTION_WAIT_US;
	generation_sync_adopt(s, &gen, outbox);
}

/* Called when probing ends: reject the request, send the preview or execute it. */
static void decide(struct embedded_store *s, struct outbox *outbox)
{
	const uint64_t digest = preview_digest(s);
	struct reply_text text = {.len = 0};

	if (reject_if_not_applicable(s, outbox))
		return;
	if (cannot_proceed(s, &text)) {
		reject(s, text.s, outbox);
	} else if (s->recovery.request.execute && digest != s->recovery.request.digest) {
		reject(s, "the cluster has changed since the preview; run the command again",
		       outbox);
	} else if (!s->recovery.is_retire && bootstrap_is_stalled(s)) {
		decide_bootstrap_abort(s, digest, outbox);
	} else if (s->recovery.request.execute) {
		begin_generation(s, outbox);
	} else {
		if (s->recovery.is_retire)
			describe_retirement(s, &text);
		else
			describe_loss(s, &text);
		respond_with_text(s, digest, &text, outbox);
	}
}

static void respond_when_elected(struct embedded_store *s, struct outbox *outbox)
{
	const struct generation *gen = &s->wal.generation;
	bool has_leader = generation_of_term(log_last_term(&s->raft.log)) == gen->number &&
			  !id_is_none(s->raft.leader);
	struct reply_text text = {.len = 0};

	if (!has_leader && s->recovery.deadline_us > s->now_us)
		return;
	append(&text, "generation %" PRIu64 " %s: ", gen->number,
	       has_leader ? "began" : "was created, but has no leader yet");
	if (has_leader) {
		append_node(s, &text, s->raft.leader_node);
		append(&text, " is the leader");
	} else {
		append(&text, "all surviving voters must be reachable");
	}
	respond_with_text(s, 0, &text, outbox);
}

/* ---- events ---- */

void quorum_recovery_handle_probe_response(struct embedded_store *s, const struct peer *from,
					   const struct raft_message *msg)
{
	struct quorum_recovery *recovery = &s->recovery;

	if (recovery->phase != RECOVERY_PROBING ||
	    msg->probe_response.token != recovery->probe_token ||
	    find_response(s, from->id) != NULL ||
	    recovery->response_count == 2 * STORE_REPLICAS_MAX)
		return;
	/* A proposal can have more nodes than the table. Only those that have completed it matter. */
	if (embedded_has_proposal(s) && msg->probe_response.last_index == 0)
		return;
	struct probe_result *response = &recovery->responses[recovery->response_count++];
	*response = (struct probe_result){.node = from->id,
					  .voter = msg->from,
					  .last_index = msg->probe_response.last_index,
					  .last_term = msg->probe_response.last_term,
					  .has_leader = msg->probe_response.has_leader,
					  .alive_count = msg->probe_response.count};
	memcpy(response->alive, msg->probe_response.alive, sizeof(response->alive));
}

static void probe_all(struct embedded_store *s, struct outbox *outbox)
{
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *known = &s->known_nodes.nodes[i];
		struct raft_message msg = {.kind = RAFT_PROBE,
					   .probe.token = s->recovery.probe_token};
		struct peer to = {.id = known->node, .addr = known->addr};

		if (id_equal(known->node, s->cfg.self) || find_response(s, known->node) != NULL ||
		    (!known_node_is_scheduler(known) &&
		     voters_find_node(survey_voters(s), known->node) == VOTERS_NONE))
			continue;
		generation_sync_send(s, &to, &msg, outbox);
	}
}

void quorum_recovery_handle_request(struct embedded_store *s, const struct event *event,
				    struct outbox *outbox)
{
	struct quorum_recovery recovery = {.phase = RECOVERY_PROBING,
					   .client = event->frame.peer,
					   .purpose = event->frame.purpose,
					   .request_id = event->frame.request_id,
					   .uid = event->frame.uid};
	struct rpc_request request;

	if (rpc_request_decode(event->frame.body, &request) != OK ||
	    (request.method != RPC_CONFIRM_LOSS && request.method != RPC_RETIRE))
		return;
	recovery.is_retire = request.method == RPC_RETIRE;
	if (s->recovery.phase != RECOVERY_IDLE) {
		respond(&recovery, EXIT_ERROR, (struct bytes){0},
			"another confirm-loss or retire request is in progress; try again shortly",
			outbox);
		return;
	}
	if (recovery_request_decode(request.arguments, &recovery.request) != OK) {
		respond(&recovery, EXIT_USAGE, (struct bytes){0}, "malformed request", outbox);
		return;
	}
	recovery.probe_token = rng_next(&s->rng);
	recovery.probe_token = recovery.probe_token == 0 ? 1 : recovery.probe_token;
	recovery.next_probe_us = s->now_us;
	recovery.deadline_us = s->now_us + PROBE_DURATION_US;
	s->recovery = recovery;
	(void)reject_if_not_applicable(s, outbox);
}

void quorum_recovery_turn(struct embedded_store *s, struct outbox *outbox)
{
	struct quorum_recovery *recovery = &s->recovery;

	s->quorum_lost_us = embedded_quorum_lost_us(s);
	if (recovery->phase == RECOVERY_ELECTING) {
		respond_when_elected(s, outbox);
	} else if (recovery->phase == RECOVERY_PROBING && recovery->deadline_us <= s->now_us) {
		decide(s, outbox);
	} else if (recovery->phase == RECOVERY_PROBING && recovery->next_probe_us <= s->now_us) {
		recovery->next_probe_us = s->now_us + PROBE_INTERVAL_US;
		probe_all(s, outbox);
	}
}

uint64_t quorum_recovery_deadline_us(const struct embedded_store *s)
{
	const struct quorum_recovery *recovery = &s->recovery;
	uint64_t deadline_us =
		recovery->phase == RECOVERY_IDLE ? UINT64_MAX : recovery->deadline_us;

	return recovery->phase == RECOVERY_PROBING && recovery->next_probe_us < deadline_us
		       ? recovery->next_probe_us
		       : deadline_us;
}
