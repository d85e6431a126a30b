/* A worker's side of RPC_PART_SOURCE: reports its parts of a root whenever they change, and starts the fetches
 * that the director names. Whenever that does not work, parts.c fetches from the schedulers. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/machine/respond.h"
#include "sched/files/transfer/part_list.h"

struct shared_fetch {
	struct blob_id root;
	struct id job;
	uint8_t *states; /* as last reported */
	uint32_t part_count;
	uint64_t wanted_us;
	uint64_t seen_changes; /* of the fetches */
	bool had_room;

	struct peer director;
	struct id reported_job;
	uint64_t request_id; /* 0 once it is answered */
	uint64_t answer_due_us;
	uint64_t paused_until_us; /* the director has not helped */
	bool is_alone;
};

static struct shared_fetch *find(const struct transfer *t, const struct blob_id *root)
{
	for (uint32_t i = 0; i < t->shared_count; i++)
		if (blob_id_equal(&t->shared[i].root, root))
			return &t->shared[i];
	return NULL;
}

void shared_fetches_begin(struct transfer *t, const struct part_list *list, struct id job)
{
	if (!t->config.shares_parts || t->config.map || find(t, &list->root) ||
	    t->shared_count == TASKS_MAX)
		return;
	if (t->shared_count == 0)
		t->worker_failures = 0;
	GROW(t->shared, t->shared_capacity, t->shared_count + 1, 1);
	t->shared[t->shared_count++] =
		(struct shared_fetch){.root = list->root,
				      .job = job,
				      .states = must_calloc(list->parts.count, 1),
				      .part_count = list->parts.count,
				      .wanted_us = t->now_us,
				      .seen_changes = UINT64_MAX};
}

static bool can_ask(const struct transfer *t, const struct shared_fetch *s)
{
	return t->now_us >= s->paused_until_us && schedulers_find_director(t);
}

static bool is_directed(const struct transfer *t, const struct shared_fetch *s)
{
	return can_ask(t, s) && !s->is_alone && t->worker_failures < READER_FAILURES_MAX;
}

bool shared_fetches_want(struct transfer *t, const struct blob_id *root, struct id job)
{
	struct shared_fetch *s = find(t, root);

	if (!s)
		return false;
	/* The director refuses the report of a job that has ended, but may help with this one.
	 * Of several jobs that wait for a root, parts.c passes only the first. */
	if (t->now_us < s->paused_until_us && !id_equal(s->reported_job, job)) {
		s->paused_until_us = 0;
		s->is_alone = s->had_room = false;
	}
	s->job = job;
	s->wanted_us = t->now_us;
	return is_directed(t, s);
}

/* --- Answers --- */

static void pause_asking(struct transfer *t, struct shared_fetch *s)
{
	s->request_id = 0;
	s->paused_until_us = t->now_us + POLL_US;
	s->is_alone = true; /* until the director says otherwise */
	t->turn_again = true;
}

static void take_answer(struct transfer *t, struct shared_fetch *s,
			const struct part_source *source)
{
	const struct part_list *list = part_list_find(t, &s->root);

	s->request_id = 0;
	s->is_alone = source->advice == PART_ALONE;
	t->turn_again = true;
	if (source->advice < PART_FROM_SCHEDULER || !list || source->part >= s->part_count)
		return;
	const struct blob_id id = part_list_member(list, source->part);

	if (blob_fetches_part_state(t, &id) == PART_WANTED)
		blob_fetches_start_from(t, &id, s->job, source);
	s->states[source->part] = PART_UNAVAILABLE; /* the director has to learn the outcome */
	s->seen_changes = UINT64_MAX;
}

void shared_fetches_step(struct transfer *t, const struct event *event)
{
	for (uint32_t i = 0; i < t->shared_count; i++) {
		struct shared_fetch *s = &t->shared[i];
		struct rpc_response response;
		struct part_source source;

		if (event->kind == EVENT_LINK && !event->link.up &&
		    event->link.purpose == PURPOSE_BULK && s->request_id != 0 &&
		    addr_equal(event->link.peer.addr, s->director.addr))
			pause_asking(t, s);
		if (!result_call_matches(event, &s->director, s->request_id, &response))
			continue;
		if (response.code == EXIT_OK && part_source_decode(response.body, &source) == OK)
			take_answer(t, s, &source);
		else
			pause_asking(t, s);
	}
}

