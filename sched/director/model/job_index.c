#include "sched/director/model/job_index.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/director/model/worker_group.h"
#include "sched/job/codec.h"
#include "sched/job/parallel_steps.h"

#define TABLE_ROOM_MIN 64u
#define SLAB_ENTRIES   64u

struct slab {
	struct slab *next;
	struct entry entry[SLAB_ENTRIES];
};

_Static_assert(offsetof(struct entry, queued) == 0, "an entry is found from its place");

void ledger_init(struct ledger *l, struct crew *crew)
{
	*l = (struct ledger){.crew = crew};
	arrays_init(&l->arrays);
	turns_init(&l->turns, crew);
}

void ledger_fini(struct ledger *l)
{
	turns_fini(&l->turns);
	while (l->slabs) {
		struct slab *next = l->slabs->next;

		free(l->slabs);
		l->slabs = next;
	}
	free(l->table);
	schedule_fini(&l->schedule);
	sequels_fini(&l->sequels);
	arrays_fini(&l->arrays);
	ledger_init(l, l->crew);
}

/* --- the table: linear probing, never more than half full --- */

static size_t slot_of(const struct ledger *l, struct id id)
{
	size_t at = (size_t)id_hash(id) & (l->room - 1);

	must(l->room > 0);
	while (l->table[at] && !id_same(l->table[at]->id, id))
		at = (at + 1) & (l->room - 1);
	return at;
}

static void grow(struct ledger *l)
{
	struct entry **old = l->table;
	size_t room = l->room;

	l->room = room ? room * 2 : TABLE_ROOM_MIN;
	l->table = calloc(l->room, sizeof(*l->table));
	must(l->table);
	for (size_t i = 0; i < room; i++)
		if (old[i])
			l->table[slot_of(l, old[i]->id)] = old[i];
	free(old);
}

/* Those that were pushed on by the one that leaves move back. */
static void table_drop(struct ledger *l, struct id id)
{
	size_t hole = slot_of(l, id), mask = l->room - 1;

	must(l->table[hole]);
	for (size_t at = (hole + 1) & mask; l->table[at]; at = (at + 1) & mask) {
		size_t home = (size_t)id_hash(l->table[at]->id) & mask;

		if (((at - home) & mask) >= ((at - hole) & mask)) {
			l->table[hole] = l->table[at];
			hole = at;
		}
	}
	l->table[hole] = NULL;
	l->count--;
}

struct entry *ledger_find(const struct ledger *l, struct id job)
{
	return l->room ? l->table[slot_of(l, job)] : NULL;
}

struct entry *ledger_find_step(const struct ledger *l, struct attempt a)
{
	struct entry *e = ledger_find(l, a.job), *s = e ? e->strand : NULL;

	while (s && s->step != a.step)
		s = s->strand;
	return s ? s : e;
}

static struct entry *take_spare(struct ledger *l)
{
	struct entry *e = l->spare;

	if (!e) {
		struct slab *slab = malloc(sizeof(*slab));

		must(slab);
		slab->next = l->slabs;
		l->slabs = slab;
		for (uint32_t i = 0; i < SLAB_ENTRIES; i++) {
			slab->entry[i].newer = e;
			e = &slab->entry[i];
		}
	}
	l->spare = e->newer;
	memset(e, 0, sizeof(*e));
	return e;
}

static struct entry *make(struct ledger *l, struct id id)
{
	struct entry *e = take_spare(l);

	if (2 * (l->count + 1) > l->room)
		grow(l);
	e->id = id;
	l->table[slot_of(l, id)] = e;
	l->count++;
	return e;
}

/* --- lists --- */

struct elements *ledger_elements(const struct ledger *l, const struct entry *e)
{
	struct elements *x = e->array ? l->arrays.at[e->array] : NULL;

	return x && x->entry == e ? x : NULL;
}

struct elements *ledger_array(const struct ledger *l, const struct entry *e)
{
	struct elements *x = e->array ? l->arrays.at[e->array] : NULL;

	return x && x->entry != e ? x : NULL;
}

static struct entries *list_of(struct ledger *l, const struct entry *e)
{
	struct elements *x = ledger_array(l, e);

