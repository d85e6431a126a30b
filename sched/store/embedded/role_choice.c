/* Automatic roles, as a node takes them. role_orders.c has the leader's side.
 *
 *      undecided --offer: scheduler; takes a replica----------------> scheduler
 *      undecided --offer: worker, or it declines; writes the marker--> worker
 *      worker    --order: scheduler; restarts------------------------> undecided, or with a replica, scheduler
 *      scheduler --order: worker; hands over its files, writes the marker--> worker
 *
 * A new node starts undecided, as a scheduler, so that it can found the store. So that the others see
 * one join, it stays out of the scheduler view until it has a replica, and does not leave the view
 * `all` when it restarts in another role.
 *
 * A spare is an installed worker with an automatic role. `witan join` gives it the marker.
 *
 * A node with WORKER_MARKER_FILE starts as a worker. A promotion removes that file last, so one that
 * fails or crashes leaves a worker. No change of role touches the replica: Raft's safety does not
 * depend on whether a voter is a scheduler or a witness. */
#include "sched/store/embedded/role_choice.h"

#include "sched/store/embedded/internal.h"

#define ORDER_VALID_US   (4u * HELLO_INTERVAL_US)
#define VOTERS_SETTLE_US (30 * SECOND_US)
#define RETRY_US         10000000u

void role_choice_init(struct embedded_store *s, const struct disk_reader *disk)
{
	AUTO_BUFFER contents = BUFFER_INIT(4096);

	if (!s->cfg.automatic_role || !embedded_is_scheduler(s))
		return;
	s->role_choice.replacement.is_due =
		disk->read(disk->self, WORKER_MARKER_FILE, &contents) != ERR_NOT_FOUND;
	s->role_choice.was_promoted = s->role_choice.replacement.is_due;
	s->role_choice.reports_two_voters =
		embedded_is_role_undecided(s) && !s->cfg.declines_roles && !s->cfg.is_spare;
	s->role_choice.reports_unwanted_vote = s->cfg.declines_roles;
}

bool embedded_has_automatic_role(const struct embedded_store *s)
{
	const struct trust *trust = s->raft.cfg.trust;

	if (!trust_has_ca(trust))
		return s->cfg.automatic_role;
	/* A conversion certifies the roles as they are, so none changes meanwhile. */
	return s->cfg.is_spare && trust_is_secure(trust) &&
	       (trust->certificate.roles & ROLE_SCHEDULER) != 0;
}

static bool is_becoming_worker(const struct embedded_store *s)
{
	return s->role_choice.write_token != 0 || s->role_choice.is_worker;
}

static void write_worker_marker(struct embedded_store *s, struct id store, struct outbox *outbox)
{
	const struct id_text text = id_text(store);

	s->role_choice.write_token = embedded_new_disk_token(s);
	outbox_put(outbox, WORKER_MARKER_FILE, bytes_str(text.s), s->role_choice.write_token);
}

bool role_choice_handle_invitation(struct embedded_store *s, const struct raft_message *msg,
				   struct outbox *outbox)
{
	const bool has_accepted = embedded_has_proposal(s) && id_equal(msg->store, s->wal.store);
	/* One that has accepted the proposal may be a first voter, which the quorum needs. */
	const bool declines = s->cfg.declines_roles && embedded_is_empty(s);
	const enum raft_role_offer offer = declines ? OFFER_WORKER : msg->hello.offer;

	if (!s->cfg.automatic_role || !embedded_is_scheduler(s) || offer == OFFER_SCHEDULER)
		return false;
	if (!embedded_is_empty(s) && !has_accepted)
		return false;
	/* The marker replaces the acceptance, which bootstrap_turn drops in the next boot. */
	if (offer == OFFER_WORKER)
		write_worker_marker(s, msg->store, outbox);
	return true;
}

/* --- orders --- */

static bool obey_promotion(struct embedded_store *s, struct outbox *outbox)
{
	if (embedded_is_scheduler(s) || s->cfg.declines_roles)
		return false;
	s->role_choice.is_promoted = true;
	outbox_log(outbox, LOG_LEVEL_INFO,
		   "the cluster needs another scheduler; restarting as a scheduler");
	return true;
}

static bool obey_demotion(struct embedded_store *s)
{
	if (!embedded_is_scheduler(s) || embedded_is_role_undecided(s))
		return false;
	if (embedded_demotion_ordered_us(s) == 0)
		s->role_choice.demotion.since_us = s->now_us;
	s->role_choice.demotion.until_us = s->now_us + ORDER_VALID_US;
	return true;
}

bool role_choice_obey(struct embedded_store *s, enum raft_role_offer role, struct outbox *outbox)
{
	if (s->role_choice.is_promoted)
		return role == OFFER_SCHEDULER;
	if (is_becoming_worker(s))
		return role == OFFER_WORKER;
	if (!embedded_has_automatic_role(s) || s->role_choice.refuses_orders || s->disk_full)
		return false;
	if (role == OFFER_SCHEDULER)
		return obey_promotion(s, outbox);
	return role == OFFER_WORKER && obey_demotion(s);
}

