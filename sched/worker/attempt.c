/* An attempt's way: order, spool, start, end, report, acknowledged. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/worker/internal.h"

#define REPEAT_US     UINT64_C(2000000)  /* a report that needs an answer is said again */
#define SHOWN_US      UINT64_C(10000000) /* by then a director has ordered again what it misses */
#define DISK_AGAIN_US UINT64_C(1000000)
#define SYNC_AFTER_US                                                                              \
	UINT64_C(1000000) /* a result that no director has committed by then is synced here */
#define CODE_LOST      137
#define CODE_UNSTARTED 143 /* as if SIGTERM had ended it */

bool run_holds_slot(const struct spooled *one)
{
	return one->state <= SPOOLED_RUNNING;
}

bool run_is_held(const struct spooled *one)
{
	return one->state <= SPOOLED_ENDED;
}

/* --- reports --- */

static enum report_kind kind_of(const struct spooled *one)
{
	switch (one->state) {
	case SPOOLED_WRITING:
	case SPOOLED_TAKEN:
	case SPOOLED_STARTING:
		return REPORT_TAKEN;
	case SPOOLED_RUNNING:
	case SPOOLED_CLOSING:
		return REPORT_STARTED;
	case SPOOLED_ENDED:
	case SPOOLED_KEPT:
		return REPORT_ENDED;
	case SPOOLED_LOST:
		return one->restarts ? REPORT_REFUSED : REPORT_ENDED;
	case SPOOLED_REFUSED:
		return REPORT_REFUSED;
	}
	return REPORT_REFUSED;
}

void run_report(struct worker *w, const struct spooled *one, struct outbox *o)
{
	struct report r = {.node = w->self,
			   .attempt = one->attempt,
			   .kind = kind_of(one),
			   .code = one->state == SPOOLED_LOST ? CODE_LOST : one->code,
			   .signal = one->signal,
			   .began_wall_us = one->began_wall_us,
			   .ended_wall_us = one->ended_wall_us,
			   .out_size = one->out_size,
			   .err_size = one->err_size};

	if (!w->bond.obeys || !worker_synced(w) || one->state == SPOOLED_WRITING)
		return; /* told by the inventory, or when it is on the disk */
	if (r.kind == REPORT_ENDED) {
		r.out_tail = buffer_bytes(&one->out_tail);
		r.err_tail = buffer_bytes(&one->err_tail);
	}
	memcpy(r.why, one->why, sizeof(r.why));
	buffer_clear(&w->scratch);
	enum err err = report_put(&r, &w->scratch);
	must(err == OK);
	outbox_post(o, &w->bond.director, PURPOSE_RPC, FRAME_REPORT, 0, buffer_bytes(&w->scratch));
}

/* --- orders --- */

static uint32_t count_of(const struct worker *w, bool (*is)(const struct spooled *))
{
	uint32_t count = 0;

	for (uint32_t i = w->spool.rests; i < w->spool.count; i++)
		count += is(w->spool.at[i]);
	return count;
}

/* What is wanting here for any order, or NULL. */
static const char *lack(const struct worker *w, const struct order *order)
{
	if (!w->offers && (order->run == 0 || order->begins))
		return "this worker takes no orders now";
	if (count_of(w, run_holds_slot) >= w->slots)
		return "no free slot";
	if (count_of(w, run_is_held) >= SLOTS_MAX)
		return "too many results are not yet acknowledged";
	return NULL;
}

/* Why this order can not be taken here, or NULL. */
static const char *refusal(const struct worker *w, const struct order *order)
{
	if (order->directory[0] != '\0' && order->directory[0] != '/')
		return "its directory is not an absolute path";
	if (order->user[0] != '\0' && strcmp(order->user, w->user) != 0 && !w->any_user)
		return "it does not run as root, so its jobs run as one user only";
	return terms_refusal(&order->terms, w->can_hold);
}

