/* The output of attempts that are over: oldest first it goes when it is too old, too much, or the disk is full. */
#include "core/base/must.h"
#include "sched/worker/internal.h"

#define LOOK_US    UINT64_C(600000000)  /* ten minutes more or less of a week are nothing */
#define DIRECTORY  (UINT64_C(16) << 10) /* order, status and names, in blocks */
#define FULL_SHARE 8u                   /* that much of all goes when the disk is full */
#define DROPS_MAX  64u                  /* in one turn */
#define ROOM_US    UINT64_C(2000000)
#define ROOM_MIN   (UINT64_C(256) << 20) /* left for jobs that run: they write faster than we look */

uint64_t remains_bytes(const struct worker *w, const struct spooled *one)
{
	uint64_t max = w->max_output;
	struct order order;

	if (order_get(buffer_bytes(&one->order), &order) == OK && order.max_output > 0)
		max = order.max_output;
	return (one->out_size < max ? one->out_size : max) +
	       (one->err_size < max ? one->err_size : max) + DIRECTORY;
}

static uint32_t drop_surplus(struct worker *w, uint64_t since_wall_us, uint64_t bytes_max,
			     struct outbox *o)
{
	struct attempt a;
	uint32_t count = 0;

	while (count < DROPS_MAX && spool_surplus(&w->spool, since_wall_us, bytes_max, &a)) {
		outbox_drop_lazy(o, spool_name(a, "").s);
		count++;
	}
	return count;
}

static bool make_room(struct worker *w, uint64_t wanted, const char *how, struct outbox *o)
{
	uint64_t bytes = spool_bytes(&w->spool);

	wanted = wanted > bytes / FULL_SHARE ? wanted : bytes / FULL_SHARE;
	uint32_t count =
		bytes == 0 ? 0 : drop_surplus(w, 0, bytes > wanted ? bytes - wanted : 1, o);
	if (count > 0)
		outbox_log(o, LOG_LEVEL_WARN,
			   "disk is %s: removed the oldest output of ended jobs count=%u", how,
			   count);
	return count > 0;
}

/* Of one that the director knows the end of, but whose status finds no room here: what it wrote itself has that. The attempt stays
 * known. */
static void drop_unstored(struct worker *w, struct outbox *o)
{
	for (uint32_t i = w->spool.rests; i < w->spool.count; i++) {
		struct spooled *one = w->spool.at[i];

		if (one->state != SPOOLED_KEPT || one->token != 0 || one->sync_us == UINT64_MAX ||
		    one->bytes == 0)
			continue;
		outbox_drop_lazy(o, spool_name(one->attempt, "").s);
		one->bytes = 0; /* nothing that would count */
		outbox_log(o, LOG_LEVEL_WARN,
			   "disk is full: removed the output of a job that filled it job=%s",
			   id_text(one->attempt.job).s);
	}
}

void remains_make_room(struct worker *w, struct outbox *o)
{
	if (!make_room(w, 0, "full", o))
		drop_unstored(w, o);
}

/* Jobs write past us, and fail when the disk is full: so room is made before. */
static bool somebody_writes(const struct worker *w)
{
	uint32_t i = w->spool.rests;

	while (i < w->spool.count && !run_holds_slot(w->spool.at[i]))
		i++;
	return i < w->spool.count;
}

static void look_at_room(struct worker *w, struct outbox *o)
{
	if (w->room_token != 0 || w->now_us < w->room_us || !somebody_writes(w))
		return;
	w->room_us = w->now_us + ROOM_US;
	w->room_token = ++w->token;
	outbox_read(o, "spool", 0, 0, w->room_token);
}

bool remains_read(struct worker *w, const struct event *e, struct outbox *o)
{
	if (w->room_token == 0 || e->read.token != w->room_token)
		return false;
	w->room_token = 0;
	/* Of a small disk no more than is kept at most. */
	uint64_t min = w->spool_max > 0 && w->spool_max < ROOM_MIN ? w->spool_max : ROOM_MIN;
	if (e->read.room > 0 && e->read.room < min)
		(void)make_room(w, min - e->read.room, "nearly full", o);
	return true;
}

uint64_t remains_deadline_us(const struct worker *w)
{
	bool looks = w->room_token == 0 && w->room_us < w->remains_us && somebody_writes(w);

	return looks ? w->room_us : w->remains_us;
}

/* Nobody saw the end of what was lost: its output is as old as our knowledge of that. */
static void date_lost(struct worker *w)
{
	for (uint32_t i = 0; i < w->spool.count; i++)
		if (w->spool.at[i]->state == SPOOLED_LOST && w->spool.at[i]->ended_wall_us == 0)
			w->spool.at[i]->ended_wall_us = w->wall_us;
}

void remains_turn(struct worker *w, struct outbox *o)
{
	uint64_t since = w->output_keep_us > 0 && w->wall_us > w->output_keep_us
				 ? w->wall_us - w->output_keep_us
				 : 0;

	look_at_room(w, o);
	if (w->now_us < w->remains_us)
		return;
	date_lost(w);
	w->remains_us = drop_surplus(w, since, w->spool_max, o) == DROPS_MAX ? w->now_us
									     : w->now_us + LOOK_US;
}
