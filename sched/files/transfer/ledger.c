/* Fills the ledger, from the scan and from the other schedulers' answers. */
#include "sched/files/transfer/ledger.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/files/transfer/part_list.h"

/* More than a scheduler can store, because lost blobs stay pinned. */
#define ENTRIES_MAX (4 * BLOBS_MAX)
/* The pause before those who lack a blob are asked again. */
#define RETRY_PAUSE_US           (3 * SECOND_US)
#define RETRY_PAUSE_PER_ENTRY_US 2000u
/* Longer than the director's pause between searches for what keeps an absent node. */
#define WATCH_US (3600 * SECOND_US)
/* A scheduler that has just joined may still be receiving the state. */
#define CATCH_UP_US (10 * SECOND_US)

void ledger_open(struct transfer *t)
{
	t->ledger = must_calloc(1, sizeof(*t->ledger));
	id_map_init(&t->ledger->by_key, ENTRIES_MAX);
	t->ledger->scan_serial = 1;
	t->ledger->was_alone = true;
	t->ledger->joined_us = t->ledger->retry_us = UINT64_MAX;
}

void ledger_close(struct transfer *t)
{
	for (uint32_t i = 0; i < t->ledger->peer_count; i++)
		free(t->ledger->peers[i].answers);
	free(t->ledger->peers);
	free(t->ledger->entries);
	id_map_fini(&t->ledger->by_key);
	free(t->ledger);
}

struct ledger_entry *ledger_find(const struct ledger *ledger, const struct blob_id *id)
{
	const uint32_t slot = id_map_find(&ledger->by_key, blob_table_key(id));

	return slot == ID_MAP_NONE ? NULL : &ledger->entries[slot];
}

/* --- The scan --- */

static bool is_catching_up(const struct transfer *t)
{
	return t->ledger->joined_us != UINT64_MAX && t->now_us < t->ledger->joined_us + CATCH_UP_US;
}

static struct file_user user_of(struct bytes key)
{
	struct bytes name;
	struct file_user user = {.kind = state_key_kind(key, &name)};

	if (user.kind == STATE_SERVICE || user.kind == STATE_CALENDAR)
		snprintf(user.name, sizeof(user.name), "%.*s", BYTES_ARG(name));
	else if (name.len >= sizeof(user.job.b))
		memcpy(user.job.b, name.data, sizeof(user.job.b));
	return user;
}

static void resize_answers(const struct ledger *ledger, struct ledger_peer *peer)
{
	peer->answers = grow_resize(peer->answers, ledger->capacity + 1, sizeof(*peer->answers));
}

/* Returns NULL if the ledger is full. */
static struct ledger_entry *add_entry(struct transfer *t, const struct blob_id *id)
{
	struct ledger *ledger = t->ledger;
	const uint32_t old_capacity = ledger->capacity;
	const bool is_trusted = !ledger->was_alone && !is_catching_up(t);

	if (id_map_add(&ledger->by_key, blob_table_key(id), ledger->count) != OK)
		return NULL;
	GROW(ledger->entries, ledger->capacity, ledger->count + 1, 16);
	for (uint32_t i = 0; i < ledger->peer_count; i++) {
		if (ledger->capacity != old_capacity)
			resize_answers(ledger, &ledger->peers[i]);
		ledger->peers[i].answers[ledger->count] = (struct ledger_answer){0};
	}
	ledger->entries[ledger->count] = (struct ledger_entry){
		.id = *id, .trusted_until_us = is_trusted ? t->now_us + CONFIRMED_US : 0};
	return &ledger->entries[ledger->count++];
}

static void doubt_answer(struct ledger_peer *peer, uint32_t slot)
{
	peer->answers[slot].is_asked = peer->answers[slot].is_fresh = false;
	peer->cursor = (uint32_t)min_u64(peer->cursor, slot);
}

/* The new questions tell the others of the loss, and make them check their own copies. */
static void mark_absent(struct ledger *ledger, struct ledger_entry *entry)
{
	if (!entry->is_here)
		return;
	entry->is_here = false;
	entry->trusted_until_us = 0;
	for (uint32_t i = 0; i < ledger->peer_count; i++)
		doubt_answer(&ledger->peers[i], (uint32_t)(entry - ledger->entries));
}

