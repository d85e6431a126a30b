/* Generation exchange. What a node does with a record depends on how it relates to its own:
 *
 *      a child that lists us as a voter   adopt it: keep the log and leave the old terms
 *      any other descendant               quarantine the replica and rejoin
 *      an ancestor                        reply with our record
 *      a rival                            stop scheduling until an operator retires one side
 *
 * Before the first election of a new generation, each survivor reports where its log ends. That
 * cannot change any more, because it accepts nothing from the old generation. When all have
 * reported, only a candidate with the most up-to-date log can win, so no committed entry that a
 * survivor holds is lost. */
#include "sched/store/embedded/generation_sync.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/store/embedded/internal.h"

#define GENERATION_FILE    "node/generation"
#define REPORT_INTERVAL_US 250000u
#define PROBE_INTERVAL_US  100000u
#define PROBE_TIMEOUT_US   2000000u
#define SYNC_INTERVAL_US   100000u
#define WRITE_RETRY_US     1000000u

/* ---- sending ---- */

void generation_sync_send(struct embedded_store *s, const struct peer *to, struct raft_message *msg,
			  struct outbox *outbox)
{
	msg->store = embedded_generation(s)->store;
	embedded_send(s, to, msg, outbox);
}

static void send_generation(struct embedded_store *s, const struct peer *to, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_GENERATION};
	AUTO_BUFFER record = BUFFER_INIT(FRAME_MAX);

	must_ok(generation_encode(embedded_generation(s), &record));
	msg.record = buffer_bytes(&record);
	generation_sync_send(s, to, &msg, outbox);
}

static void send_probe(struct embedded_store *s, const struct peer *to, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_PROBE};

	/* The nonce announces this boot. A count that is not synced yet could be used again. */
	msg.probe.token = s->boot_synced ? s->raft.nonce : 0;
	generation_sync_send(s, to, &msg, outbox);
}

void embedded_sync_generation(struct embedded_store *s, const struct peer *peer,
			      const struct embedded_identity *theirs, struct outbox *outbox)
{
	const struct generation *own = embedded_generation(s);

	if (generation_matches(own, theirs->store, theirs->generation_tag) || s->fault != OK ||
	    quarantine_in_progress(s))
		return;
	if (theirs->generation_tag > 1 &&
	    !generation_supersedes(own, theirs->store, theirs->generation_tag))
		send_probe(s, peer, outbox);
	if (own->number > 1)
		send_generation(s, peer, outbox);
}

struct id embedded_generation_id(const struct embedded_store *s)
{
	return embedded_generation(s)->id;
}

bool embedded_is_diverged(const struct embedded_store *s, const struct embedded_identity *theirs)
{
	const struct generation *own = embedded_generation(s);

	return own->number > 1 && theirs->generation_tag > 1 &&
	       id_equal(own->store, theirs->store) &&
	       !generation_matches(own, theirs->store, theirs->generation_tag) &&
	       !generation_supersedes(own, theirs->store, theirs->generation_tag);
}

void embedded_observe_director(struct embedded_store *s, const struct peer *from, struct id store,
			       uint64_t generation, struct outbox *outbox)
{
	const struct generation *own = embedded_generation(s);

	if (s->fault != OK || quarantine_in_progress(s) || id_equal(from->id, s->cfg.self))
		return;
	if (generation > 1 && generation > own->number)
		send_probe(s, from, outbox);
	else if (generation < own->number && id_equal(store, own->store))
		send_generation(s, from, outbox);
}

void generation_sync_handle_mismatch(struct embedded_store *s, const struct peer *from,
				     const struct raft_message *msg, struct outbox *outbox)
{
	struct embedded_identity theirs = {.store = msg->store,
					   .generation_tag = msg->generation_tag};
	struct known_node *known = known_nodes_find(&s->known_nodes, from->id);
	uint64_t *next_sync_us =
		known == NULL ? &s->generations.next_sync_us : &known->next_generation_sync_us;

	if (*next_sync_us > s->now_us)
		return;
	*next_sync_us = s->now_us + SYNC_INTERVAL_US;
	embedded_sync_generation(s, from, &theirs, outbox);
}