void run_refuse(struct worker *w, struct spooled *one, const char *why, struct outbox *o)
{
	one->state = SPOOLED_REFUSED;
	one->repeat_us = w->now_us + REPEAT_US;
	buffer_clear(&one->order);
	buffer_fini(&one->secrets);
	snprintf(one->why, sizeof(one->why), "%s", why);
	run_report(w, one, o);
	outbox_log(o, LOG_LEVEL_INFO, "order refused: job=%s attempt=%u why=\"%s\"",
		   id_text(one->attempt.job).s, one->attempt.number, why);
}

static void put_order(struct worker *w, struct spooled *one, struct outbox *o)
{
	one->spooled = true;
	one->token = ++w->token;
	buffer_clear(&w->scratch);
	enum err err = spool_order_put(one, w->machine_boot, &w->scratch);
	must(err == OK);
	outbox_put_lazy(o, spool_name(one->attempt, "order").s, buffer_bytes(&w->scratch),
			one->token);
}

/* As it came, but for its secrets: they stay in memory until it begins. */
static void write_down(struct spooled *one, struct order *order, struct bytes packed)
{
	enum err err;

	if (order->terms.secrets.len == 0) {
		err = buffer_add(&one->order, packed);
	} else {
		err = buffer_add(&one->secrets, order->terms.secrets);
		must(err == OK);
		order->terms.secrets = (struct bytes){0};
		order->terms.withheld = true;
		err = order_put(order, &one->order);
	}
	must(err == OK); /* order_get bounds it */
}

/* It begins in this very turn if it can, and then its keeper remembers it; else its order is written. Only after the disk refused
 * something is the next one taken when it is written, so that a worker with a full disk sends work away instead of failing it; and
 * where the keeper is of an older program, which counts on the directory that the order is written to. */
static void take(struct worker *w, struct spooled *one, struct order *order, struct bytes packed,
		 struct outbox *o)
{
	const bool waits = w->disk_failed || w->can_hold == 0;

	one->state = waits ? SPOOLED_WRITING : SPOOLED_TAKEN;
	one->unstarted = true;
	one->ordered = true;
	one->noop = order->noop;
	one->taken_us = w->now_us;
	bond_took(&w->bond);
	write_down(one, order, packed);
	if (waits)
		put_order(w, one, o);
}

void run_give_back(struct worker *w, struct spooled *one, const char *why, struct outbox *o)
{
	must(one->unstarted);
	one->code = CODE_MACHINE;
	outbox_drop_lazy(o, spool_name(one->attempt, "").s);
	run_refuse(w, one, why, o);
}

/* Where it stands; an end is said until it is heard, and not before the epoch it is said in is on the disk. */
static void answer(struct worker *w, struct spooled *one, struct outbox *o)
{
	if (one->state >= SPOOLED_ENDED) {
		one->repeat_us = w->now_us;
		spool_wake(&w->spool, one);
	} else {
		run_report(w, one, o);
	}
}

void run_order(struct worker *w, const struct event *e, struct outbox *o)
{
	struct order order;

	if (order_get(e->frame.body, &order) != OK ||
	    !bond_obeys(&w->bond, &e->frame.peer, order.fence) || order.serial != w->bond.session) {
		outbox_log(o, LOG_LEVEL_DEBUG, "order ignored: not from the director we obey");
		return;
	}
	struct spooled *one = spool_find(&w->spool, order.attempt);
	if (one != NULL) { /* seen: it is told where that stands, and never begun again */
		one->restarts = order.on_lost == ON_LOST_RESTART;
		answer(w, one, o);
		return;
	}
	const char *lacks = lack(w, &order), *gone = home_refusal(w, &order);
	const char *why = lacks ? lacks : refusal(w, &order);
	one = spool_make(&w->spool, order.attempt);
	if (one == NULL)
		return; /* cannot be: what is held, kept and refused is bounded below that */
	one->epoch = order.fence.epoch;
	one->code = gone ? CODE_NO_DIRECTORY : lacks ? CODE_MACHINE : 0;
	if (why != NULL || gone != NULL) {
		run_refuse(w, one, gone ? gone : why, o);
		return;
	}
	take(w, one, &order, e->frame.body, o);
}