void ledger_enter(struct transfer *t, struct bytes key, const struct blob_id *id,
		  enum blob_need need)
{
	struct ledger *ledger = t->ledger;
	/* Spare copies, output and the input of a failed job are handed over too, where there is room. */
	const bool is_offered =
		need != NEED_NONE && self_is_leaving(t) && blob_table_find(&t->table, id);

	if (id->size == 0 || (need != NEED_ACTIVE && !is_offered))
		return;
	struct ledger_entry *entry = ledger_find(ledger, id);

	if (!entry)
		entry = add_entry(t, id);
	if (!entry) {
		ledger->is_scan_cut = true;
		return;
	}
	const bool is_first_visit = entry->scan_serial != ledger->scan_serial;

	if (is_first_visit || need > entry->need) {
		entry->user = user_of(key);
		entry->need = need;
	}
	entry->scan_serial = ledger->scan_serial;
	if (entry->found_serial == ledger->scan_serial)
		return;
	if (blob_is_usable(parts_find_whole(t, id))) {
		entry->found_serial = ledger->scan_serial;
		entry->is_here = true;
	} else if (!blob_table_find(&t->table, id) || part_list_find(t, id) ||
		   id->parts_size == 0) {
		/* Otherwise it is a root whose list has yet to be read again. */
		mark_absent(ledger, entry);
	}
}

static void remove_entry(struct ledger *ledger, uint32_t slot)
{
	const uint32_t last = --ledger->count;

	(void)id_map_remove(&ledger->by_key, blob_table_key(&ledger->entries[slot].id));
	if (slot == last)
		return;
	const struct id moved = blob_table_key(&ledger->entries[last].id);

	ledger->entries[slot] = ledger->entries[last];
	(void)id_map_remove(&ledger->by_key, moved);
	must_ok(id_map_add(&ledger->by_key, moved, slot));
	for (uint32_t i = 0; i < ledger->peer_count; i++)
		ledger->peers[i].answers[slot] = ledger->peers[i].answers[last];
}

void ledger_finish_scan(struct transfer *t)
{
	struct ledger *ledger = t->ledger;

	for (uint32_t slot = ledger->count; slot-- > 0;)
		if (ledger->entries[slot].scan_serial != ledger->scan_serial)
			remove_entry(ledger, slot);
	for (uint32_t i = 0; i < ledger->peer_count; i++)
		ledger->peers[i].cursor = 0;
	ledger->scan_serial++;
	ledger->unstored_count = ledger->next_unstored_count;
	ledger->next_unstored_count = 0;
	ledger->is_cut = ledger->is_scan_cut;
	ledger->is_scan_cut = false;
	if (ledger->joined_us != UINT64_MAX && !scan_is_awaited(t))
		ledger->was_alone = false;
}

bool ledger_awaits_state(const struct transfer *t)
{
	return t->ledger->count == 0 && is_catching_up(t);
}

/* --- Changes among the schedulers --- */

static void ask_again(struct ledger *ledger, struct ledger_peer *peer)
{
	for (uint32_t slot = 0; slot < ledger->count; slot++)
		doubt_answer(peer, slot);
	memset(peer->requests, 0, sizeof(peer->requests));
	peer->cursor = 0;
}

void ledger_handle_change(struct transfer *t)
{
	struct ledger *ledger = t->ledger;

	if (!t->config.map)
		return;
	if (!schedulers_any_live(t)) {
		ledger->was_alone = true;
		ledger->joined_us = UINT64_MAX;
	} else if (ledger->joined_us == UINT64_MAX && t->leader_since_us != UINT64_MAX) {
		ledger->joined_us = t->now_us;
	}
	scan_await(t);
}

