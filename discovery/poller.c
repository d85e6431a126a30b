#include "discovery/poller.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/node_info.h"
#include "discovery/candidate.h"
#include "discovery/status.h"

#define APART_US       2000000u /* between two questions to an API, whose quota a fleet shares */
#define GIVE_LOW_MS    500u     /* while alone: what is known is tried again */
#define GIVE_HIGH_MS   1500u
#define WAIT_FIRST_MS  4000u /* while alone: until the list is asked for anew */
#define WAIT_ALONE_MS  30000u
#define WAIT_FAILED_MS 60000u
#define FLEET_APART_MS 1000u /* between two rounds of a whole fleet that has joined, whoever asks */
#define FLEET_WAIT_MS  3600000u /* and the longest wait of one of it */
#define BUSY_MAX       6u       /* times that one question is asked again */
#define BUSY_FIRST_MS  2000u
#define PAUSE_MAX_MS   600000u  /* whatever an API asks for */
#define GRACE_US       5000000u /* behind a question's own limit */
#define BELL_LEAST_US  1000000u /* to listen for less is not worth a question */
#define TOKEN_SHIFT    32

void survey_init(struct survey *s, const struct discovery_config *config, struct cloud cloud,
		 uint32_t number, uint64_t now_us)
{
	*s = (struct survey){.config = config, .cloud = cloud, .wait_ms = WAIT_FIRST_MS};
	rng_init(&s->rng, config->seed + number);
	buffer_init(&s->held, FETCH_ASK_MAX);
	s->first_token = s->token = (uint64_t)(number + 1) << TOKEN_SHIFT;
	/* A fleet that starts together must not ask in one instant. */
	s->due_us = now_us + rng_below(&s->rng, APART_US);
	s->give_us = s->hold_us = UINT64_MAX;
}

void survey_fini(struct survey *s)
{
	s->cloud.verbs->close(s->cloud.self);
	buffer_fini(&s->held);
}

/* ---- what is known ---- */

/* Its place; l->count: it has none. */
static uint32_t sample_find(const struct sample *l, struct addr a)
{
	uint32_t i = 0;

	while (i < l->count && !addr_same(l->addr[i], a))
		i++;
	return i;
}

static void sample_add(struct sample *l, struct rng *rng, struct addr a)
{
	uint64_t at = l->count;

	if (sample_find(l, a) < l->count)
		return;
	l->seen++;
	if (l->count < SURVEY_KEPT_MAX)
		l->count++;
	else
		at = rng_below(rng, l->seen);
	if (at < SURVEY_KEPT_MAX)
		l->addr[at] = a;
}

static void sample_drop(struct sample *l, struct addr a)
{
	uint32_t at = sample_find(l, a);

	if (at == l->count)
		return;
	l->seen--;
	l->addr[at] = l->addr[--l->count];
}

static void give(struct survey *s)
{
	static const uint8_t roles[SURVEY_KINDS] = {ROLE_SCHEDULER, ROLE_WORKER};

	for (int kind = 0; kind < SURVEY_KINDS; kind++) {
		const struct sample *l = &s->known[kind];
		uint32_t from = l->count > 1 ? (uint32_t)rng_below(&s->rng, l->count) : 0;

		for (uint32_t i = 0; i < l->count && i < SURVEY_GIVEN_MAX; i++)
			candidate_tell(s->config, l->addr[(from + i) % l->count], roles[kind],
				       s->outbox);
	}
	s->give_us = UINT64_MAX;
	if (!s->joined && s->known[SURVEY_SCHEDULERS].count + s->known[SURVEY_WORKERS].count > 0)
		s->give_us = s->now_us + rng_between(&s->rng, GIVE_LOW_MS, GIVE_HIGH_MS) * 1000;
}

/* Half a list is better than none. */
static void give_half(struct survey *s)
{
	for (int kind = 0; kind < SURVEY_KINDS; kind++)
		if (s->known[kind].count == 0)
			s->known[kind] = s->fresh[kind];
	give(s);
}

/* ---- a round ends ---- */

