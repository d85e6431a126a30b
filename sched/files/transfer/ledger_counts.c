/* Counts the holders in the ledger: for a leave, a demotion, a removal and the tolerance. */
#include <stdio.h>

#include "sched/files/transfer/ledger.h"

/* For so long after a recount, a scheduler that has failed to answer or to find a source may still
 * succeed: its gossip may be behind. */
#define PATIENCE_US (10 * SECOND_US)

/* The live schedulers that have a blob, and that stay. */
static uint32_t count_holders(const struct transfer *t, uint32_t slot)
{
	uint32_t count = t->ledger->entries[slot].is_here && !self_is_leaving(t);

	for (uint32_t i = 0; i < t->ledger->peer_count; i++)
		count += t->ledger->peers[i].answers[slot].holding == HOLDING_HELD;
	return count;
}

/* --- One scheduler goes --- */

enum dependence { DEPENDS_NOT, DEPENDS_PENDING, DEPENDS_SOLELY };

static bool may_still_succeed(const struct transfer *t, struct ledger_answer answer)
{
	const bool is_patient =
		t->ledger->recounted_us != 0 && t->now_us < t->ledger->recounted_us + PATIENCE_US;

	if (!answer.is_fresh || answer.holding == HOLDING_COPYING)
		return true;
	return is_patient &&
	       (answer.holding == HOLDING_UNKNOWN || answer.holding == HOLDING_MISSING);
}

static bool certainly_lacks(struct ledger_answer answer)
{
	return answer.is_fresh &&
	       (answer.holding == HOLDING_MISSING || answer.holding == HOLDING_NO_ROOM);
}

/* A node that is down may have anything. */
static enum dependence find_dependence(const struct transfer *t, uint32_t slot, struct id node)
{
	const struct ledger_entry *entry = &t->ledger->entries[slot];
	const bool is_self = id_equal(node, t->config.self);
	bool is_pending = scan_is_awaited(t);

	if (!is_self && entry->is_here && !self_is_leaving(t))
		return DEPENDS_NOT;
	if (is_self && !entry->is_here && !is_pending)
		return DEPENDS_NOT;
	for (uint32_t i = 0; i < t->ledger->peer_count; i++) {
		const struct ledger_answer answer = t->ledger->peers[i].answers[slot];

		if (!t->schedulers[i].live)
			continue;
		if (id_equal(t->schedulers[i].peer.id, node)
			    ? certainly_lacks(answer)
			    : answer.is_fresh && answer.holding == HOLDING_HELD)
			return DEPENDS_NOT;
		is_pending = is_pending || may_still_succeed(t, answer);
	}
	return is_pending ? DEPENDS_PENDING : DEPENDS_SOLELY;
}

static bool is_complete(const struct transfer *t)
{
	return !scan_is_awaited(t) && !t->ledger->is_cut;
}

static bool is_running(const struct transfer *t, struct id node)
{
	for (uint32_t i = 0; i < t->scheduler_count; i++)
		if (id_equal(t->schedulers[i].peer.id, node))
			return t->schedulers[i].live;
	return id_equal(node, t->config.self);
}

bool transfer_find_sole_files(struct transfer *t, const struct sole_file_search *search,
			      uint64_t now_us)
{
	t->now_us = now_us;
	if (search->is_new_leave)
		ledger_recount(t);
	if (!is_running(t, search->node))
		ledger_watch_holders(t);
	for (uint32_t slot = 0; slot < t->ledger->count; slot++) {
		const struct ledger_entry *entry = &t->ledger->entries[slot];
		const enum dependence dependence = find_dependence(t, slot, search->node);

		if (entry->need == NEED_ACTIVE && dependence != DEPENDS_NOT)
			search->visit(search->context, &entry->user, dependence == DEPENDS_PENDING);
	}
	return is_complete(t);
}

enum own_files transfer_check_own_files(struct transfer *t, uint64_t withdrawn_us, uint64_t now_us)
{
	enum own_files result = OWN_FILES_SAFE;

	t->now_us = now_us;
	if (t->ledger->recounted_us < withdrawn_us)
		ledger_recount(t);
	if (!is_complete(t))
		return OWN_FILES_PENDING;
	for (uint32_t slot = 0; slot < t->ledger->count; slot++) {
		const enum dependence dependence = find_dependence(t, slot, t->config.self);

		if (dependence == DEPENDS_PENDING)
			return OWN_FILES_PENDING;
		if (dependence == DEPENDS_SOLELY && t->ledger->entries[slot].need == NEED_ACTIVE)
			result = OWN_FILES_SOLE;
	}
	return result;
}