static void handle_scheduler(struct transfer *t, uint32_t index)
{
	struct ledger *ledger = t->ledger;

	if (index == ledger->peer_count) {
		GROW(ledger->peers, ledger->peer_capacity, ledger->peer_count + 1, 4);
		ledger->peers[ledger->peer_count] = (struct ledger_peer){0};
		resize_answers(ledger, &ledger->peers[ledger->peer_count++]);
	}
	struct ledger_peer *peer = &ledger->peers[index];

	if (peer->is_live != t->schedulers[index].live) {
		peer->is_live = t->schedulers[index].live;
		memset(peer->answers, 0, ledger->count * sizeof(*peer->answers));
		/* It may have had the second copy of a file that is new. */
		for (uint32_t slot = 0; slot < ledger->count && !peer->is_live; slot++)
			ledger->entries[slot].trusted_until_us = 0;
		ledger_handle_change(t);
	}
	ask_again(ledger, peer); /* it may have restarted */
}

void ledger_handle_member(struct transfer *t, const struct notification *notification)
{
	if (!t->config.map || notification->member.view != VIEW_ALL)
		return;
	for (uint32_t i = 0; i < t->scheduler_count; i++)
		if (i == t->ledger->peer_count ||
		    id_equal(t->schedulers[i].peer.id, notification->member.info->id))
			handle_scheduler(t, i);
}

/* A confirmation from before could let a job be admitted whose holders have all withdrawn. */
void ledger_recount(struct transfer *t)
{
	for (uint32_t i = 0; i < t->ledger->peer_count; i++)
		ask_again(t->ledger, &t->ledger->peers[i]);
	t->ledger->recounted_us = t->now_us;
	replicas_forget_all(t);
	scan_await(t);
}

void ledger_watch_holders(struct transfer *t)
{
	struct ledger *ledger = t->ledger;
	const bool is_watching = t->now_us < ledger->asks_holders_until_us;

	ledger->asks_holders_until_us = t->now_us + WATCH_US;
	if (is_watching)
		return;
	for (uint32_t i = 0; i < ledger->peer_count; i++)
		ask_again(ledger, &ledger->peers[i]);
	ledger->retry_us = t->now_us;
}

/* --- Questions and answers --- */

static bool asks_holders(const struct transfer *t)
{
	return t->now_us < t->ledger->asks_holders_until_us;
}

/* A copy may have arrived since the scan. Two holders that both denied theirs would keep asking in return. */
static bool is_lacking(const struct transfer *t, const struct blob_id *id)
{
	return !ledger_find(t->ledger, id)->is_here && !blob_is_usable(parts_find_whole(t, id));
}

static void send_request(struct transfer *t, struct ledger_request *request)
{
	const struct blob_request args = {.id = request->id,
					  .is_lacking = is_lacking(t, &request->id)};

	request->request_id = ++t->last_serial;
	request->round.deadline_us = t->now_us + PEER_TIMEOUT_US;
	peer_round_send(&request->round, RPC_BLOB_COPY, request->request_id, &args, t->outbox);
}

void ledger_doubt_holder(struct transfer *t, struct id scheduler, const struct blob_id *id)
{
	struct ledger *ledger = t->ledger;
	const struct ledger_entry *entry = ledger_find(ledger, id);

	if (!entry)
		return;
	const uint32_t slot = (uint32_t)(entry - ledger->entries);

	for (uint32_t i = 0; i < ledger->peer_count; i++) {
		const enum holding holding = ledger->peers[i].answers[slot].holding;

		if (id_equal(t->schedulers[i].peer.id, scheduler) &&
		    (holding == HOLDING_HELD || holding == HOLDING_LEAVING))
			doubt_answer(&ledger->peers[i], slot);
	}
}

static enum holding holding_of(const struct rpc_response *response)
{
	struct blob_status status;

	if (blob_status_decode(response->body, &status) != OK)
		return HOLDING_UNKNOWN;
	if (status.state == BLOB_READY)
		return status.is_leaving ? HOLDING_LEAVING : HOLDING_HELD;
	if (status.state == BLOB_PENDING)
		return HOLDING_COPYING;
	if (status.state == BLOB_MISSING)
		return HOLDING_MISSING;
	if (status.state == BLOB_QUOTA_FULL || status.state == BLOB_TOO_LARGE)
		return HOLDING_NO_ROOM;
	return status.state == BLOB_DISK_FAILED ? HOLDING_DISK_FAILED : HOLDING_UNKNOWN;
}

