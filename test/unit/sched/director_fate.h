/* What goes its way while a seed decides what happens: workers and their leases, in director_world.h. */
#pragma once

#include "sched/shared/job/records/state_key.h"
#include "test/unit/sched/director_world.h"

static bool read_job(struct world *w, struct id id, struct job *out)
{
	struct state_key key = state_key_job(id);
	struct bytes value;

	return kv_get(w->kv, state_key_bytes(&key), &value) == OK && job_decode(value, out) == OK;
}

/* A worker whose lease is over ends what it runs, and one that is attached asks for the next. */
static void keep_leases(struct world *w, bool asks)
{
	for (int i = 0; i < WORKERS; i++) {
		struct fake *f = &w->worker[i];

		for (uint32_t k = 0; k < f->count; k++)
			if (f->lease_us <= w->now_us && f->held[k].state == HELD_RUNNING)
				f->held[k].state = HELD_ENDED;
		if (asks && f->connected && f->attached)
			fake_ask(w, f);
	}
	world_pump(w);
}

/* Results are reported until they are acknowledged. Not good: their code is the attempt's number. */
static void repeat_reports(struct world *w, bool good)
{
	for (int i = 0; i < WORKERS; i++) {
		struct fake *f = &w->worker[i];

		for (uint32_t k = 0; k < f->count; k++)
			if (f->held[k].state == HELD_ENDED)
				fake_report(w, f, f->held[k].attempt, REPORT_ENDED,
					    good ? 0 : (int32_t)f->held[k].attempt.number);
	}
	world_pump(w);
}

/* All that runs; it is reported with the next ones. */
static void end_all(struct world *w)
{
	for (int i = 0; i < WORKERS; i++)
		for (uint32_t k = 0; k < w->worker[i].count; k++)
			if (w->worker[i].held[k].state == HELD_RUNNING)
				w->worker[i].held[k].state = HELD_ENDED;
}

static void pass(struct world *w, uint64_t us)
{
	for (uint64_t at = 0; at < us; at += SECOND / 5) {
		world_pass(w, SECOND / 5);
		keep_leases(w, at % (2 * SECOND) == 0);
	}
}

/* The agent starts again: what its keeper ran goes on. Or the machine does: nothing goes on. */
static void restart(struct world *w, int i, bool machine)
{
	struct fake *f = &w->worker[i];

	world_cut(w, i);
	f->boot++;
	if (machine) {
		f->machine_boot[1]++;
		f->lease_us = 0;
		for (uint32_t n = f->count; n > 0; n--)
			if (f->held[n - 1].state != HELD_ENDED)
				f->held[n - 1] = f->held[--f->count];
	}
	world_connect(w, i);
}
