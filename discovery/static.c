#include "discovery/static.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "discovery/candidate.h"
#include "discovery/status.h"

#define ANSWER_MAX_US 30000000u /* a resolver that is silent this long has failed */
#define TOKEN_SHIFT   32
#define ALONE_US      15000000u  /* nobody joined for so long: the list may be wrong */
#define SAY_US        600000000u /* and said again: somebody may have to act */

void static_init(struct statics *s, const struct discovery_config *config, const char *mechanism,
		 uint32_t which)
{
	must(config->retry_low_ms > 1);
	must(config->retry_low_ms <= config->retry_high_ms);
	must(config->retry_high_ms <= config->retry_joined_ms);

	*s = (struct statics){.config = config,
			      .mechanism = mechanism,
			      .questions = (uint64_t)which << TOKEN_SHIFT};
	rng_init(&s->rng, config->seed + which);
}

static const struct seed *seed_of(const struct statics *s, const struct target *target)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (target_same(&s->seed[i].target, target))
			return &s->seed[i];
	return NULL;
}

static struct seed seed_new(struct statics *s, const struct target *target, uint64_t now_us)
{
	struct seed d = {.target = *target, .wait_ms = s->config->retry_low_ms};

	if (!target->name[0])
		d.addr[d.count++] = target->addr;
	/* A fleet that starts together must not ask the same name in one instant. */
	d.due_us = now_us + rng_below(&s->rng, s->config->retry_low_ms * 200ull + 1);
	return d;
}

bool static_set(struct statics *s, const struct target *list, uint32_t count, uint64_t now_us)
{
	bool changed = count != s->count;
	struct seed *seed;

	must(count <= SEEDS_MAX);
	for (uint32_t i = 0; i < count; i++)
		changed = changed || !target_same(&s->seed[i].target, &list[i]);
	seed = changed ? calloc(count + 1, sizeof(*seed)) : NULL;
	if (!seed)
		return false;
	for (uint32_t i = 0; i < count; i++) {
		const struct seed *old = seed_of(s, &list[i]);

		seed[i] = old ? *old : seed_new(s, &list[i], now_us);
	}
	free(s->seed);
	s->seed = seed;
	s->count = count;
	return true;
}

bool static_read(struct statics *s, const char *text, uint64_t now_us)
{
	struct target list[SEEDS_MAX];
	char item[CONFIG_HOST_MAX + 1];
	uint32_t count = 0;

	while (*text) {
		size_t len = strcspn(text, ",");

		must(len <= CONFIG_HOST_MAX);
		must(count < SEEDS_MAX);
		memcpy(item, text, len);
		item[len] = '\0';
		must(target_parse(item, s->config->port, &list[count++]) == OK);
		text += len + (text[len] == ',');
	}
	(void)static_set(s, list, count, now_us);
	return s->count == count;
}

void static_fini(struct statics *s)
{
	free(s->seed);
	s->seed = NULL;
	s->count = 0;
}

/* Up to SEED_GIVEN_MAX of its addresses, behind those given last. */
static void seed_give(struct statics *s, struct seed *d, struct outbox *outbox)
{
	uint32_t given = 0;

	for (uint32_t i = 0; i < d->count && given < SEED_GIVEN_MAX && !d->self; i++) {
		struct addr a = d->addr[d->next++ % d->count];

		if (candidate_is_self(s->config, a))
			continue;
		candidate_tell(s->config, a, ROLE_SCHEDULER | ROLE_WORKER, outbox);
		given++;
	}
	d->next = d->count ? d->next % d->count : 0;
}

/* The next try: between half of the wait and all of it from now; then the wait doubles. */
static void seed_wait(struct statics *s, struct seed *d, uint64_t now_us)
{
	uint32_t most = s->joined ? s->config->retry_joined_ms : s->config->retry_high_ms;

	if (d->joined) {
		d->wait_ms = s->config->retry_joined_ms;
		d->next = 0; /* of a service the first ones are the preferred */
	}
	d->state = SEED_WAITING;
	d->due_us = now_us + rng_between(&s->rng, d->wait_ms / 2, d->wait_ms) * 1000;
	d->wait_ms = d->wait_ms > most / 2 ? most : d->wait_ms * 2;
}

static void seed_try(struct statics *s, struct seed *d, uint64_t now_us, struct outbox *outbox)
{
	must(d->state == SEED_WAITING);
	if (!d->target.name[0]) {
		seed_give(s, d, outbox);
		seed_wait(s, d, now_us);
		return;
	}
	d->state = SEED_ASKING;
	d->token = ++s->questions;
	d->due_us = now_us + ANSWER_MAX_US;
	outbox_resolve(outbox, d->token, d->target.name, d->target.port);
}

/* That a name has no answer is not said of the node behind it. */
static const char *error_text(enum err err)
{
	return err == ERR_UNREACHABLE ? "no name server answers" : err_text(err);
}

/* Said once, then silence until it changes. */
static void seed_failed(struct seed *d, enum err err, struct outbox *outbox)
{
	must(err != OK);
	if (d->error == OK)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "seed not resolved, trying on: seed=%s error=\"%s\" addresses_kept=%u",
			   d->target.name, error_text(err), d->count);
	d->error = err;
}

/* Nodes of one family can not speak with those of the other: its addresses are dropped, unless there are no others. */
static uint32_t family_choose(const struct statics *s, const struct event *e,
			      struct addr out[RESOLVED_MAX])
{
	uint32_t count = 0;

