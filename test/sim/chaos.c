/* Faults by dice: what a bad week does to a cluster, in ten minutes. */
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "net/node/internal.h"
#include "test/sim/database.h"
#include "test/sim/mix.h"
#include "test/sim/restarts.h"
#include "test/sim/sim.h"

static struct host *any(struct sim *s)
{
	return &s->host[rng_below(&s->rng, s->hosts)];
}

/* Half of the times whoever directs: there it hurts. */
static struct host *anybody(struct sim *s)
{
	struct host *director = rng_below(&s->rng, 2) ? check_director(s) : NULL;

	return director ? director : any(s);
}

/* A cluster as some operator has configured it, and what its bad week is like. */
void chaos_vary(struct sim *s)
{
	static const uint32_t leases[] = {60, 12, 4, 4};
	static const uint64_t gaps_ms[] = {12000, 12000, 3000, 45000};
	static const uint32_t every_ms[] = {2000, 2000, 1000, 500};
	uint32_t lease_s = leases[rng_below(&s->rng, 4)];
	uint64_t dice = rng_below(&s->rng, 4);

	s->chaos_gap_us = gaps_ms[rng_below(&s->rng, 4)] * 1000;
	s->wish.every_us = every_ms[rng_below(&s->rng, 4)] * UINT64_C(1000);
	/* Work that outlives a cut and a lease; but there are only so many slots. */
	s->wish.long_ms = lease_s * (lease_s == 60 ? UINT64_C(1500) : UINT64_C(4000));
	if (s->wish.every_us < s->wish.long_ms * 20)
		s->wish.every_us = s->wish.long_ms * 20;
	s->wish.weight = rng_below(&s->rng, 4) == 0 ? 6000 : 0;
	s->wish.own_keys = s->wall_jumps = rng_below(&s->rng, 3) == 0;
	s->snapshot_every = dice == 0 ? 16384 : dice == 1 ? 65536 : 0;
	s->dead_keep_ms = rng_below(&s->rng, 2) ? 30000 : 0;
	s->forge_permille = rng_below(&s->rng, 2) ? 20 : 0;
	s->clocks_differ = true;
	for (uint32_t i = 0; i < s->hosts; i++) {
		host_set_clock(s, &s->host[i]);
		s->host[i].config.lease_s = lease_s;
		s->host[i].config.kill_after_s = lease_s > 20 ? 10 : lease_s / 4;
		s->host[i].config.outage_grace_s = s->seed % 5 == 0 ? 0 : 4 * lease_s;
		s->host[i].config.planned_outage_grace_s = 6 * lease_s;
		s->host[i].config.hold_timeout_s = 120; /* of one that never comes back */
	}
}

void chaos_begin(struct sim *s, uint64_t until_us)
{
	s->chaos_until_us = until_us;
	sim_later(s, 5000000, (struct happening){.kind = HAPPEN_CHAOS});
	duty_begin(s);
	crier_begin(s);
}

/* In one life of eight machines come back with an old disk, as far as it counts their lives. No dice are thrown: the other
 * seven stay as they were. */
static void power_lost(struct sim *s, struct host *h)
{
	host_power(s, h);
	if (s->seed % 8 == 2)
		disk_put_back(h, 1 + h->life % 4);
}

/* In one life of seven spools do not last, whether the agent lives or is dead. */
static void tidy(struct sim *s, struct host *h)
{
	if (s->seed % 7 == 5)
		disk_tidy(s, h);
}

static void restart_later(struct sim *s, struct host *h)
{
	sim_later(s, rng_between(&s->rng, 50000, 20000000),
		  (struct happening){.kind = HAPPEN_START, .host = h->index});
}

static void end_later(struct sim *s, enum chaos what, const struct host *h, uint64_t most_us)
{
	sim_later(s, rng_between(&s->rng, most_us / 20, most_us),
		  (struct happening){.kind = HAPPEN_CHAOS, .a = what, .b = h->index});
}

/* Every host falls on one side. */
static void partition(struct sim *s)
{
	bool side[HOSTS_MAX];

	for (uint32_t i = 0; i < s->hosts; i++)
		side[i] = rng_below(&s->rng, 2);
	for (uint32_t a = 0; a < s->hosts; a++)
		for (uint32_t b = 0; b < s->hosts; b++)
			if (a != b && side[a] != side[b])
				wire_cut(s, a + 1, b + 1, true);
}