	if (x)
		return elements_list(x, e->state, e->ended_us);
	return job_is_ended(e->state) ? &l->ended : &l->active;
}

static void list_add(struct ledger *l, struct entry *e)
{
	struct entries *list = list_of(l, e);
	struct elements *x = ledger_array(l, e);

	e->newer = NULL;
	e->older = list->newest;
	*(e->older ? &e->older->newer : &list->oldest) = e;
	list->newest = e;
	list->count++;
	if (x)
		arrays_moved(&l->arrays, x, list, 1);
}

static void list_drop(struct ledger *l, struct entry *e)
{
	struct entries *list = list_of(l, e);
	struct elements *x = ledger_array(l, e);

	must(list->count > 0);
	*(e->older ? &e->older->newer : &list->oldest) = e->newer;
	*(e->newer ? &e->newer->older : &list->newest) = e->older;
	e->older = e->newer = NULL;
	list->count--;
	if (x)
		arrays_moved(&l->arrays, x, list, -1);
}

static void hand_leave(struct ledger *l, struct entry *e)
{
	struct hand *h = e->hand;

	if (!h)
		return;
	must(h->used > 0);
	group_left(l->crew, e->line->class->group);
	*(e->hand_older ? &e->hand_older->hand_newer : &h->jobs) = e->hand_newer;
	if (e->hand_newer)
		e->hand_newer->hand_older = e->hand_older;
	e->hand_older = e->hand_newer = NULL;
	e->hand = NULL;
	h->used--;
	h->behind -= e->behind;
	e->behind = false;
}

static void hand_join(struct ledger *l, struct entry *e)
{
	struct hand *h = crew_add(l->crew, e->worker);

	if (!h)
		return;
	e->hand = h;
	e->hand_newer = h->jobs;
	if (h->jobs)
		h->jobs->hand_older = e;
	h->jobs = e;
	h->used++;
	group_joined(l->crew, e->line->class->group);
}

/* An array lets its submitter's other jobs pass after each element. */
static uint64_t age_of(const struct ledger *l, const struct entry *e)
{
	const struct elements *x = ledger_elements(l, e);

	return x && x->turned ? x->turned : e->submitted_us;
}

/* For its turn, or, where its steps share a directory, for the worker that has it. */
static void wait(struct ledger *l, struct entry *e)
{
	struct hand *h = id_is_none(e->worker) ? NULL : crew_add(l->crew, e->worker);

	e->homing = h != NULL;
	if (h)
		queue_add(crew_queue(l->crew, h), &e->queued, e->priority, e->submitted_us);
	else
		turns_add(&l->turns, e->line, &e->queued, age_of(l, e));
}

static void wait_no_more(struct ledger *l, struct entry *e)
{
	schedule_leave(&l->schedule, &e->due);
	if (!e->queued.waits)
		return;
	if (e->homing)
		queue_leave(crew_find(l->crew, e->worker)->homing, &e->queued);
	else
		turns_leave(&l->turns, e->line, &e->queued);
	e->homing = false;
}

static void line_leave(struct ledger *l, struct entry *e)
{
	wait_no_more(l, e);
	if (e->line)
		turns_forget(&l->turns, e->line);
	e->line = NULL;
}

/* For its turn: a job, or an array while one of its elements may begin. */
static bool is_waiting(const struct ledger *l, const struct entry *e)
{
	const struct elements *x = ledger_elements(l, e);

	return e->state == JOB_QUEUED &&
	       (x ? elements_may_begin(x) && (e->busy == 0 || e->busy == x->folding)
		  : e->busy == 0);
}

/* Holds invariants 3 to 6 after anything changed. */
static void arrange(struct ledger *l, struct entry *e)
{
	bool wide = !e->whole && e->strand;
	bool waits = !wide && is_waiting(l, e);
	bool held = !wide && job_is_held(e->state);
	bool due = !wide && e->state == JOB_SCHEDULED && e->busy == 0;

	if (!waits && !due)
		wait_no_more(l, e);
	else if (waits && !e->queued.waits)
		wait(l, e);
	else if (due && e->due.at == 0)
		schedule_add(&l->schedule, &e->due, e->ended_us);
	if (e->hand && (!held || !id_same(e->hand->id, e->worker)))
		hand_leave(l, e);
	if (!e->hand && held)
		hand_join(l, e);
	if (job_is_ended(e->state))
		line_leave(l, e);
}