void run_end(struct worker *w, const struct event *e, struct outbox *o)
{
	struct end end;

	if (end_get(e->frame.body, &end) != OK || !bond_obeys(&w->bond, &e->frame.peer, end.fence))
		return;
	struct spooled *one = spool_find(&w->spool, end.attempt);
	if (one == NULL) {
		one = spool_make(&w->spool, end.attempt);
		if (one != NULL)
			run_refuse(w, one, "it is not here", o);
		return;
	}
	if (!run_holds_slot(one)) {
		answer(w, one, o);
		return;
	}
	if (one->end_asked && end.force && !one->end_force)
		one->end_said = false;
	one->end_force = one->end_force || end.force;
	if (!one->end_asked)
		memcpy(one->end_why, end.why, sizeof(one->end_why));
	one->end_asked = true;
}

/* Its keeper may forget the end when this is written. */
static void put_status(struct worker *w, struct spooled *one, bool lazy, struct outbox *o)
{
	one->token = ++w->token;
	one->clean = false;
	buffer_clear(&w->scratch);
	enum err err = spool_status_put(one, &w->scratch);
	must(err == OK);
	(lazy ? outbox_put_lazy : outbox_put)(o, spool_name(one->attempt, "status").s,
					      buffer_bytes(&w->scratch), one->token);
}

/* Its end is on the disk: nobody else need remember it. */
static void stored(struct worker *w, struct spooled *one, enum err err, struct outbox *o)
{
	one->sync_us = err == OK ? UINT64_MAX : w->now_us + DISK_AGAIN_US;
	if (err != OK && !w->disk_failed) /* said once for all */
		outbox_log(
			o, LOG_LEVEL_ERROR,
			"result could not be spooled: trying again until it is job=%s why=\"%s\"",
			id_text(one->attempt.job).s, err_text(err));
	if (err == OK && one->kept)
		keep_ack(w, one, o);
}

void run_reported(struct worker *w, const struct event *e, struct outbox *o)
{
	struct reported r;

	if (reported_get(e->frame.body, &r) != OK || !bond_obeys(&w->bond, &e->frame.peer, r.fence))
		return;
	home_reported(w, &r, o);
	struct spooled *one = spool_find(&w->spool, r.attempt);
	if (one == NULL)
		return;
	if (one->state == SPOOLED_REFUSED) {
		spool_forget(&w->spool, one);
	} else if (one->state == SPOOLED_ENDED && one->unstarted && !one->spooled) {
		spool_forget(&w->spool, one); /* it left nothing */
	} else if (one->state == SPOOLED_ENDED) {
		one->state = SPOOLED_KEPT;
		one->repeat_us = UINT64_MAX;
		w->remains_us = 0;
		buffer_fini(&one->out_tail);
		buffer_fini(&one->err_tail);
		if (one->clean)
			stored(w, one, OK, o); /* there is nothing to keep */
		else
			put_status(w, one, true, o);
	} else if (one->state > SPOOLED_ENDED) {
		one->repeat_us = UINT64_MAX;
	}
}

/* --- running --- */

void run_started(struct worker *w, struct spooled *one, int32_t pid, struct outbox *o)
{
	must(one->state == SPOOLED_TAKEN || one->state == SPOOLED_STARTING);
	bool found = one->state == SPOOLED_TAKEN;

	one->state = SPOOLED_RUNNING;
	one->unstarted = false;
	one->began_wall_us =
		found ? 0 : w->wall_us; /* only its keeper knows it then, and says so at its end */
	if (one->spooled && one->token == 0) { /* one that is found there alone has not begun */
		outbox_drop_lazy(o, spool_name(one->attempt, "order").s);
		one->spooled = false;
	}
	buffer_fini(&one->secrets);
	outbox_log(o, LOG_LEVEL_INFO, "job %s: job=%s attempt=%u pid=%d",
		   found ? "found running" : "started", id_text(one->attempt.job).s,
		   one->attempt.number, (int)pid);
	run_report(w, one, o);
}

static uint64_t read_tail(struct worker *w, const struct spooled *one, const char *file,
			  uint64_t size, struct outbox *o)
{
	uint64_t len = size < OUTPUT_TAIL_MAX ? size : OUTPUT_TAIL_MAX;

	if (len == 0)
		return 0;
	outbox_read(o, spool_name(one->attempt, file).s, size - len, (uint32_t)len, ++w->token);
	return w->token;
}