/* ---- the latest known generation ---- */

static void persist_latest(struct embedded_store *s, struct outbox *outbox)
{
	const struct bytes record =
		OUTBOX_ENCODE(outbox, generation_encode, &s->generations.latest);

	s->generations.write_token = embedded_new_disk_token(s);
	outbox_put(outbox, GENERATION_FILE, record, s->generations.write_token);
}

void generation_sync_handle_write(struct embedded_store *s, enum err err, struct outbox *outbox)
{
	s->generations.write_token = 0;
	if (err == OK)
		return;
	outbox_log(outbox, LOG_LEVEL_ERROR, "cannot write node/generation: why=\"%s\"; retrying",
		   err_text(err));
	s->generations.write_retry_us = s->now_us + WRITE_RETRY_US;
}

static void set_latest(struct embedded_store *s, const struct generation *gen,
		       struct outbox *outbox)
{
	if (id_equal(s->generations.latest.id, gen->id))
		return;
	s->generations.latest = *gen;
	persist_latest(s, outbox);
	outbox_log(outbox, LOG_LEVEL_WARN, "learned of a new generation: %s",
		   generation_text(gen).s);
}

static void reset_reports(struct embedded_store *s)
{
	memset(s->generations.reported, 0, sizeof(s->generations.reported));
	s->generations.next_report_us = s->now_us;
}

void generation_sync_adopt(struct embedded_store *s, const struct generation *gen,
			   struct outbox *outbox)
{
	struct wal *w = &s->wal;

	must(id_equal(gen->ancestors[0], w->generation.id));
	must(generation_has_voter(gen, w->voter));
	w->generation = *gen;
	wal_append_generation(w);
	if (w->rival.number > 0 && generation_has_ancestor(gen, w->rival.id)) {
		w->rival = (struct generation){.number = 0};
		wal_append_rival(w);
	}
	raft_set_election_floor(&s->raft, generation_first_term(gen->number), 0);
	raft_begin_generation(&s->raft);
	reset_reports(s);
	set_latest(s, gen, outbox);
	outbox_log(outbox, LOG_LEVEL_WARN, "generation adopted: %s voters=%u",
		   generation_text(gen).s, voters_voting_count(&gen->voters));
}

/* ---- receiving ---- */

static void record_rival(struct embedded_store *s, const struct peer *from,
			 const struct generation *gen, struct outbox *outbox)
{
	struct wal *w = &s->wal;

	if (!id_equal(gen->store, w->store)) {
		s->generations.foreign = *gen; /* another store; join.c reports that */
		return;
	}
	if (w->rival.number > 0 && generation_compare(&w->rival, gen) != GENERATION_OLDER)
		return;
	w->rival = *gen;
	wal_append_rival(w);
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "split brain between two generations, scheduling is paused: ours=\"%s\" "
		   "theirs=\"%s\" at=%s; compare them with `witan store`, then retire one with "
		   "`witan store retire`",
		   generation_text(&w->generation).s, generation_text(gen).s, id_text(from->id).s);
	send_generation(s, from, outbox);
}

static void handle_descendant(struct embedded_store *s, const struct generation *gen,
			      struct outbox *outbox)
{
	set_latest(s, gen, outbox);
	if (!wal_exists(&s->wal))
		return;
	if (id_equal(gen->ancestors[0], s->wal.generation.id) &&
	    generation_has_voter(gen, s->wal.voter)) {
		generation_sync_adopt(s, gen, outbox);
		return;
	}
	if (embedded_is_blank(s)) {
		bootstrap_discard_wal(s, outbox);
		return;
	}
	quarantine_supersede(s, gen, outbox);
}