/* After a join: the larger the fleet, the rarer each of it asks; islands meet as soon as anybody asks. */
static uint32_t slow_ms(const struct survey *s)
{
	uint64_t fleet = FLEET_APART_MS * ((uint64_t)s->known[SURVEY_SCHEDULERS].seen +
					   s->known[SURVEY_WORKERS].seen);

	if (fleet > FLEET_WAIT_MS)
		fleet = FLEET_WAIT_MS;
	return fleet > s->config->survey_every_ms ? (uint32_t)fleet : s->config->survey_every_ms;
}

/* Between half of the wait and all of it from now; then the wait doubles. */
static void wait_next(struct survey *s, uint32_t most_ms)
{
	uint64_t ms = rng_between(&s->rng, s->wait_ms / 2, s->wait_ms);

	must(s->state == SURVEY_ASKING);
	if (ms < s->least_ms)
		ms = s->least_ms;
	s->state = SURVEY_WAITING;
	s->hold_us = UINT64_MAX;
	s->due_us = s->now_us + ms * 1000;
	s->wait_ms = s->wait_ms > most_ms / 2 ? most_ms : s->wait_ms * 2;
	s->least_ms = 0;
}

static void say_answered(struct survey *s)
{
	uint32_t seen = s->fresh[SURVEY_SCHEDULERS].seen + s->fresh[SURVEY_WORKERS].seen;
	const char *name = s->cloud.verbs->name;

	if (s->lack[0] && strcmp(s->lack, s->why) != 0)
		outbox_log(s->outbox, LOG_LEVEL_WARN,
			   "%s answered in part, going on with that: addresses=%u missing=\"%s\"",
			   name, seen, s->lack);
	else if (s->why[0] && !s->lack[0])
		outbox_log(s->outbox, LOG_LEVEL_INFO, "%s answered again: addresses=%u", name,
			   seen);
	else if (s->answered_us == 0)
		outbox_log(s->outbox, LOG_LEVEL_INFO, "%s answered: addresses=%u target=\"%s\"",
			   name, seen, s->cloud.verbs->target(s->cloud.self));
}

void survey_end(struct survey *s)
{
	say_answered(s);
	/* What is missing of a list may be all there is of a kind: the last ones are kept then. */
	for (int kind = 0; kind < SURVEY_KINDS; kind++)
		if (!s->lack[0] || s->fresh[kind].count > 0)
			s->known[kind] = s->fresh[kind];
	if (s->why[0] && !s->lack[0])
		s->wait_ms = WAIT_FIRST_MS;
	memcpy(s->why, s->lack, sizeof(s->why));
	s->answered_us = s->now_us;
	if (s->joined)
		s->wait_ms = slow_ms(s);
	wait_next(s, s->joined ? slow_ms(s) : WAIT_ALONE_MS);
	give(s);
}

void survey_lack(struct survey *s, const char *format, ...)
{
	size_t len = strlen(s->lack);
	char what[FETCH_WHY_MAX];
	va_list list;

	va_start(list, format);
	vsnprintf(what, sizeof(what), format, list);
	va_end(list);
	what[strcspn(what, "\r\n")] = '\0';
	/* Every page of a list may say it. */
	if (!strstr(s->lack, what))
		snprintf(s->lack + len, sizeof(s->lack) - len, "%s%s", len > 0 ? "; " : "", what);
}

void survey_fail(struct survey *s, const char *format, ...)
{
	char why[FETCH_WHY_MAX];
	va_list list;

	va_start(list, format);
	vsnprintf(why, sizeof(why), format, list);
	va_end(list);
	why[strcspn(why, "\r\n")] =
		'\0'; /* what an API says may go on with numbers for its own people */
	if (strcmp(why, s->why) != 0)
		outbox_log(s->outbox, LOG_LEVEL_WARN, "%s failed, trying on: %s",
			   s->cloud.verbs->name, why);
	memcpy(s->why, why, sizeof(why));
	s->lack[0] = '\0';
	wait_next(s, s->joined && slow_ms(s) > WAIT_FAILED_MS ? slow_ms(s) : WAIT_FAILED_MS);
	give_half(s);
}