/* --- Reports --- */

/* Returns whether any has changed. */
static bool update_states(struct transfer *t, struct shared_fetch *s, const struct part_list *list)
{
	bool has_changed = false;

	if (s->seen_changes == t->fetch_changes)
		return false;
	s->seen_changes = t->fetch_changes;
	for (uint32_t i = 0; i < s->part_count; i++) {
		const struct blob_id id = part_list_member(list, i);
		const enum part_state state = blob_fetches_part_state(t, &id);

		has_changed = has_changed || state != s->states[i];
		s->states[i] = (uint8_t)state;
	}
	return has_changed;
}

static uint32_t count_state(const struct shared_fetch *s, enum part_state state)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->part_count; i++)
		count += s->states[i] == state;
	return count;
}

static void send_report(struct transfer *t, struct shared_fetch *s)
{
	struct part_report report = {.job = s->job,
				     .root = s->root,
				     .states = bytes_of(s->states, s->part_count),
				     .has_room = s->had_room};

	memcpy(report.key, t->config.ticket_key, sizeof(report.key));
	s->director = *schedulers_find_director(t);
	s->reported_job = s->job;
	s->request_id = ++t->last_serial;
	s->answer_due_us = t->now_us + 2 * POLL_US;
	outbox_request(t->outbox, &s->director, PURPOSE_BULK, s->request_id, RPC_PART_SOURCE,
		       OUTBOX_ENCODE(t->outbox, part_report_encode, &report));
}

/* So that the director frees the places of its transfers. */
static void report_end(struct transfer *t, struct shared_fetch *s)
{
	for (uint32_t i = 0; i < s->part_count; i++)
		s->states[i] = s->states[i] == PART_HELD ? PART_HELD : PART_UNAVAILABLE;
	s->had_room = false;
	if (can_ask(t, s))
		send_report(t, s);
}

/* Returns false once it can be forgotten. */
static bool advance(struct transfer *t, struct shared_fetch *s)
{
	const struct part_list *list = part_list_find(t, &s->root);

	if (!list || t->now_us > s->wanted_us + ABANDON_US) {
		report_end(t, s);
		return false;
	}
	if (!can_ask(t, s)) {
		s->request_id = 0;
		return true;
	}
	const bool has_changed = update_states(t, s, list);
	const uint32_t wanted = count_state(s, PART_WANTED);
	const uint32_t fetching = count_state(s, PART_FETCHING) + count_state(s, PART_REFETCHING);
	const bool has_room = is_directed(t, s) && wanted > 0 && fetching < PART_FETCHES_MAX &&
			      blob_fetches_have_room(t);
	const bool is_due = has_changed || (has_room && (!s->had_room || s->request_id == 0)) ||
			    !id_equal(s->director.id, schedulers_find_director(t)->id);

	s->had_room = has_room;
	if (is_due)
		send_report(t, s);
	else if (fetching > 0) /* the answer may be queued behind their chunks */
		s->answer_due_us = t->now_us + 2 * POLL_US;
	else if (s->request_id != 0 && t->now_us >= s->answer_due_us)
		pause_asking(t, s);
	return wanted + fetching > 0;
}

void shared_fetches_turn(struct transfer *t)
{
	for (uint32_t i = t->shared_count; i-- > 0;) {
		if (advance(t, &t->shared[i]))
			continue;
		free(t->shared[i].states);
		t->shared[i] = t->shared[--t->shared_count];
		t->turn_again = true;
	}
}

uint64_t shared_fetches_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->shared_count; i++)
		if (t->shared[i].request_id != 0)
			due_us = min_u64(due_us, t->shared[i].answer_due_us);
	return due_us;
}

void shared_fetches_fini(struct transfer *t)
{
	for (uint32_t i = 0; i < t->shared_count; i++)
		free(t->shared[i].states);
	free(t->shared);
}