static void take_answer(struct transfer *t, struct ledger_peer *peer,
			struct ledger_request *request, enum holding holding)
{
	struct ledger *ledger = t->ledger;
	const struct ledger_entry *entry = ledger_find(ledger, &request->id);

	request->request_id = 0;
	if (!entry)
		return;
	peer->answers[entry - ledger->entries] = (struct ledger_answer){
		.holding = (uint8_t)holding, .is_asked = true, .is_fresh = true};
	if (holding == HOLDING_COPYING)
		send_request(t, request);
	else if ((holding != HOLDING_HELD || asks_holders(t)) && ledger->retry_us == UINT64_MAX)
		ledger->retry_us = t->now_us + RETRY_PAUSE_US +
				   (uint64_t)ledger->count * RETRY_PAUSE_PER_ENTRY_US;
}

void ledger_step(struct transfer *t, const struct event *event)
{
	struct rpc_response response;

	for (uint32_t i = 0; i < t->ledger->peer_count; i++) {
		struct ledger_peer *peer = &t->ledger->peers[i];

		for (uint32_t k = 0; k < LEDGER_WINDOW; k++) {
			struct ledger_request *request = &peer->requests[k];

			if (request->request_id == 0)
				continue;
			peer_round_check_loss(&request->round, event);
			if (result_call_matches(event, &request->round.peer, request->request_id,
						&response))
				take_answer(t, peer, request, holding_of(&response));
		}
	}
}

static void repeat_questions(const struct transfer *t, struct ledger_peer *peer)
{
	for (uint32_t slot = 0; slot < t->ledger->count; slot++) {
		struct ledger_answer *answer = &peer->answers[slot];

		if (answer->is_fresh && (answer->holding != HOLDING_HELD || asks_holders(t)) &&
		    answer->holding != HOLDING_COPYING)
			answer->is_asked = false;
	}
	peer->cursor = 0;
}

static void ask_next(struct transfer *t, uint32_t index, struct ledger_request *request)
{
	const struct ledger *ledger = t->ledger;
	struct ledger_peer *peer = &ledger->peers[index];

	while (peer->cursor < ledger->count && peer->answers[peer->cursor].is_asked)
		peer->cursor++;
	if (peer->cursor == ledger->count)
		return;
	peer->answers[peer->cursor].is_asked = true;
	*request = (struct ledger_request){.id = ledger->entries[peer->cursor].id,
					   .round.peer = t->schedulers[index].peer};
	send_request(t, request);
}

void ledger_turn(struct transfer *t)
{
	struct ledger *ledger = t->ledger;
	const bool is_retry_due = t->now_us >= ledger->retry_us;

	if (is_retry_due)
		ledger->retry_us = UINT64_MAX;
	for (uint32_t i = 0; i < ledger->peer_count; i++) {
		struct ledger_peer *peer = &ledger->peers[i];

		if (is_retry_due)
			repeat_questions(t, peer);
		for (uint32_t k = 0; k < LEDGER_WINDOW && t->schedulers[i].live; k++) {
			struct ledger_request *request = &peer->requests[k];

			if (request->request_id != 0 && t->now_us >= request->round.deadline_us)
				take_answer(t, peer, request, HOLDING_UNKNOWN);
			if (request->request_id == 0)
				ask_next(t, i, request);
		}
	}
}

uint64_t ledger_deadline_us(const struct transfer *t)
{
	uint64_t due_us = t->ledger->retry_us;

	for (uint32_t i = 0; i < t->ledger->peer_count; i++) {
		const struct ledger_request *requests = t->ledger->peers[i].requests;

		for (uint32_t k = 0; k < LEDGER_WINDOW; k++)
			if (requests[k].request_id != 0)
				due_us = min_u64(due_us, requests[k].round.deadline_us);
	}
	return due_us;
}