void survey_fail_fetched(struct survey *s, const char *what, const struct fetched *f)
{
	if (f->err == OK)
		survey_fail(s, "%s: HTTP %u", what, f->status);
	else if (f->why.len > 0)
		survey_fail(s, "%s: %.*s", what, (int)f->why.len, (const char *)f->why.at);
	else
		survey_fail(s, "%s: %s", what, err_text(f->err));
}

void survey_pause(struct survey *s, uint32_t ms)
{
	if (ms > PAUSE_MAX_MS)
		ms = PAUSE_MAX_MS;
	if (s->least_ms < ms)
		s->least_ms = ms;
}

bool survey_busy(struct survey *s)
{
	if (s->busy == BUSY_MAX)
		return false;
	survey_pause(s, (uint32_t)rng_between(&s->rng, BUSY_FIRST_MS / 2, BUSY_FIRST_MS)
				<< s->busy);
	s->busy++;
	return true;
}

void survey_retry_after(struct survey *s, struct bytes seconds)
{
	char text[8];
	uint32_t v;

	if (seconds.len == 0 || seconds.len >= sizeof(text))
		return;
	memcpy(text, seconds.at, seconds.len);
	text[seconds.len] = '\0';
	if (text_to_u32(text, &v) == OK)
		survey_pause(s, v > PAUSE_MAX_MS / 1000 ? PAUSE_MAX_MS : v * 1000);
}

/* ---- questions ---- */

static void send_held(struct survey *s)
{
	s->hold_us = UINT64_MAX;
	outbox_fetch(s->outbox, s->token, buffer_bytes(&s->held));
	buffer_clear(&s->held);
}

void survey_ask(struct survey *s, const struct fetch *question)
{
	must(s->state == SURVEY_ASKING);
	must(s->held.len == 0);

	if (s->asked++ >= SURVEY_ASKED_MAX) {
		survey_fail(s, "a list without an end");
		return;
	}
	s->token++;
	if (fetch_put(question, &s->held) != OK) {
		survey_fail(s, "the question is larger than %u bytes", FETCH_ASK_MAX);
		return;
	}
	s->hold_us = s->now_us;
	if (!question->direct) {
		if (s->least_ms == 0)
			s->busy = 0; /* it answered what was asked before */
		s->hold_us += s->least_ms * 1000ull;
		s->least_ms = 0;
		if (s->asked_us > 0 && s->hold_us < s->asked_us + APART_US)
			s->hold_us = s->asked_us + APART_US;
		s->asked_us = s->hold_us;
	}
	s->due_us = s->hold_us + question->max_ms * 1000ull + GRACE_US;
	if (s->hold_us <= s->now_us)
		send_held(s);
	else if (!s->joined)
		give_half(s); /* of a long list the next page takes a while */
}

/* ---- the bell ---- */

void survey_end_until(struct survey *s, struct fetch *bell)
{
	uint64_t at = s->asked_us + APART_US;

	survey_end(s);
	if (at < s->now_us)
		at = s->now_us;
	if (s->joined || s->deaf || at + BELL_LEAST_US > s->due_us)
		return;
	bell->max_ms = (uint32_t)((s->due_us - at) / 1000);
	if (fetch_put(bell, &s->held) != OK)
		return;
	s->bell = ++s->token;
	s->hold_us = s->asked_us = at;
}

/* All who are alone hear the same bell: the longer they have been, the further apart they answer it. */
static void rung(struct survey *s, const struct fetched *f)
{
	uint64_t at = s->now_us + rng_below(&s->rng, s->wait_ms * 250ull);
	bool changed = f->status == 410 || (f->status == 200 && f->values > 0);

	s->bell = 0;
	s->deaf = f->err == OK && f->status == 403;
	if (f->err == OK && changed && at < s->due_us)
		s->due_us = at;
}

static void stop_listening(struct survey *s)
{
	s->bell = 0;
	s->hold_us = UINT64_MAX;
	buffer_clear(&s->held);
}

/* ---- what a cloud has found ---- */

