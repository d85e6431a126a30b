/* The calendar under fire: entries every five seconds, and each minute the director is killed. Each time of each entry must
 * have its one job; and how late is it begun? */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/services.h"
#include "sched/shared/calendar/calendar.h"
#include "sched/shared/job/file/service.h"
#include "test/sim/sim.h"

#define SECOND_US  UINT64_C(1000000)
#define EVERY_S    5
#define HOSTS      13u
#define SCHEDULERS 3u
#define SLOTS      256u
#define LAGS       10001u /* by the millisecond; the last holds all above */
#define LAG_GOAL   50u    /* ms, of 99 in a hundred */

struct times {
	bool faults;
	int64_t *last; /* of each entry; 0: none yet */
	uint64_t jobs, missed, doubled, started;
	uint32_t accepted[LAGS], began[LAGS];
};

static void note(uint32_t lags[LAGS], uint64_t wall_us, int64_t at)
{
	uint64_t at_us = (uint64_t)at * SECOND_US;
	uint64_t ms = wall_us > at_us ? (wall_us - at_us) / 1000 : 0;

	lags[ms < LAGS ? ms : LAGS - 1]++;
}

static uint32_t percentile(const uint32_t lags[LAGS], uint64_t all, uint64_t permille)
{
	uint64_t seen = 0;

	for (uint32_t ms = 0; ms < LAGS; ms++)
		if ((seen += lags[ms]) * 1000 >= all * permille)
			return ms;
	return LAGS;
}

void calendar_committed(struct sim *s, struct host *h, struct bytes name, struct bytes value)
{
	struct times *t = s->times;
	struct fired_record fired;
	char text[NAME_MAX_LEN + 1] = "";
	int64_t *last;

	if (!t || value.len == 0)
		return;
	enum err err = fired_record_decode(value, &fired);
	must(err == OK && name.len < sizeof(text));
	memcpy(text, name.data, name.len);
	last = &t->last[strtoul(text + 1, NULL, 10)];
	if (id_is_none(fired.job)) {
		t->missed += fired.reason[0] != '\0';
		return; /* it was put */
	}
	if (*last) {
		t->jobs++;
		t->doubled += fired.time_s <= *last;
		t->missed +=
			fired.time_s > *last ? (uint64_t)(fired.time_s - *last) / EVERY_S - 1 : 0;
		note(t->accepted, host_wall_us(s, h), fired.time_s);
	}
	*last = fired.time_s;
}

void calendar_born(struct sim *s, struct host *h, const struct job *job)
{
	static const char mark[] = "WITAN_SCHEDULED=";
	const uint8_t *env;
	char text[24];
	uint64_t us;

	if (!s->times || job->attempt > 1)
		return;
	env = memmem(job->spec.env.data, job->spec.env.len, mark, strlen(mark));
	must(env);
	snprintf(text, sizeof(text), "%.20s", (const char *)env + strlen(mark));
	enum err err = text_to_time(text, &us);
	must(err == OK);
	s->times->started++;
	note(s->times->began, host_wall_us(s, h), (int64_t)(us / SECOND_US));
}

static void put_service(struct sim *s, struct host *h)
{
	struct service_request a = {.name = "tick", .text = BYTES("[job]\nrun = work 1 0\n")};
	struct buffer b;

	buffer_init(&b, FRAME_MAX);
	enum err err = service_request_encode(&a, &b);
	must(err == OK);
	person_asks(s, h, RPC_SERVICE_PUT, &b);
	buffer_fini(&b);
}

/* Spread over the seconds, as a calendar of many hands is. */
static void put_entry(struct sim *s, struct host *h, uint32_t i)
{
	struct calendar_record row = {.zone_name = "UTC",
				      .service = "tick",
				      .settings = BYTES("\x90"),
				      .catchup = s->times->faults ? CATCHUP_ALL : CATCHUP_LAST};
	char name[16];
	struct buffer b;

	snprintf(name, sizeof(name), "e%u", i);
	snprintf(row.cron, sizeof(row.cron), "%u/%u * * * * *", i % EVERY_S, EVERY_S);
	buffer_init(&b, FRAME_MAX);
	struct calendar_put_request message = {.record = row};

	snprintf(message.name, sizeof(message.name), "%s", name);
	enum err err = calendar_put_request_encode(&message, &b);
	must(err == OK);
	person_asks(s, h, RPC_CALENDAR_PUT, &b);
	buffer_fini(&b);
}