static void arrange_all(struct ledger *l, struct entry *e)
{
	for (arrange(l, e), e = e->strand; e; e = e->strand)
		arrange(l, e);
}

/* Jobs, not those of their steps that run beside each other. */
static void count_queued(struct ledger *l, const struct entry *e, enum job_state to)
{
	if (e->whole)
		return;
	l->queued += to == JOB_QUEUED;
	l->queued -= e->state == JOB_QUEUED;
}

/* What the record says of its elements. When a retry is written down, or taken back, or the array is
 * cancelled, those that failed stand elsewhere. */
static void tell_elements(struct ledger *l, struct elements *x, const struct job *job)
{
	struct entries *const lists[] = {&x->again, &x->kept[KEPT_BAD]};
	struct entry *loose = NULL;

	for (int i = 0; i < 2 && (job->tally.retried_us != x->tally.retried_us ||
				  job->tally.cancelled != x->tally.cancelled);
	     i++)
		while (lists[i]->newest) {
			struct entry *e = lists[i]->newest;

			list_drop(l, e);
			e->newer = loose;
			loose = e;
		}
	elements_told(x, job);
	while (loose) {
		struct entry *e = loose;

		loose = e->newer;
		list_add(l, e);
	}
	arrays_due(&l->arrays, x);
}

static void take_over_array(struct ledger *l, struct entry *e, const struct job *job)
{
	struct elements *x;

	if (!job_is_array(job) && !job_is_element(job))
		return;
	e->array = arrays_place(&l->arrays, job_is_array(job) ? job->id : job->array);
	x = l->arrays.at[e->array];
	if (!job_is_array(job))
		return;
	x->entry = e;
	tell_elements(l, x, job);
}

static void take_over(struct ledger *l, struct entry *e, const struct job *job)
{
	const struct hand *h = job_is_held(job->state) ? crew_find(l->crew, job->worker) : NULL;

	if (!e->line && !job_is_ended(job->state)) {
		e->roams = job_roams(job, job->step);
		e->line = turns_know(&l->turns, job_group(job, job->step), job_on(job, job->step),
				     task_needs(&job->task), job->uid, job->task.priority);
	}
	if (e->number != job->number || e->step != job->step)
		e->heard = false;
	count_queued(l, e, job->state);
	e->state = job->state;
	e->ended = job_is_ended(job->state);
	e->on_lost = (uint8_t)job->task.on_lost;
	e->priority = (uint8_t)job->task.priority;
	e->step = job->step;
	e->number = job->number;
	e->worker = job->state != JOB_QUEUED ? job->worker : e->roams ? id_none : job->home;
	e->shares = job->run > 0;
	e->retries = job->tries > 0;
	e->worker_boot = job->worker_boot;
	e->submitted_us = job->submitted_us;
	e->ended_us = job->state == JOB_SCHEDULED ? job->due_us : job->ended_us;
	e->ghost = h && job->assigned_us < h->registered_us;
	take_over_array(l, e, job);
}

static void drop(struct ledger *l, struct entry *e)
{
	hand_leave(l, e);
	line_leave(l, e);
	count_queued(l, e, JOB_NONE);
	e->newer = l->spare;
	l->spare = e;
}

/* The entries of steps that run beside each other, in their order: those that were there stay. */
static void note_strands(struct ledger *l, struct entry *e, const struct job *job)
{
	struct strand each[STEPS_MAX];
	bool wide = (e->strand || job->task.steps.len > 0) && !job_is_ended(job->state) &&
		    !job_is_array(job) && block_is_wide(job);
	uint32_t n = wide && (job->strands.len || job->state == JOB_QUEUED)
			     ? block_strands(job, each)
			     : 0;
	struct entry **at = &e->strand;

	for (uint32_t i = 0; i < n; i++) {
		struct job one = *job;

		block_as(&one, &each[i]);
		while (*at && (*at)->step < one.step) {
			struct entry *gone = *at;

			*at = gone->strand;
			drop(l, gone);
		}
		if (!*at || (*at)->step != one.step) {
			struct entry *s = take_spare(l);

			s->id = e->id;
			s->whole = e;
			s->busy = e->busy;
			s->strand = *at;
			*at = s;
		}
		wait_no_more(l, *at);
		take_over(l, *at, &one);
		at = &(*at)->strand;
	}
	while (*at) {
		struct entry *gone = *at;

		*at = gone->strand;
		drop(l, gone);
	}
}