bool transfer_may_hold_pinned_files(const struct transfer *t)
{
	/* Any may be pinned by a record that has not arrived, or that a replica which has just started has
	 * not applied yet. */
	return t->table.count > 0;
}

/* --- Any scheduler fails --- */

/* Whether every live scheduler has said what it can do about the blob. */
static bool is_settled(const struct transfer *t, uint32_t slot)
{
	for (uint32_t i = 0; i < t->ledger->peer_count; i++) {
		const enum holding holding = t->ledger->peers[i].answers[slot].holding;

		if (t->schedulers[i].live &&
		    (holding == HOLDING_UNKNOWN || holding == HOLDING_COPYING))
			return false;
	}
	return true;
}

static bool is_unavailable(const struct transfer *t, uint32_t slot)
{
	if (t->ledger->entries[slot].is_here || !is_settled(t, slot))
		return false;
	for (uint32_t i = 0; i < t->ledger->peer_count; i++) {
		const enum holding holding = t->ledger->peers[i].answers[slot].holding;

		if (holding == HOLDING_HELD || holding == HOLDING_LEAVING)
			return false;
	}
	return true;
}

bool transfer_is_unavailable(const struct transfer *t, const struct blob_id *id)
{
	const struct ledger_entry *entry = ledger_find(t->ledger, id);

	return entry && is_unavailable(t, (uint32_t)(entry - t->ledger->entries));
}

/* The failures that the blob survives, or UINT32_MAX if it is lost already. */
static uint32_t tolerance_of(const struct transfer *t, uint32_t slot)
{
	const uint32_t holders = count_holders(t, slot);

	if (holders >= 2)
		return holders - 1;
	if (t->now_us < t->ledger->entries[slot].trusted_until_us && !is_settled(t, slot))
		return 1;
	return is_unavailable(t, slot) && !schedulers_any_awaited(t) ? UINT32_MAX : 0;
}

struct file_tolerance transfer_file_tolerance(const struct transfer *t)
{
	const bool may_miss_files = t->ledger->was_alone && t->table.count > 0;
	struct file_tolerance result = {.failures = UINT32_MAX,
					.unstored_count = t->ledger->unstored_count};

	if (may_miss_files || result.unstored_count > 0)
		result.failures = 0;
	for (uint32_t slot = 0; slot < t->ledger->count; slot++) {
		if (t->ledger->entries[slot].need != NEED_ACTIVE)
			continue;
		const uint32_t failures = tolerance_of(t, slot);

		result.failures = (uint32_t)min_u64(result.failures, failures);
		result.single_count += failures == 0;
	}
	return result;
}

/* --- Problems --- */

struct file_tally {
	uint32_t count;
	const struct file_user *example;
};

static void add_problem(struct problem_list *list, enum problem_kind kind, struct file_tally tally)
{
	const struct file_user *user = tally.example;
	char example[NAME_MAX_LEN + 32];

	if (!user)
		return;
	if (id_is_none(user->job))
		snprintf(example, sizeof(example), "%s %s",
			 user->kind == STATE_SERVICE ? "service" : "calendar entry", user->name);
	else
		snprintf(example, sizeof(example), "job %.8s", id_text(user->job).s);
	problem_add(list, kind, PROBLEM_SUBJECT_CLUSTER, "%s: %u, such as those of %s",
		    problem_describe(kind)->problem, tally.count, example);
}

void transfer_list_ledger_problems(const struct transfer *t, struct problem_list *list)
{
	struct file_tally single = {0}, unavailable = {0};

	for (uint32_t slot = 0; slot < t->ledger->count; slot++) {
		const struct ledger_entry *entry = &t->ledger->entries[slot];
		struct file_tally *tally = is_unavailable(t, slot) ? &unavailable : &single;

		if (entry->need != NEED_ACTIVE)
			continue;
		if (tally == &single && (!schedulers_any_live(t) || tolerance_of(t, slot) > 0))
			continue;
		tally->count++;
		tally->example = &entry->user;
	}
	add_problem(list, PROBLEM_FILES_SINGLE, single);
	add_problem(list, PROBLEM_FILES_UNAVAILABLE, unavailable);
}