void embedded_allow_role_changes(struct embedded_store *s, bool is_allowed)
{
	s->role_choice.refuses_orders = !is_allowed;
}

uint64_t embedded_demotion_ordered_us(const struct embedded_store *s)
{
	const bool stands = s->now_us < s->role_choice.demotion.until_us || is_becoming_worker(s);

	return stands ? s->role_choice.demotion.since_us : 0;
}

void embedded_accept_demotion(struct embedded_store *s)
{
	s->role_choice.demotion.is_accepted = true;
}

/* --- the markers --- */

/* After a full disk, the leader's next hello repeats the attempt. */
static void finish_worker_marker(struct embedded_store *s, enum err err, struct outbox *outbox)
{
	s->role_choice.write_token = 0;
	s->role_choice.is_worker = err == OK;
	if (err != OK)
		s->role_choice.demotion.until_us = 0;
	else if (s->cfg.declines_roles)
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "this agent declines to schedule; restarting as a worker");
	else
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "the cluster has enough schedulers; restarting as a worker");
}

/* Either marker keeps the node from founding a second store, so one always exists. */
static void replace_worker_marker(struct embedded_store *s, struct outbox *outbox)
{
	const struct id_text store = id_text(s->wal.store);

	s->role_choice.replacement.is_due = false;
	s->role_choice.replacement.token = embedded_new_disk_token(s);
	outbox_put(outbox, FOUNDED_MARKER_FILE, bytes_str(store.s),
		   s->role_choice.replacement.token);
}

static void finish_replacement(struct embedded_store *s, enum err err, struct outbox *outbox)
{
	s->role_choice.replacement.token = 0;
	s->role_choice.replacement.is_due = err != OK;
	s->role_choice.replacement.retry_us = s->now_us + RETRY_US;
	if (err == OK && !is_becoming_worker(s))
		outbox_remove(outbox, WORKER_MARKER_FILE, 0);
}

bool role_choice_handle_write(struct embedded_store *s, uint64_t token, enum err err,
			      struct outbox *outbox)
{
	if (token == s->role_choice.write_token)
		finish_worker_marker(s, err, outbox);
	else if (token == s->role_choice.replacement.token)
		finish_replacement(s, err, outbox);
	else
		return false;
	return true;
}

/* During a founding, the voters change for a while. */
static void report_voters(struct embedded_store *s, struct outbox *outbox)
{
	struct role_choice *choice = &s->role_choice;

	if (!raft_is_voter(&s->raft) || voters_is_joint(&s->raft.voters))
		return;
	if (choice->voter_since_us == 0)
		choice->voter_since_us = s->now_us;
	const bool has_settled = s->now_us >= choice->voter_since_us + VOTERS_SETTLE_US;

	if (choice->reports_unwanted_vote && has_settled) {
		choice->reports_unwanted_vote = false;
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "this machine still votes, because no other can take its place; start "
			   "one without --role worker");
	}
	if (!choice->reports_two_voters || (s->cfg.expected_machines >= 3 && !has_settled))
		return;
	choice->reports_two_voters = false;
	if (voters_voting_count(&s->raft.voters) == 2)
		outbox_log(
			outbox, LOG_LEVEL_WARN,
			"both machines are now needed: if either fails or loses its network, the "
			"other starts no jobs; add a third, or restart the one that is often away "
			"with --role worker");
}

void role_choice_turn(struct embedded_store *s, struct outbox *outbox)
{
	struct role_choice *choice = &s->role_choice;
	const bool is_demoted =
		choice->demotion.is_accepted && embedded_demotion_ordered_us(s) != 0;

	choice->demotion.is_accepted = false;
	if (!s->boot_synced || s->raft.synced_index == 0 || is_becoming_worker(s))
		return;
	if (is_demoted)
		write_worker_marker(s, s->wal.store, outbox);
	else if (choice->replacement.is_due && choice->replacement.retry_us <= s->now_us)
		replace_worker_marker(s, outbox);
	report_voters(s, outbox);
}

/* --- queries --- */

bool role_choice_is_changing(const struct embedded_store *s)
{
	return is_becoming_worker(s) && embedded_is_role_undecided(s);
}

bool embedded_is_role_undecided(const struct embedded_store *s)
{
	return s->cfg.automatic_role && embedded_is_scheduler(s) &&
	       (embedded_is_empty(s) || embedded_is_blank(s));
}

bool embedded_has_become_worker(const struct embedded_store *s)
{
	return s->role_choice.is_worker;
}

bool embedded_is_promoted(const struct embedded_store *s)
{
	return s->role_choice.is_promoted;
}