static bool form(struct sim *s, uint32_t entries)
{
	struct host *h;

	for (uint32_t i = 1; i <= s->hosts; i++) {
		if (!s->times->faults)
			s->host[i - 1].config.slots = SLOTS;
		sim_later(s, i * 1000, (struct happening){.kind = HAPPEN_START, .host = i});
	}
	if (!sim_run(s, s->now_us + 10 * SECOND_US) || !(h = check_director(s)))
		return false;
	put_service(s, h);
	if (!sim_run(s, s->now_us + SECOND_US))
		return false;
	for (uint32_t i = 0; i < entries; i++) {
		put_entry(s, h, i);
		if (i % 100 == 99 && !sim_run(s, s->now_us + SECOND_US / 10))
			return false;
	}
	return sim_run(s, s->now_us + 2 * EVERY_S * SECOND_US);
}

static bool live(struct sim *s, uint64_t seconds)
{
	struct host *h = NULL;
	uint64_t began = s->now_us;

	for (uint64_t i = 1; i <= seconds; i++) {
		if (i % 60 == 30 && (!sim_run(s, s->now_us + rng_below(&s->rng, SECOND_US)) ||
				     !(h = check_director(s))))
			return false;
		if (i % 60 == 30)
			host_kill(s, h);
		if (!sim_run(s, began + i * SECOND_US))
			return false;
		if (i % 60 == 45 && h)
			host_start(s, h);
	}
	return true;
}

/* All that chaos has, clocks set by hours with it: what was missed is made up for, to the last. */
static bool live_badly(struct sim *s, uint64_t seconds)
{
	uint64_t until = s->now_us + seconds * SECOND_US;

	chaos_begin(s, until);
	if (!sim_run(s, until + 13 * SECOND_US))
		return false;
	chaos_heal(s);
	return sim_run(s, s->now_us + 400 * SECOND_US);
}

static void show_lags(const struct times *t, uint32_t entries)
{
	printf("figure calendar.%u.accepted p50 %u ms, p99 %u ms, p99.9 %u ms\n", entries,
	       percentile(t->accepted, t->jobs, 500), percentile(t->accepted, t->jobs, 990),
	       percentile(t->accepted, t->jobs, 999));
	printf("figure calendar.%u.started p50 %u ms, p99 %u ms, p99.9 %u ms\n", entries,
	       percentile(t->began, t->started, 500), percentile(t->began, t->started, 990),
	       percentile(t->began, t->started, 999));
}

int calendar(uint64_t seed, uint32_t entries, uint64_t seconds, bool faults, bool loud)
{
	struct sim *s = sim_open(seed, faults ? 5 : HOSTS, SCHEDULERS);
	struct times *t = calloc(1, sizeof(*t));
	uint32_t silent = 0;

	must(t && entries > 0 && entries <= CALENDAR_MAX);
	t->last = calloc(entries, sizeof(*t->last));
	must(t->last);
	s->times = t;
	t->faults = faults;
	s->loud = loud;
	if (faults)
		chaos_vary(s);
	bool good = form(s, entries) && (faults ? live_badly(s, seconds) : live(s, seconds)) &&
		    check_director(s);
	for (uint32_t i = 0; good && i < entries; i++)
		silent += (uint64_t)t->last[i] * SECOND_US + 2 * EVERY_S * SECOND_US <
			  host_wall_us(s, check_director(s));
	if (s->broken)
		printf("%s: %s\n", s->broken, s->broken_text);
	printf("figure calendar.%u.jobs %llu in %llu s, started %llu\n", entries,
	       (unsigned long long)t->jobs, (unsigned long long)seconds,
	       (unsigned long long)t->started);
	printf("figure calendar.%u.missed %llu\n", entries, (unsigned long long)t->missed + silent);
	printf("figure calendar.%u.doubled %llu\n", entries, (unsigned long long)t->doubled);
	if (!faults)
		show_lags(t, entries);
	good = good && t->jobs > 0 && t->missed + silent + t->doubled == 0 &&
	       (faults || percentile(t->began, t->started, 990) <= LAG_GOAL);
	s->times = NULL;
	sim_close(s);
	free(t->last);
	free(t);
	return !good;
}
