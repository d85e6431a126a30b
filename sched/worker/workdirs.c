/* The worker and the directories that steps share: made with an order, asked about while nobody uses them, removed. */
#include "core/base/must.h"
#include "sched/worker/internal.h"

#define ASK_US UINT64_C(60000000)

/* A step of its job is here: from its order to its end. */
static bool is_used(const struct worker *w, const struct home *home)
{
	for (uint32_t i = w->spool.rests; i < w->spool.count; i++) {
		const struct spooled *one = w->spool.at[i];

		if (id_same(one->attempt.job, home->job) && one->state <= SPOOLED_CLOSING)
			return true;
	}
	return false;
}

const char *home_refusal(const struct worker *w, const struct order *order)
{
	if (order->run == 0 || order->begins ||
	    homes_find(&w->homes, order->attempt.job, order->run))
		return NULL;
	return KEEPER_WHY_DIRECTORY;
}

void home_used(struct worker *w, struct id job, uint32_t run)
{
	homes_add(&w->homes, job, run)->idle_us = 0;
}

static void remove_home(struct worker *w, struct home *home, struct outbox *o)
{
	outbox_drop_lazy(o, home_name(home->job, home->run).s);
	homes_drop(&w->homes, home);
}

void home_reported(struct worker *w, const struct reported *r, struct outbox *o)
{
	for (uint32_t i = w->homes.count; r->over && i-- > 0;) {
		struct home *home = &w->homes.at[i];

		if (id_same(home->job, r->attempt.job) && home->run <= r->attempt.number &&
		    !is_used(w, home))
			remove_home(w, home, o);
	}
}

static void ask(struct worker *w, const struct home *home, struct outbox *o)
{
	struct report r = {.node = w->self,
			   .attempt = {.job = home->job, .step = STEPS_MAX, .number = home->run},
			   .kind = REPORT_KEEPS};

	buffer_clear(&w->scratch);
	enum err err = report_put(&r, &w->scratch);
	must(err == OK);
	outbox_post(o, &w->bond.director, PURPOSE_RPC, FRAME_REPORT, 0, buffer_bytes(&w->scratch));
}

void home_turn(struct worker *w, struct outbox *o)
{
	struct home *surplus;

	for (uint32_t i = 0; i < w->homes.count; i++) {
		struct home *home = &w->homes.at[i];

		if (home->idle_us == 0 && !is_used(w, home)) {
			home->idle_us = w->now_us;
			home->ask_us = w->now_us + ASK_US;
		}
		if (home->idle_us && w->now_us >= home->ask_us && w->bond.obeys &&
		    worker_synced(w)) {
			home->ask_us = w->now_us + ASK_US;
			ask(w, home, o);
		}
	}
	while (keep_is_whole(w) && (surplus = homes_surplus(&w->homes))) {
		if (is_used(w, surplus)) /* after a start all are taken for idle */
			surplus->idle_us = 0;
		else
			remove_home(w, surplus, o);
	}
}

uint64_t home_deadline_us(const struct worker *w)
{
	uint64_t least = UINT64_MAX;

	for (uint32_t i = 0; i < w->homes.count && w->bond.obeys && worker_synced(w); i++)
		if (w->homes.at[i].idle_us && w->homes.at[i].ask_us < least)
			least = w->homes.at[i].ask_us;
	return least;
}

static void found(void *with, const char *name)
{
	struct worker *w = with;
	struct id job;
	uint32_t run;

	if (home_parse(name, &job, &run) != OK)
		return;
	homes_add(&w->homes, job, run)->idle_us = 1; /* asked about as soon as somebody is obeyed */
}

enum err home_read(struct worker *w, const struct disk *disk)
{
	enum err err = disk->list(disk->self, "spool", found, w);

	return err == ERR_NOT_FOUND ? OK : err;
}