void run_sweep(struct spooled *one, struct outbox *o)
{
	if (one->fresh && !one->clean)
		outbox_empty(o, spool_name(one->attempt, "work").s);
	one->fresh = false;
}

/* Its tails are read: it is told at once. What the spool needs of it is written when the director has its result, or when
 * nobody took that for a while. */
static void closed(struct worker *w, struct spooled *one, struct outbox *o)
{
	uint64_t took_ms = one->ended_wall_us > one->began_wall_us
				   ? (one->ended_wall_us - one->began_wall_us) / 1000
				   : 0;

	must(one->state == SPOOLED_CLOSING);
	if (one->out_token != 0 || one->err_token != 0)
		return;
	one->state = one->lost ? SPOOLED_LOST : SPOOLED_ENDED;
	one->repeat_us = one->lost ? UINT64_MAX : w->now_us + REPEAT_US;
	one->sync_us = w->now_us + SYNC_AFTER_US;
	buffer_fini(&one->order);
	buffer_fini(&one->secrets);
	run_sweep(one, o);
	outbox_log(o, LOG_LEVEL_INFO,
		   "job ended: job=%s attempt=%u code=%d seconds=%llu.%03llu%s%s%s",
		   id_text(one->attempt.job).s, one->attempt.number, (int)one->code,
		   (unsigned long long)(took_ms / 1000), (unsigned long long)(took_ms % 1000),
		   one->why[0] == '\0' ? "" : " why=\"", one->why, one->why[0] == '\0' ? "" : "\"");
	if (one->lost) { /* the inventory, shown anew, says so; the answer to an older one does not count */
		put_status(w, one, true, o);
		bond_took(&w->bond);
		bond_loosen(&w->bond, w->now_us);
	} else {
		run_report(w, one, o);
	}
}

void run_ended(struct worker *w, struct spooled *one, struct outbox *o)
{
	must(run_holds_slot(one));
	one->state = SPOOLED_CLOSING;
	one->token = 0;
	one->bytes = one->clean ? 0 : remains_bytes(w, one);
	one->out_token = read_tail(w, one, "out", one->out_size, o);
	one->err_token = read_tail(w, one, "err", one->err_size, o);
	follow_more(&w->follow, one->attempt);
	closed(w, one, o);
}

/* The end was wished before it began. */
static void end_unstarted(struct worker *w, struct spooled *one, uint64_t wall_us, struct outbox *o)
{
	one->code = CODE_UNSTARTED;
	one->began_wall_us = wall_us;
	one->ended_wall_us = wall_us;
	snprintf(one->why, sizeof(one->why), "%.*s before it began", (int)sizeof(one->end_why),
		 one->end_why);
	run_ended(w, one, o);
}

/* --- disk --- */

void run_disk(struct worker *w, const struct event *e, struct outbox *o)
{
	char why[128];
	uint32_t i = w->spool.rests;

	while (i < w->spool.count &&
	       (w->spool.at[i]->token == 0 || w->spool.at[i]->token != e->disk.token))
		i++;
	if (i == w->spool.count)
		return;
	struct spooled *one = w->spool.at[i];
	one->token = 0;
	if (one->state >= SPOOLED_ENDED) {
		stored(w, one, e->disk.err, o);
	} else if (one->state == SPOOLED_WRITING && e->disk.err == OK) {
		one->state = SPOOLED_TAKEN;
		run_report(w, one, o);
	} else if (e->disk.err != OK && one->unstarted && one->state <= SPOOLED_TAKEN) {
		snprintf(why, sizeof(why), "its order could not be spooled: %s",
			 err_text(e->disk.err));
		run_give_back(w, one, why, o);
	}
	w->disk_failed = e->disk.err != OK;
	if (e->disk.err == ERR_NO_SPACE) /* last: `one` may be what goes */
		remains_make_room(w, o);
}