/* One host hears nobody, or nobody hears it, or both. */
static void isolate(struct sim *s, struct host *h)
{
	uint64_t ways = 1 + rng_below(&s->rng, 3);

	for (uint32_t b = 1; b <= s->hosts; b++) {
		if (ways & 1)
			wire_cut(s, h->index, b, true);
		if (ways & 2)
			wire_cut(s, b, h->index, true);
	}
	end_later(s, CHAOS_JOIN_AGAIN, h, h->config.lease_s * UINT64_C(2500000));
}

static void join_again(struct sim *s, struct host *h)
{
	for (uint32_t b = 1; b <= s->hosts; b++) {
		wire_cut(s, h->index, b, false);
		wire_cut(s, b, h->index, false);
	}
}

void chaos_mend(struct sim *s)
{
	for (uint32_t a = 1; a <= s->hosts; a++)
		for (uint32_t b = 1; b <= s->hosts; b++)
			wire_cut(s, a, b, false);
	s->loss_permille = 0;
	s->duplicate_permille = 0;
	s->delay_min_us = 100;
	s->delay_max_us = 600;
}

void chaos_raise(struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++)
		if (!s->host[i].node)
			sim_later(s, 1000, (struct happening){.kind = HAPPEN_START, .host = i + 1});
}

void chaos_heal(struct sim *s)
{
	chaos_mend(s);
	s->forge_permille = 0;
	for (uint32_t i = 0; i < s->hosts; i++) {
		disk_full(&s->host[i], false);
		disk_slow(&s->host[i], 0);
	}
	chaos_raise(s);
}

static void all_lose_power(struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		host_power(s, &s->host[i]);
		restart_later(s, &s->host[i]);
	}
}

/* Orders are under way: those whom they reach sleep, some for longer than their lease. */
static void workers_sleep(struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		struct host *h = &s->host[i];
		if (!(h->config.role & ROLE_SCHEDULER) && rng_below(&s->rng, 2))
			host_freeze(
				s, h,
				rng_between(&s->rng, 50000, h->config.lease_s * UINT64_C(2200000)));
	}
}

static void strike(struct sim *s)
{
	if (rng_below(&s->rng, 2))
		all_lose_power(s);
	else
		workers_sleep(s);
}

static void wall_jumps(struct sim *s, struct host *h)
{
	if (s->wall_jumps)
		h->wall_offset_us = rng_between(&s->rng, 0, UINT64_C(7200000000));
}

/* Network jitter. One run in three also has slow networks, and slow or hung disks. */
static void add_delay(struct sim *s, struct host *h)
{
	s->delay_min_us = 100;
	s->delay_max_us = rng_between(&s->rng, 600, 80000);
	if (s->seed % 3 != 0)
		return;
	switch (rng_below(&s->rng, 3)) {
	case 0:
		s->delay_min_us = rng_between(&s->rng, 100000, 1000000);
		s->delay_max_us += s->delay_min_us;
		break;
	case 1:
		disk_slow(h, rng_between(&s->rng, 100000, 1000000));
		break;
	default:
		disk_hang(h, s->now_us + rng_between(&s->rng, 1000000, 40000000));
		break;
	}
}

/* A planned outage. One host is cut off once it has its extension. */
static void stop_schedulers(struct sim *s)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		struct host *h = &s->host[i];

		if (!h->node || !(h->config.role & ROLE_SCHEDULER))
			continue;
		host_signal(s, h, SIGNAL_STOP);
		restart_later(s, h);
	}
	sim_later(s, 2000000, (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_ISOLATE});
}

/* A case of a_fault() whose kind the seed has not left out. The last two repair the network. */
static uint64_t draw_fault(struct sim *s)
{
	static const enum mix_option kinds[] = {
		[0] = MIX_KILLS,  [1] = MIX_KILLS,       [2] = MIX_KILLS,        [3] = MIX_POWER,
		[4] = MIX_POWER,  [5] = MIX_KILLS,       [6] = MIX_KILLS,        [7] = MIX_PAUSES,
		[8] = MIX_PAUSES, [9] = MIX_CUTS,        [10] = MIX_CUTS,        [11] = MIX_CUTS,
		[12] = MIX_CUTS,  [13] = MIX_CUTS,       [14] = MIX_DELAYS,      [15] = MIX_DELAYS,
		[16] = MIX_STOPS, [17] = MIX_FULL_DISKS, [18] = MIX_CLOCK_STEPS, [19] = MIX_RACES,
		[20] = MIX_RACES, [21] = MIX_RACES,      [22] = MIX_RACES};
	const size_t count = sizeof(kinds) / sizeof(*kinds);
	uint64_t fault = rng_below(&s->rng, count + 2);

	while (fault < count && mix_omits(s, kinds[fault]))
		fault = rng_below(&s->rng, count + 2);
	if (fault < count)
		mix_count(s, kinds[fault]);
	return fault;
}

