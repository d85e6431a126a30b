/* The director and arrays.
 *
 * An array waits for its turn like a job. When it has it, its next element is made and assigned, in one record; the array's own
 * record does not change. So an element begins once, whoever directs: it has begun exactly if its record is there, or
 * the array's `next` is beyond it. Records of ended elements that history has no room for go into the array's tally, in one
 * batch with their deletion. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/internal.h"

#define FAILED_SHOWN 1000u /* indexes looked at for a table */
#define FOLD_MAX     2048u /* records that one batch deletes, 2 ms: above what four batches can end */

/* --- an element begins --- */

/* What it finds in its environment beside the array's own. */
static void put_env(const struct job *array, uint32_t index, struct buffer *out)
{
	char job[64], number[32];
	struct bytes left = {0};
	struct unpack u;
	struct pack p;
	uint32_t n = 0;

	if (array->task.env.len > 0) {
		unpack_init(&u, array->task.env);
		n = unpack_array(&u, 0);
		left = u.left;
	}
	snprintf(job, sizeof(job), "WITAN_ARRAY=%s", id_text(array->id).s);
	snprintf(number, sizeof(number), "WITAN_INDEX=%" PRIu32, index);
	pack_init(&p, out);
	pack_array(&p, n + ARRAY_ENV);
	pack_str(&p, job);
	pack_str(&p, number);
	if (left.len > 0)
		pack_raw(&p, left);
	must(pack_err(&p) == OK);
}

/* On `h`; or it waits for its turn itself, where several of its steps begin together, or where it was before. */
static struct flight *begin(struct director *d, struct elements *x, struct entry *e, struct hand *h,
			    struct job *job)
{
	if (!block_is_wide(job) && (job->number == 0 || !job_shares(job)))
		return director_assign(d, e, h, job);
	x->rests = true;
	return director_stage(d, e, job);
}

/* One that failed begins again. */
static struct flight *begin_again(struct director *d, struct elements *x, struct hand *h)
{
	struct entry *e = x->again.oldest;
	struct job job;
	enum err err;

	while (e && !entry_is_settled(e)) /* a person skips one of its steps just now */
		e = e->newer;
	if (!e) {
		x->rests = true;
		return NULL;
	}
	err = director_read(d, e, &job);
	must(err == OK);
	jobs_retry(d, &job);
	return begin(d, x, e, h, &job);
}

static struct flight *begin_next(struct director *d, struct elements *x, const struct job *array,
				 uint32_t index, struct hand *h)
{
	struct job job = {.id = array_element(array->id, index),
			  .uid = array->uid,
			  .submitted_us = director_stamp(d),
			  .task = array->task,
			  .array = array->id,
			  .index = index};
	struct flight *flight;
	struct buffer env;

	buffer_init(&env, JOB_TEXT_MAX + 256); /* the array's own, and two short ones */
	put_env(array, index, &env);
	job.task.env = buffer_bytes(&env);
	job.task.array = (struct array){0};
	job.task.not_before_us = 0;
	job.task.keep = false;
	job.state = JOB_QUEUED;
	flight = begin(d, x, ledger_note(&d->ledger, &job), h, &job);
	buffer_fini(&env);
	return flight;
}

struct flight *array_begin(struct director *d, struct entry *e, struct hand *h,
			   const struct job *array)
{
	struct elements *x = ledger_elements(&d->ledger, e);
	struct flight *flight = NULL;
	uint32_t index;

	must(x);
	if (x->again.count > 0)
		flight = begin_again(d, x, h);
	else if (ledger_next_index(&d->ledger, x, &index))
		flight = begin_next(d, x, array, index, h);
	ledger_turned(&d->ledger, x, director_stamp(d));
	if (!flight)
		arrays_due(&d->ledger.arrays, x);
	return flight;
}

/* --- the whole --- */

/* Who of them is under way is ended, as far as that can be said now. */
static void cancel_elements(struct director *d, const struct elements *x)
{
	for (struct entry *e = x->under_way.oldest, *next; e; e = next) {
		struct job job;

		next = e->newer;
		if (e->state == JOB_CANCELLING || !entry_is_settled(e) ||
		    director_read(d, e, &job) != OK)
			continue;
		if (job.strands.len > 0)
			block_act(&job, ACT_CANCEL, director_stamp(d), director_room(d));
		else
			job_cancel(&job, "its array was cancelled", director_stamp(d));
		jobs_promise_end(director_stage(d, e, &job), e);
	}
}