static void handle_generation(struct embedded_store *s, const struct peer *from,
			      const struct raft_message *msg, struct outbox *outbox)
{
	const struct generation *own = embedded_generation(s);
	struct generation gen;

	must_ok(generation_decode(msg->record, &gen));
	if (own->number == 0) {
		set_latest(s, &gen, outbox);
		return;
	}
	switch (generation_compare(own, &gen)) {
	case GENERATION_SAME:
		break;
	case GENERATION_NEWER:
		generation_sync_handle_mismatch(s, from, msg, outbox);
		break;
	case GENERATION_OLDER:
		handle_descendant(s, &gen, outbox);
		break;
	case GENERATION_DIVERGED:
		if (wal_exists(&s->wal))
			record_rival(s, from, &gen, outbox);
		else if (!s->generations.rival_logged)
			outbox_log(outbox, LOG_LEVEL_ERROR,
				   "split brain between two generations: known=\"%s\" "
				   "theirs=\"%s\" at=%s; this node stays with the known one",
				   generation_text(own).s, generation_text(&gen).s,
				   id_text(from->id).s);
		s->generations.rival_logged = true;
		break;
	}
}

static void send_probe_response(struct embedded_store *s, const struct peer *to,
				const struct raft_message *probe, struct outbox *outbox)
{
	struct raft_message msg = {.kind = RAFT_PROBE_RESPONSE};
	const struct raft *r = &s->raft;
	const struct voters *reported = survey_voters(s);
	AUTO_BUFFER voters = BUFFER_INIT(FRAME_MAX);

	if (r->voters.count > 0)
		must_ok(voters_encode(&r->voters, &voters));
	msg.probe_response.voters = buffer_bytes(&voters);
	msg.probe_response.token = probe->probe.token;
	msg.probe_response.last_index = log_last_index(&r->log);
	msg.probe_response.last_term = log_last_term(&r->log);
	msg.probe_response.scheduler = embedded_is_scheduler(s);
	msg.probe_response.has_leader = r->voters.count > 0 && embedded_quorum_lost_us(s) == 0;
	/* This ends a boot probe, so the leader must also have accepted that boot. */
	if (probe->probe.token == probe->nonce &&
	    !clone_is_boot_recorded(s, probe->from, probe->boot, probe->nonce))
		msg.probe_response.has_leader = false;
	for (uint32_t i = 0; i < reported->count; i++) {
		struct id node = reported->members[i].node;

		if (embedded_sees_alive(s, node))
			msg.probe_response.alive[msg.probe_response.count++] = node;
	}
	generation_sync_send(s, to, &msg, outbox);
}

static void handle_log_report(struct embedded_store *s, const struct peer *from,
			      const struct raft_message *msg)
{
	const struct voters *set = &s->wal.generation.voters;
	uint32_t slot = voters_find(set, msg->from);

	if (slot == VOTERS_NONE || !id_equal(set->members[slot].node, from->id))
		return;
	s->generations.reported[slot] = true;
	s->generations.report_term[slot] = msg->report.last_term;
	s->generations.report_index[slot] = msg->report.last_index;
}

static void handle_probe_response(struct embedded_store *s, const struct peer *from,
				  const struct raft_message *msg)
{
	struct generation_sync *state = &s->generations;
	uint32_t slot = voters_find(&s->raft.voters, msg->from);

	/* Another token answers a copy of this node, or an earlier boot. */
	if (!state->probing || msg->probe_response.token != s->raft.nonce || slot == VOTERS_NONE ||
	    !id_equal(s->raft.voters.members[slot].node, from->id))
		return;
	if (msg->probe_response.has_leader)
		state->probe_deadline_us = s->now_us;
	if (ids_contain(state->responders, state->responder_count, msg->from))
		return;
	if (state->responder_count < STORE_REPLICAS_MAX)
		state->responders[state->responder_count++] = msg->from;
}