/* Whom it waits for, and who waits for it. */
static void note_sequels(struct ledger *l, const struct job *job)
{
	const struct bytes nobody = {0};
	bool ended = job_is_ended(job->state);

	sequels_set(&l->sequels, job->id, ended ? nobody : job->task.after);
	if (ended)
		sequels_ended(&l->sequels, job->id);
}

/* It stands in another list than it will. */
static bool moves(struct ledger *l, const struct entry *e, const struct job *job)
{
	struct elements *x = ledger_array(l, e);

	return x ? elements_list(x, job->state, job->ended_us) != list_of(l, e)
		 : job_is_ended(job->state) != e->ended;
}

/* Of an element something has changed: its array may begin another, or not any more. */
static void arrange_array(struct ledger *l, const struct entry *e)
{
	struct elements *x = ledger_array(l, e);

	if (x && x->entry)
		arrange(l, x->entry);
}

struct entry *ledger_note(struct ledger *l, const struct job *job)
{
	struct entry *e = ledger_find(l, job->id);
	bool stays = e && !moves(l, e, job);

	if (!e)
		e = make(l, job->id);
	else if (!stays)
		list_drop(l, e);
	wait_no_more(l, e);
	if (e->line && e->step != job->step &&
	    (job_roams(job, e->step) || job_roams(job, job->step))) {
		hand_leave(l, e);
		line_leave(l, e);
	}
	take_over(l, e, job);
	note_strands(l, e, job);
	if (!stays)
		list_add(l, e);
	arrange_all(l, e);
	arrange_array(l, e);
	note_sequels(l, job);
	return e;
}

void ledger_busy(struct ledger *l, struct entry *e, uint64_t token)
{
	struct elements *x = ledger_array(l, e);

	must(token == 0 || e->busy == 0);
	must(!e->whole);
	if (x) {
		x->changing += (token != 0);
		x->changing -= (e->busy != 0);
		if (x->changing == 0) {
			x->rests = false;
			arrays_due(&l->arrays, x);
		}
	}
	for (struct entry *s = e; s; s = s->strand)
		s->busy = token;
	arrange_all(l, e);
	if (token == 0)
		arrange_array(l, e); /* it rested until then */
}

static void forget_array(struct ledger *l, struct entry *e)
{
	struct elements *x = l->arrays.at[e->array];

	if (x->entry == e) {
		x->entry = NULL;
	} else {
		x->changing -= (e->busy != 0);
		if (!e->ended)
			x->next = x->tally.next; /* it never began: its index is free */
		arrange_array(l, e);
		arrays_due(&l->arrays, x);
	}
	arrays_let_go(&l->arrays, e->array);
}

void ledger_forget(struct ledger *l, struct entry *e)
{
	must(!e->fresh && !e->whole);
	sequels_set(&l->sequels, e->id, (struct bytes){0});
	sequels_ended(&l->sequels, e->id);
	while (e->strand) {
		struct entry *gone = e->strand;

		e->strand = gone->strand;
		drop(l, gone);
	}
	list_drop(l, e);
	table_drop(l, e->id);
	if (e->array)
		forget_array(l, e);
	drop(l, e);
}

/* --- arrays --- */

void ledger_turned(struct ledger *l, struct elements *x, uint64_t turned)
{
	must(x->entry);
	x->turned = turned;
	wait_no_more(l, x->entry);
	arrange(l, x->entry);
}

bool ledger_next_index(const struct ledger *l, struct elements *x, uint32_t *index)
{
	while (x->next <= x->array.last && ledger_find(l, array_element(x->job, x->next)))
		x->next += x->array.step;
	*index = x->next;
	return x->next <= x->array.last;
}