struct array_counts array_count_all(const struct director *d, const struct entry *e,
				    const struct job *array)
{
	const struct elements *x = ledger_elements(&d->ledger, e);
	struct array_counts c = {.all = array_count(&array->task.array)};

	must(x);
	c.run = x->under_way.count;
	c.good = array->tally.good + x->kept[KEPT_GOOD].count;
	c.bad = array->tally.bad + x->kept[KEPT_BAD].count;
	c.wait = c.all - c.good - c.bad - c.run;
	return c;
}

static void end(struct director *d, struct entry *e, struct job *job)
{
	struct array_counts c = array_count_all(d, e, job);
	char why[JOB_WHY_MAX];

	if (job->tally.cancelled) {
		job_cancel(job, "cancelled", director_stamp(d));
	} else if (c.bad == 0) {
		job_complete(job, "", director_stamp(d));
	} else {
		snprintf(why, sizeof(why), "%" PRIu32 " of %" PRIu32 " failed", c.bad, c.all);
		job_fail(job, why, director_stamp(d));
	}
	(void)director_stage(d, e, job);
}

void arrays_turn(struct director *d)
{
	struct elements *x;

	while (d->flights.bytes < FLIGHTS_MAX * FLIGHT_BYTES &&
	       (x = arrays_next(&d->ledger.arrays))) {
		struct entry *e = x->entry;
		struct job job;
		uint32_t index;

		if (!e || !entry_is_settled(e) || e->ended || director_read(d, e, &job) != OK)
			continue; /* it is due again when it is settled */
		if (x->tally.cancelled)
			cancel_elements(d, x);
		else if (e->state != JOB_QUEUED || x->again.count > 0 ||
			 ledger_next_index(&d->ledger, x, &index))
			continue;
		if (x->under_way.count == 0 && x->changing == 0)
			end(d, e, &job);
		else
			ledger_turned(&d->ledger, x, x->turned);
	}
}

/* --- what history has no room for --- */

/* The first index from which on an element may not have begun, as the store has it. */
static uint32_t committed_next(const struct director *d, const struct elements *x)
{
	uint32_t next = x->tally.next;
	struct bytes record;

	for (; next <= x->array.last; next += x->array.step) {
		struct state_key key = state_key_job(array_element(x->job, next));

		if (kv_get(d->map, state_key_bytes(&key), &record) != OK)
			break;
	}
	return next;
}

/* The oldest of this kind go into the tally. NULL: none can now. */
static struct flight *fold(struct director *d, struct elements *x, enum kept kind, uint32_t most)
{
	struct entry *gone[FOLD_MAX];
	struct flight *flight;
	uint32_t count = 0;
	struct job array, job;

	if (!x->entry || !entry_is_settled(x->entry) || director_read(d, x->entry, &array) != OK)
		return NULL;
	array.tally.next = committed_next(d, x);
	for (struct entry *e = x->kept[kind].oldest; e && count < most; e = e->newer)
		if (entry_is_settled(e) && director_read(d, e, &job) == OK &&
		    job.index < array.tally.next)
			gone[count++] = e;
	if (count == 0)
		return NULL;
	*(kind == KEPT_GOOD ? &array.tally.good : &array.tally.bad) += count;
	flight = director_stage(d, x->entry, &array);
	x->folding = flight->token;
	ledger_turned(&d->ledger, x, x->turned);
	for (uint32_t i = 0; i < count; i++) {
		struct state_key key = state_key_job(gone[i]->id);

		flight_drop(&d->flights, flight, state_key_bytes(&key));
		flight_changes(flight, gone[i]->id);
		ledger_busy(&d->ledger, gone[i], flight->token);
	}
	return flight;
}

uint64_t arrays_sweep(struct director *d)
{
	struct flight *flight = NULL;

	for (enum kept kind = KEPT_GOOD; kind < KEPT && !flight; kind++) {
		const struct shelf *s = &d->ledger.arrays.shelf[kind];
		uint32_t over =
			s->count > d->config.elements_max ? s->count - d->config.elements_max : 0;
		uint32_t left = SWEEP_MAX;

		for (struct elements *x = s->first; x && !flight && left > 0;
		     x = x->after[kind], left--) {
			bool old = x->kept[kind].oldest->ended_us +
					   d->config.history_keep_s * UINT64_C(1000000) <
				   d->wall_us;

			if (old || over > 0)
				flight = fold(d, x, kind, old || over > FOLD_MAX ? FOLD_MAX : over);
		}
	}
	return flight ? flight->token : 0;
}