bool generation_sync_step(struct embedded_store *s, const struct peer *from,
			  const struct raft_message *msg, struct outbox *outbox)
{
	if (msg->kind == RAFT_GENERATION) {
		handle_generation(s, from, msg, outbox);
		return false;
	}
	if (!generation_matches(embedded_generation(s), msg->store, msg->generation_tag)) {
		if (msg->kind == RAFT_PROBE && embedded_generation(s)->number > 1)
			send_generation(s, from, outbox);
		else
			generation_sync_handle_mismatch(s, from, msg, outbox);
		return false;
	}
	if (msg->kind == RAFT_PROBE && !clone_check_probe(s, from, msg, outbox))
		return false;
	if (!wal_exists(&s->wal) || !s->boot_synced)
		return false;
	if (msg->kind == RAFT_PROBE) {
		send_probe_response(s, from, msg, outbox);
	} else if (msg->kind == RAFT_PROBE_RESPONSE) {
		handle_probe_response(s, from, msg);
	} else if (msg->kind == RAFT_LOG_REPORT) {
		handle_log_report(s, from, msg);
	}
	return true;
}

/* ---- periodic work ---- */

/* True on a survivor whose log has no entry of the new generation yet. */
static bool awaits_first_leader(const struct embedded_store *s)
{
	return generation_of_term(log_last_term(&s->raft.log)) < s->wal.generation.number &&
	       generation_has_voter(&s->wal.generation, s->wal.voter);
}

static bool is_fully_synced(const struct embedded_store *s)
{
	return s->boot_synced && s->raft.state_synced_seq == s->raft.state_seq &&
	       s->raft.synced_index == log_last_index(&s->raft.log);
}

static void send_log_reports(struct embedded_store *s, struct outbox *outbox)
{
	const struct generation *gen = &s->wal.generation;

	s->generations.next_report_us = s->now_us + REPORT_INTERVAL_US;
	for (uint32_t i = 0; i < gen->voters.count; i++) {
		struct raft_message msg = {.kind = RAFT_LOG_REPORT};
		struct peer to = raft_peer(&s->raft, gen->voters.members[i].node);

		if (id_equal(gen->voters.members[i].voter, s->wal.voter))
			continue;
		if (!s->generations.reported[i])
			send_generation(s, &to, outbox);
		msg.report.last_index = log_last_index(&s->raft.log);
		msg.report.last_term = log_last_term(&s->raft.log);
		generation_sync_send(s, &to, &msg, outbox);
	}
}

/* Once all survivors have reported, require the most up-to-date of their logs. Until then, vote
 * only for a log that already has an entry of this generation. */
static void update_election_floor(struct embedded_store *s)
{
	const struct generation_sync *state = &s->generations;
	const struct voters *set = &s->wal.generation.voters;
	uint64_t term = log_last_term(&s->raft.log), index = log_last_index(&s->raft.log);
	bool all_reported = is_fully_synced(s);

	for (uint32_t i = 0; i < set->count; i++) {
		if (id_equal(set->members[i].voter, s->wal.voter))
			continue;
		all_reported = all_reported && state->reported[i];
		if (state->reported[i] &&
		    (state->report_term[i] > term ||
		     (state->report_term[i] == term && state->report_index[i] > index))) {
			term = state->report_term[i];
			index = state->report_index[i];
		}
	}
	if (all_reported)
		raft_set_election_floor(&s->raft, term, index);
	else
		raft_set_election_floor(&s->raft, generation_first_term(s->wal.generation.number),
					0);
}

static void prepare_first_election(struct embedded_store *s, struct outbox *outbox)
{
	if (!awaits_first_leader(s)) {
		raft_set_election_floor(&s->raft, 0, 0);
		return;
	}
	if (is_fully_synced(s) && s->generations.next_report_us <= s->now_us)
		send_log_reports(s, outbox);
	update_election_floor(s);
}

static bool all_voters_responded(const struct embedded_store *s)
{
	for (uint32_t i = 0; i < s->raft.voters.count; i++) {
		struct id voter = s->raft.voters.members[i].voter;

		if (!id_equal(voter, s->wal.voter) && voters_has_vote(&s->raft.voters, voter) &&
		    !ids_contain(s->generations.responders, s->generations.responder_count, voter))
			return false;
	}
	return true;
}