bool survey_found(struct survey *s, struct bytes ip, uint8_t roles)
{
	enum survey_kind kind = roles & ROLE_SCHEDULER ? SURVEY_SCHEDULERS : SURVEY_WORKERS;
	char text[ADDR_TEXT_LEN];
	struct addr a;

	if (ip.len == 0 || ip.len >= sizeof(text))
		return false;
	memcpy(text, ip.at, ip.len);
	text[ip.len] = '\0';
	if (addr_parse(text, s->config->port, &a) != OK)
		return false;
	/* A machine with both kinds of address is met under the kind that this node has. */
	if (!candidate_is_dialable(a) || candidate_is_self(s->config, a) ||
	    a.family != s->config->self.family)
		return true;
	if (kind == SURVEY_SCHEDULERS)
		sample_drop(&s->fresh[SURVEY_WORKERS], a);
	else if (sample_find(&s->fresh[SURVEY_SCHEDULERS], a) < s->fresh[SURVEY_SCHEDULERS].count)
		return true;
	sample_add(&s->fresh[kind], &s->rng, a);
	return true;
}

/* ---- events ---- */

static void lend(struct survey *s, const struct event *e, struct outbox *outbox)
{
	s->outbox = outbox;
	s->now_us = e->now_us;
	s->wall_us = e->wall_us;
}

void survey_wake(struct survey *s, const struct event *event, struct outbox *outbox)
{
	lend(s, event, outbox);
	if (s->now_us >= s->give_us)
		give(s);
	if (s->now_us >= s->hold_us)
		send_held(s);
	if (s->now_us < s->due_us)
		return;
	if (s->state == SURVEY_ASKING) {
		buffer_clear(&s->held);
		survey_fail(s, "no answer in time");
		return;
	}
	stop_listening(s);
	s->state = SURVEY_ASKING;
	s->busy = 0;
	s->asked = 0;
	s->lack[0] = '\0';
	memset(s->fresh, 0, sizeof(s->fresh));
	s->cloud.verbs->begin(s->cloud.self, s);
}

bool survey_fetched(struct survey *s, const struct event *event, struct outbox *outbox)
{
	struct fetched f;
	enum err err;

	must(event->kind == EVENT_FETCHED);
	if (event->fetched.token >> TOKEN_SHIFT != s->first_token >> TOKEN_SHIFT)
		return false;
	if (event->fetched.token != s->token || (s->state == SURVEY_WAITING && s->bell == 0))
		return true; /* too late: given up since */
	lend(s, event, outbox);
	err = fetched_get(event->fetched.body, &f);
	if (s->state == SURVEY_WAITING)
		rung(s, err == OK ? &f : &(struct fetched){.err = err});
	else if (err != OK)
		survey_fail(s, "witan-fetch: %s", err_text(err));
	else
		s->cloud.verbs->answered(s->cloud.self, s, &f);
	return true;
}

void survey_joined(struct survey *s, uint64_t now_us)
{
	if (s->joined)
		return;
	s->joined = true;
	s->give_us = UINT64_MAX;
	if (s->state == SURVEY_WAITING)
		stop_listening(s);
	/* The list is young: the next one is asked for at the slow pace. One that failed is tried on. */
	if (s->state == SURVEY_WAITING && s->why[0] == '\0' && s->answered_us > 0)
		s->due_us = now_us + 1000 * rng_between(&s->rng, slow_ms(s) / 2, slow_ms(s));
}

uint64_t survey_deadline_us(const struct survey *s)
{
	uint64_t first = s->due_us;

	if (s->give_us < first)
		first = s->give_us;
	return s->hold_us < first ? s->hold_us : first;
}

void survey_sheet(const struct survey *s, uint64_t now_us, struct sheet *sheet)
{
	const char *state = s->state == SURVEY_ASKING ? "asking" : "waiting";

	if (s->state == SURVEY_WAITING && s->why[0])
		state = s->lack[0] ? "in part" : "failed";
	else if (s->state == SURVEY_WAITING && s->joined)
		state = "joined";
	sheet_text(sheet, s->cloud.verbs->name);
	sheet_text(sheet, s->cloud.verbs->target(s->cloud.self));
	sheet_text(sheet, state);
	row_times(sheet, s->answered_us, s->due_us, now_us);
	sheet_text(sheet, s->why);
}