	must(e->resolved.count <= RESOLVED_MAX);
	for (uint32_t i = 0; i < e->resolved.count; i++)
		if (e->resolved.list[i].family == s->config->self.family)
			out[count++] = e->resolved.list[i];
	if (count > 0)
		return count;
	memcpy(out, e->resolved.list, e->resolved.count * sizeof(*out));
	return e->resolved.count;
}

/* A service's addresses come in the order of its priorities; a name's in one that is the same for every asker. */
static void seed_answered(struct statics *s, struct seed *d, const struct event *e,
			  struct outbox *outbox)
{
	struct addr list[RESOLVED_MAX];
	uint32_t all = family_choose(s, e, list);
	uint32_t from = target_is_service(&d->target) ? 0 : (uint32_t)rng_below(&s->rng, all);

	d->count = all < SEED_ADDRS_MAX ? all : SEED_ADDRS_MAX;
	for (uint32_t i = 0; i < d->count; i++)
		d->addr[i] = list[(from + i) % all];
	d->answered_us = e->now_us;
	if (d->error != OK)
		outbox_log(outbox, LOG_LEVEL_INFO, "seed resolved again: seed=%s addresses=%u",
			   d->target.name, d->count);
	d->error = OK;
}

static bool is_self(const struct statics *s, const struct seed *d)
{
	return d->self || (!d->target.name[0] && candidate_is_self(s->config, d->target.addr));
}

/* One that lists itself alone is where a cluster begins. */
static void complain(struct statics *s, uint64_t now_us, struct outbox *outbox)
{
	const struct seed *other = NULL;
	uint32_t others = 0;

	if (s->say_us == 0)
		s->say_us = now_us + ALONE_US;
	if (s->joined || now_us < s->say_us)
		return;
	s->say_us = now_us + SAY_US;
	for (uint32_t i = s->count; i-- > 0;) {
		if (is_self(s, &s->seed[i]))
			continue;
		other = &s->seed[i];
		others++;
	}
	if (others > 0)
		outbox_log(
			outbox, LOG_LEVEL_WARN,
			"no node found yet, trying on: mechanism=%s asked=%u first=%s; to see what "
			"keeps it apart: witan doctor",
			s->mechanism, others, target_text(&other->target).s);
}

void static_wake(struct statics *s, uint64_t now_us, struct outbox *outbox)
{
	complain(s, now_us, outbox);
	for (uint32_t i = 0; i < s->count; i++) {
		struct seed *d = &s->seed[i];

		if (now_us < d->due_us)
			continue;
		if (d->state == SEED_WAITING) {
			seed_try(s, d, now_us, outbox);
			continue;
		}
		seed_failed(d, ERR_TIMEOUT, outbox);
		seed_give(s, d, outbox);
		seed_wait(s, d, now_us);
	}
}

void static_resolved(struct statics *s, const struct event *event, struct outbox *outbox)
{
	struct seed *d = NULL;

	must(event->kind == EVENT_RESOLVED);
	for (uint32_t i = 0; i < s->count && !d; i++)
		if (s->seed[i].state == SEED_ASKING && s->seed[i].token == event->resolved.token)
			d = &s->seed[i];
	if (!d)
		return; /* too late: asked anew since */
	if (event->resolved.err == OK && event->resolved.count > 0)
		seed_answered(s, d, event, outbox);
	else
		seed_failed(d, event->resolved.err == OK ? ERR_NOT_FOUND : event->resolved.err,
			    outbox);
	seed_give(s, d, outbox);
	seed_wait(s, d, event->now_us);
}

void static_joined(struct statics *s, struct addr a, struct id id, uint64_t now_us)
{
	bool self = id_same(id, s->config->id);

	s->joined = s->joined || !self;
	for (uint32_t i = 0; i < s->count; i++) {
		struct seed *d = &s->seed[i];

		for (uint32_t k = 0; k < d->count; k++) {
			if (!addr_same(d->addr[k], a))
				continue;
			/* A name that stands for many, ourselves among them, is still to be asked. */
			d->self = d->self || (self && !d->target.name[0]);
			if (self)
				continue;
			d->answered_us = now_us;
			if (!d->joined && d->state == SEED_WAITING) {
				d->joined = true;
				seed_wait(s, d, now_us);
			}
			d->joined = true;
		}
	}
}

uint64_t static_deadline_us(const struct statics *s)
{
	uint64_t first = UINT64_MAX;

	for (uint32_t i = 0; i < s->count; i++)
		if (s->seed[i].due_us < first)
			first = s->seed[i].due_us;
	return first;
}

void static_sheet(const struct statics *s, uint64_t now_us, struct sheet *sheet)
{
	for (uint32_t i = 0; i < s->count; i++) {
		const struct seed *d = &s->seed[i];

		sheet_text(sheet, s->mechanism);
		sheet_text(sheet, target_text(&d->target).s);
		if (is_self(s, d))
			sheet_text(sheet, "self");
		else if (d->state == SEED_ASKING)
			sheet_text(sheet, "resolving");
		else
			sheet_text(sheet, d->joined ? "joined" : "trying");
		row_times(sheet, d->answered_us, d->due_us, now_us);
		sheet_text(sheet, d->error == OK ? "" : error_text(d->error));
	}
}