static void probe_all(struct embedded_store *s, struct outbox *outbox)
{
	for (uint32_t i = 0; i < s->known_nodes.count; i++) {
		const struct known_node *known = &s->known_nodes.nodes[i];
		struct peer to = {.id = known->node, .addr = known->addr};

		if (!id_equal(known->node, s->cfg.self) &&
		    ((known_node_is_scheduler(known) && known_node_is_alive(known)) ||
		     voters_find_node(&s->raft.voters, known->node) != VOTERS_NONE))
			send_probe(s, &to, outbox);
	}
}

/* A restarting voter may have been declared lost, or copied. Before it votes, it therefore asks for
 * a newer generation and shows its boot to every voter. It stops early once a leader has recorded
 * this boot, which settles both questions. */
static void run_boot_probe(struct embedded_store *s, struct outbox *outbox)
{
	struct generation_sync *state = &s->generations;

	if (!state->probing || !s->boot_synced)
		return;
	if (state->probe_deadline_us == 0)
		state->probe_deadline_us = s->now_us + PROBE_TIMEOUT_US;
	if (state->probe_deadline_us <= s->now_us || all_voters_responded(s) ||
	    clone_is_boot_recorded(s, s->wal.voter, s->wal.state.boot, s->raft.nonce)) {
		state->probing = false;
		raft_pause_voting(&s->raft, false);
		return;
	}
	if (state->next_probe_us <= s->now_us) {
		state->next_probe_us = s->now_us + PROBE_INTERVAL_US;
		probe_all(s, outbox);
	}
}

void generation_sync_turn(struct embedded_store *s, struct outbox *outbox)
{
	struct generation_sync *state = &s->generations;

	if (state->write_retry_us != 0 && state->write_retry_us <= s->now_us) {
		state->write_retry_us = 0;
		persist_latest(s, outbox);
	}
	if (!wal_exists(&s->wal))
		return;
	/* The node may have crashed between persisting a newer generation and acting on it. */
	if (!state->checked_at_boot &&
	    generation_compare(&s->wal.generation, &state->latest) == GENERATION_OLDER) {
		struct generation latest = state->latest;

		handle_descendant(s, &latest, outbox);
	}
	state->checked_at_boot = true;
	if (!wal_exists(&s->wal))
		return;
	run_boot_probe(s, outbox);
	prepare_first_election(s, outbox);
}

uint64_t generation_sync_deadline_us(const struct embedded_store *s)
{
	const struct generation_sync *state = &s->generations;
	uint64_t deadline_us = state->write_retry_us == 0 ? UINT64_MAX : state->write_retry_us;

	if (!wal_exists(&s->wal) || !s->boot_synced)
		return deadline_us;
	if (state->probing && state->next_probe_us < deadline_us)
		deadline_us = state->next_probe_us;
	if (state->probing && state->probe_deadline_us < deadline_us)
		deadline_us = state->probe_deadline_us;
	if (awaits_first_leader(s) && is_fully_synced(s) && state->next_report_us < deadline_us)
		deadline_us = state->next_report_us;
	return deadline_us;
}

void generation_sync_init(struct embedded_store *s, const struct disk_reader *disk)
{
	AUTO_BUFFER record = BUFFER_INIT(FRAME_MAX);
	struct generation gen;

	if (disk->read(disk->self, GENERATION_FILE, &record) == OK &&
	    generation_decode(buffer_bytes(&record), &gen) == OK)
		s->generations.latest = gen;
	if (!wal_exists(&s->wal))
		return;
	s->generations.probing =
		raft_is_voter(&s->raft) && !voters_is_sole_voter(&s->raft.voters, s->wal.voter);
	raft_pause_voting(&s->raft, s->generations.probing);
	update_election_floor(s);
}

struct embedded_identity embedded_identity(const struct embedded_store *s)
{
	const struct generation *own = embedded_generation(s);
	struct embedded_identity identity = {.generation_tag = generation_tag(own)};

	if (own->number > 1)
		identity.store = own->store;
	if (wal_exists(&s->wal) && s->raft.voters.count > 0) {
		identity.store = s->wal.store;
		identity.epoch = generation_epoch(s->wal.state.term);
	}
	return identity;
}