bool array_is_bare(struct director *d, struct entry *e, uint64_t *token)
{
	struct elements *x = ledger_elements(&d->ledger, e);
	struct flight *flight = NULL;

	if (!x || x->under_way.count + x->again.count + x->kept[KEPT_GOOD].count +
				  x->kept[KEPT_BAD].count ==
			  0)
		return true;
	for (enum kept kind = KEPT_GOOD; kind < KEPT && !flight; kind++)
		if (x->kept[kind].count > 0)
			flight = fold(d, x, kind, FOLD_MAX);
	*token = flight ? flight->token : *token;
	return false;
}

/* --- clients --- */

const char *array_whole_refusal(const struct director *d, const struct entry *e,
				const struct job *job, enum job_act act)
{
	const bool lives = !job_is_ended(job->state);

	if (!job_is_array(job))
		return NULL;
	if (act == ACT_SKIP || (act == ACT_ABORT && lives))
		return "an array is stopped or cancelled as a whole; abort or skip one of its "
		       "elements: ID.INDEX";
	if (act == ACT_RETRY && lives && array_count_all(d, e, job).bad > 0)
		return "the array has not ended: retry all that failed when it has, or one of them "
		       "now: ID.INDEX";
	return NULL;
}

const char *array_act_refusal(const struct director *d, const struct entry *e, enum job_act act)
{
	const struct elements *x = ledger_array(&d->ledger, e);

	if (x && e->ended && (act == ACT_ARCHIVE || !x->entry || x->entry->ended))
		return "it is an element of an array that has ended: do that with the whole array";
	return NULL;
}

void array_cancel(struct director *d, struct entry *e, struct job *job, const struct reply *to,
		  struct outbox *o)
{
	struct flight *flight;

	must(job_is_array(job));
	if (job->tally.cancelled) {
		call_answer(o, to, EXIT_GOOD, (struct bytes){0}, "");
		return;
	}
	job->tally.cancelled = true;
	flight = director_stage(d, e, job);
	flight_promise(flight,
		       &(struct promise){.kind = PROMISE_GOOD, .about = job->id, .to = *to});
}

const char *array_state(const struct director *d, const struct entry *e, const struct job *array)
{
	struct array_counts c = array_count_all(d, e, array);

	if (!job_is_ended(array->state) && array->tally.cancelled)
		return job_state_name(JOB_CANCELLING);
	return job_state_name(array->state == JOB_QUEUED && c.wait < c.all ? JOB_EXECUTING
									   : array->state);
}

const char *array_why(const struct director *d, const struct entry *e, const struct job *array,
		      char out[WHY_MAX])
{
	struct array_counts c = array_count_all(d, e, array);

	snprintf(out, WHY_MAX,
		 "%" PRIu32 " wait, %" PRIu32 " run, %" PRIu32 " done, %" PRIu32 " failed", c.wait,
		 c.run, c.good, c.bad);
	return out;
}

static int by_number(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

/* `3, 17-19`: of those whose records are there, the first ones. */
const char *array_failed(const struct director *d, const struct entry *e, const struct job *array,
			 char out[WHY_MAX])
{
	const struct elements *x = ledger_elements(&d->ledger, e);
	uint32_t index[FAILED_SHOWN], count = 0, step = array->task.array.step;
	size_t at = 0;
	struct job job;

	for (const struct entry *f = x->kept[KEPT_BAD].oldest; f && count < FAILED_SHOWN;
	     f = f->newer)
		if (director_read(d, f, &job) == OK)
			index[count++] = job.index;
	if (count > 1)
		qsort(index, count, sizeof(index[0]), by_number);
	out[0] = '\0';
	for (uint32_t i = 0, to; i < count; i = to + 1) {
		for (to = i; to + 1 < count && index[to + 1] == index[to] + step;)
			to++;
		if (at > WHY_MAX - 32) {
			snprintf(out + at, WHY_MAX - at, ", …");
			break;
		}
		at += (size_t)snprintf(out + at, WHY_MAX - at, "%s%" PRIu32, i ? ", " : "",
				       index[i]);
		if (to > i)
			at += (size_t)snprintf(out + at, WHY_MAX - at, "-%" PRIu32, index[to]);
	}
	return out;
}