static void a_fault(struct sim *s)
{
	struct host *h = anybody(s);

	switch (draw_fault(s)) {
	case 0:
	case 1:
	case 2:
		host_kill(s, h);
		tidy(s, h);
		restart_later(s, h);
		break;
	case 3:
	case 4:
		power_lost(s, h);
		restart_later(s, h);
		break;
	case 5:
	case 6:
		keeper_kill(s, h);
		break;
	case 7:
		host_freeze(s, h, rng_between(&s->rng, 50000, 10000000));
		break;
	case 8:
		host_pause(s, h,
			   rng_between(&s->rng, 50000, h->config.lease_s * UINT64_C(2000000)));
		break;
	case 9:
		tidy(s, h);
		wire_cut(s, h->index, any(s)->index, true);
		break;
	case 10:
	case 11:
	case 12:
		isolate(s, h);
		break;
	case 13:
		partition(s);
		break;
	case 14:
		s->loss_permille = (uint32_t)rng_below(&s->rng, 300);
		s->duplicate_permille = (uint32_t)rng_below(&s->rng, 100);
		break;
	case 15:
		add_delay(s, h);
		break;
	case 16:
		if (rng_below(&s->rng, 3) == 0) {
			if (s->seed % 2)
				drill(s, h);
			else
				switch_over(s, h, "");
		} else if (s->seed % 3 == 1) {
			stop_schedulers(s);
		} else if (h->node) {
			host_signal(s, h, SIGNAL_STOP);
			restart_later(s, h);
		}
		break;
	case 17:
		disk_full(h, true);
		end_later(s, CHAOS_SPACE, h, 30000000);
		break;
	case 18:
		wall_jumps(s, h);
		break;
	case 19:
		s->strike = true;
		break;
	case 20:
	case 21:
		s->ambush = true;
		break;
	case 22:
		ambush_old_ties(s, h);
		break;
	default:
		chaos_mend(s);
		break;
	}
}

static void schedule_refusal(struct sim *s)
{
	sim_later(s, rng_between(&s->refusal_rng, 1000000, 40000000),
		  (struct happening){.kind = HAPPEN_CHAOS, .a = CHAOS_REFUSAL});
}

void chaos_add_refusals(struct sim *s)
{
	rng_init(&s->refusal_rng, ~s->seed);
	schedule_refusal(s);
}

/* It meets a running agent, or the next one, which may also have lost its spool. */
static void refuse_an_agent(struct sim *s)
{
	struct host *h = &s->host[rng_below(&s->refusal_rng, s->hosts)];

	if (rng_below(&s->refusal_rng, 2)) {
		host_kill(s, h);
		tidy(s, h);
		restart_later(s, h);
	}
	keeper_refuse_agent(s, h);
	schedule_refusal(s);
}

void chaos_happens(struct sim *s, const struct happening *what)
{
	if (what->a == CHAOS_JOIN_AGAIN)
		join_again(s, &s->host[what->b - 1]);
	else if (what->a == CHAOS_SPACE)
		disk_full(&s->host[what->b - 1], false);
	else if (what->a == CHAOS_ISOLATE && s->now_us < s->chaos_until_us)
		isolate(s, any(s));
	else if (what->a == CHAOS_STRIKE)
		strike(s);
	else if (what->a == CHAOS_CHANGE)
		change_happens(s);
	else if (what->a == CHAOS_AMBUSH)
		ambush_happens(s, &s->host[what->b - 1]);
	else if (what->a == CHAOS_ALONE)
		ambush_alone(s, &s->host[what->b - 1]);
	else if (what->a == CHAOS_DUTY)
		duty_happens(s);
	else if (what->a == CHAOS_CRY)
		crier_happens(s);
	else if (what->a == CHAOS_REFUSAL && s->now_us < s->chaos_until_us)
		refuse_an_agent(s);
	else if (what->a == CHAOS_STOP_AGENT || what->a == CHAOS_START_AGENT)
		restarts_happen(s, what);
	if (what->a != CHAOS_NEXT)
		return;
	if (s->now_us >= s->chaos_until_us) {
		chaos_heal(s);
		return;
	}
	a_fault(s);
	if (s->database && !mix_omits(s, MIX_DATABASE_FAULTS) && rng_below(&s->rng, 3) == 0) {
		mix_count(s, MIX_DATABASE_FAULTS);
		sim_database_random_fault(s, anybody(s));
	}
	sim_later(s, rng_between(&s->rng, 200000, s->chaos_gap_us),
		  (struct happening){.kind = HAPPEN_CHAOS});
}