void ledger_unheard(struct ledger *l)
{
	for (struct entry *e = l->active.oldest; e; e = e->newer)
		for (struct entry *s = e; s; s = s->strand)
			s->heard = false;
	for (uint32_t i = 1; i < l->arrays.room; i++)
		for (struct entry *e = l->arrays.at[i] ? l->arrays.at[i]->under_way.oldest : NULL;
		     e; e = e->newer)
			e->heard = false;
}

/* --- reading it all --- */

static int by_age(const void *a, const void *b)
{
	const struct entry *x = *(struct entry *const *)a, *y = *(struct entry *const *)b;
	uint64_t at = x->ended ? x->ended_us : x->submitted_us;
	uint64_t bt = y->ended ? y->ended_us : y->submitted_us;

	if (at != bt)
		return at < bt ? -1 : 1;
	return id_cmp(x->id, y->id);
}

/* Entries in the table, in none of the orders yet. */
static uint32_t read_all(struct ledger *l, const struct kv *map)
{
	struct state_key first = {.at = "job/", .len = 4};
	struct bytes key = state_key_bytes(&first), value, name;
	uint32_t bad = 0;

	while (kv_next(map, key, &key, &value) == OK && state_key_kind(key, &name) == STATE_JOB) {
		struct job job;
		struct entry *e;

		if (job_get(value, &job) != OK ||
		    memcmp(job.id.b, name.at, sizeof(job.id.b)) != 0) {
			bad++;
			continue;
		}
		e = make(l, job.id);
		take_over(l, e, &job);
		note_strands(l, e, &job);
		note_sequels(l, &job);
	}
	return bad;
}

void ledger_load(struct ledger *l, const struct kv *map, uint32_t *bad)
{
	struct entry **all;
	size_t n = 0;

	for (uint32_t i = 0; i < l->crew->count; i++) {
		l->crew->hand[i]->jobs = NULL;
		l->crew->hand[i]->used = 0;
		l->crew->hand[i]->behind = 0;
		free(l->crew->hand[i]->homing);
		l->crew->hand[i]->homing = NULL;
	}
	for (uint32_t i = 0; i < l->crew->groups; i++)
		l->crew->group[i]->active = 0;
	ledger_fini(l);
	*bad = read_all(l, map);
	all = calloc(l->count + 1, sizeof(struct entry *));
	must(all);
	for (size_t i = 0; i < l->room; i++)
		if (l->table[i])
			all[n++] = l->table[i];
	must(n == l->count);
	qsort(all, n, sizeof(struct entry *), by_age);
	for (size_t i = 0; i < n; i++) {
		list_add(l, all[i]);
		arrange_all(l, all[i]);
		arrange_array(l, all[i]);
	}
	free(all);
}

struct entry *entry_of_due(struct appointment *a)
{
	return a ? (struct entry *)((char *)a - offsetof(struct entry, due)) : NULL;
}

struct attempt entry_attempt(const struct entry *e)
{
	return (struct attempt){.job = e->id, .step = e->step, .number = e->number};
}

struct entry *entry_whole(struct entry *e)
{
	return e->whole ? e->whole : e;
}

const struct entry *entry_that(const struct entry *e, bool (*is)(const struct entry *))
{
	const struct entry *s = e->whole ? NULL : e->strand;

	if (!s)
		return is(e) ? e : NULL;
	while (s && !is(s))
		s = s->strand;
	return s;
}

static bool is_queued(const struct entry *e)
{
	return e->state == JOB_QUEUED;
}

const struct entry *entry_waiting(const struct entry *e)
{
	const struct entry *s = entry_that(e, is_queued);

	return s ? s : e;
}

bool entry_is_settled(const struct entry *e)
{
	return e->busy == 0 && !(e->whole ? e->whole : e)->fresh;
}

static bool is_away(const struct entry *e)
{
	return job_is_held(e->state) && (!e->hand || !e->hand->attached || e->ghost);
}

const struct entry *entry_away(const struct entry *e)
{
	return entry_that(e, is_away);
}

bool entry_is_unknown(const struct entry *e)
{
	return entry_away(e) != NULL;
}

static bool is_ghost(const struct entry *e)
{
	return e->state == JOB_EXECUTING && e->hand && e->hand->registered && e->ghost;
}

bool entry_is_ghost(const struct entry *e)
{
	return entry_that(e, is_ghost) != NULL;
}