void run_read(struct worker *w, const struct event *e, struct outbox *o)
{
	for (uint32_t i = w->spool.rests; i < w->spool.count; i++) {
		struct spooled *one = w->spool.at[i];
		bool out = one->out_token == e->read.token;

		if (one->state != SPOOLED_CLOSING || (!out && one->err_token != e->read.token))
			continue;
		struct buffer *tail = out ? &one->out_tail : &one->err_tail;
		buffer_clear(tail);
		if (e->read.err == ERR_NOT_FOUND && one->why[0] == '\0')
			snprintf(one->why, sizeof(one->why),
				 "its output was removed from the spool");
		if (e->read.err == OK && buffer_add(tail, e->read.body) != OK)
			buffer_clear(
				tail); /* more than was asked for: none is better than a wrong one */
		*(out ? &one->out_token : &one->err_token) = 0;
		closed(w, one, o);
		return;
	}
}

/* --- every turn --- */

/* Its end is not on the disk yet, nor on its way there. */
static bool is_unstored(const struct spooled *one)
{
	return one->state >= SPOOLED_ENDED && one->state <= SPOOLED_LOST && one->token == 0;
}

void run_shown(struct worker *w)
{
	for (uint32_t i = 0; i < w->spool.count; i++)
		if (w->spool.at[i]->state == SPOOLED_LOST)
			w->spool.at[i]->shown_us = w->now_us;
}

/* One without a process measures all but the starting of one. */
static void begin(struct worker *w, struct spooled *one, uint64_t wall_us, struct outbox *o)
{
	if (!one->noop) {
		keep_spawn(w, one, o);
		return;
	}
	one->began_wall_us = wall_us;
	one->ended_wall_us = wall_us;
	run_ended(w, one, o);
}

static void advance(struct worker *w, struct spooled *one, uint64_t wall_us, struct outbox *o)
{
	if (one->state == SPOOLED_TAKEN && worker_synced(w)) {
		if (w->ends && one->unstarted)
			run_give_back(w, one, "its worker is stopped", o);
		else if (one->end_asked && one->unstarted)
			end_unstarted(w, one, wall_us, o);
		else if (one->unstarted && keep_is_whole(w) && w->now_us >= one->retry_us &&
			 bond_lease_runs(&w->bond, w->now_us))
			begin(w, one, wall_us, o);
		if (one->state == SPOOLED_TAKEN && one->unstarted && !one->spooled)
			put_order(w, one, o);
	}
	if ((one->state == SPOOLED_RUNNING || one->state == SPOOLED_STARTING) && one->end_asked &&
	    !one->end_said && w->keeper == KEEPER_KNOWN && worker_synced(w))
		keep_kill(w, one, o);
	if (one->state == SPOOLED_LOST && one->shown_us > 0 && w->bond.obeys &&
	    w->now_us >= one->shown_us + SHOWN_US)
		one->over = true;
	if (is_unstored(one) && w->now_us >= one->sync_us)
		put_status(w, one, one->lost, o);
	if (one->state >= SPOOLED_ENDED && w->bond.obeys && worker_synced(w) &&
	    w->now_us >= one->repeat_us) {
		one->repeat_us = w->now_us + REPEAT_US;
		run_report(w, one, o);
	}
}

void run_turn(struct worker *w, struct outbox *o)
{
	for (uint32_t i = w->spool.rests; i < w->spool.count; i++)
		advance(w, w->spool.at[i], w->wall_us, o);
	spool_rest(&w->spool);
}

uint64_t run_deadline_us(const struct worker *w)
{
	uint64_t least = UINT64_MAX;

	for (uint32_t i = w->spool.rests; i < w->spool.count; i++) {
		const struct spooled *one = w->spool.at[i];
		uint64_t due = UINT64_MAX;

		if (one->state >= SPOOLED_ENDED && w->bond.obeys && worker_synced(w))
			due = one->repeat_us;
		else if (one->state == SPOOLED_TAKEN && one->retry_us > w->now_us)
			due = one->retry_us;
		if (is_unstored(one) && one->sync_us < due)
			due = one->sync_us;
		if (due < least)
			least = due;
	}
	return least;
}
