#include "discovery/discovery.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "discovery/file.h"
#include "discovery/multicast.h"
#include "discovery/poller.h"
#include "discovery/static.h"

/* Lists of targets, by whose number their questions are told apart. */
enum { LIST_STATIC, LIST_NAMES, LIST_FILE };

struct discovery {
	struct discovery_config config;
	struct multicast multicast;
	struct statics statics;
	struct statics names;
	struct file file;
	struct survey survey[]; /* config.clouds of them */
};

struct discovery *discovery_open(const struct discovery_config *config, uint64_t now_us)
{
	struct discovery *d;

	must(!addr_is_none(config->self));
	must(config->self.port != 0);

	must(config->clouds <= CLOUDS_MAX);

	d = calloc(1, sizeof(*d) + config->clouds * sizeof(d->survey[0]));
	if (!d) {
		for (uint32_t i = 0; i < config->clouds; i++)
			config->cloud[i].verbs->close(config->cloud[i].self);
		return NULL;
	}
	d->config = *config;
	for (uint32_t i = 0; i < config->clouds; i++)
		survey_init(&d->survey[i], &d->config, config->cloud[i], i, now_us);
	if (config->multicast)
		multicast_init(&d->multicast, &d->config, now_us);
	static_init(&d->statics, &d->config, "static", LIST_STATIC);
	static_init(&d->names, &d->config, "dns", LIST_NAMES);
	file_init(&d->file, &d->config, LIST_FILE, now_us);
	if ((config->seeds && !static_read(&d->statics, config->seeds, now_us)) ||
	    (config->names && !static_read(&d->names, config->names, now_us))) {
		discovery_close(d);
		return NULL;
	}
	d->config.seeds = d->config.names = d->config.file =
		NULL; /* the caller's, for the open only */
	return d;
}

void discovery_close(struct discovery *d)
{
	if (!d)
		return;
	static_fini(&d->statics);
	static_fini(&d->names);
	file_fini(&d->file);
	for (uint32_t i = 0; i < d->config.clouds; i++)
		survey_fini(&d->survey[i]);
	free(d);
}

static void change_list(struct statics *s, const char *text, uint64_t now_us)
{
	bool read = static_read(s, text ? text : "", now_us);

	must(read);
}

void discovery_change(struct discovery *d, const struct discovery_config *lists, uint64_t now_us)
{
	change_list(&d->statics, lists->seeds, now_us);
	change_list(&d->names, lists->names, now_us);
	file_change(&d->file, lists->file ? lists->file : "", now_us);
	d->config.survey_every_ms = lists->survey_every_ms;
}

static void wake(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	uint64_t now_us = event->now_us;

	if (d->config.multicast)
		multicast_wake(&d->multicast, now_us, outbox);
	static_wake(&d->statics, now_us, outbox);
	static_wake(&d->names, now_us, outbox);
	file_wake(&d->file, now_us, outbox);
	for (uint32_t i = 0; i < d->config.clouds; i++)
		survey_wake(&d->survey[i], event, outbox);
}

static void fetched(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	uint32_t i = 0;

	while (i < d->config.clouds && !survey_fetched(&d->survey[i], event, outbox))
		i++;
}

/* We are in a view with `id`, who can be dialled at `a`. */
static void joined(struct discovery *d, struct addr a, struct id id, uint64_t now_us)
{
	static_joined(&d->statics, a, id, now_us);
	static_joined(&d->names, a, id, now_us);
	static_joined(&d->file.hosts, a, id, now_us);
	if (d->config.multicast && !id_same(id, d->config.id))
		multicast_joined(&d->multicast, now_us);
	for (uint32_t i = 0; i < d->config.clouds && !id_same(id, d->config.id); i++)
		survey_joined(&d->survey[i], now_us);
}

static void told(struct discovery *d, const struct event *event)
{
	const struct tell *tell = &event->tell;

	if (tell->kind == TELL_JOINED)
		joined(d, tell->candidate.addr, tell->candidate.id, event->now_us);
	/* Whoever was dialled has not joined with anybody, and yet is no longer alone. */
	if (tell->kind == TELL_MEMBER && tell->member.state == MEMBER_ALIVE)
		joined(d, tell->member.facts->addr, tell->member.facts->id, event->now_us);
}

/* A token is of one list only. */
static void resolved(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	static_resolved(&d->statics, event, outbox);
	static_resolved(&d->names, event, outbox);
	static_resolved(&d->file.hosts, event, outbox);
}

void discovery_step(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	if (event->kind == EVENT_WAKE)
		wake(d, event, outbox);
	else if (event->kind == EVENT_BEACON && d->config.multicast)
		multicast_hear(&d->multicast, event, outbox);
	else if (event->kind == EVENT_MULTICAST && d->config.multicast)
		multicast_door(&d->multicast, event);
	else if (event->kind == EVENT_READ)
		file_heard(&d->file, event, outbox);
	else if (event->kind == EVENT_RESOLVED)
		resolved(d, event, outbox);
	else if (event->kind == EVENT_FETCHED)
		fetched(d, event, outbox);
	else if (event->kind == EVENT_TELL)
		told(d, event);
}

uint64_t discovery_deadline_us(const struct discovery *d)
{
	const uint64_t each[] = {
		d->config.multicast ? multicast_deadline_us(&d->multicast) : UINT64_MAX,
		static_deadline_us(&d->statics),
		static_deadline_us(&d->names),
		file_deadline_us(&d->file),
	};
	uint64_t first = UINT64_MAX;

	for (size_t i = 0; i < sizeof(each) / sizeof(each[0]); i++)
		first = each[i] < first ? each[i] : first;
	for (uint32_t i = 0; i < d->config.clouds; i++) {
		uint64_t its = survey_deadline_us(&d->survey[i]);

		first = its < first ? its : first;
	}
	return first;
}

void discovery_sheet(const struct discovery *d, uint64_t now_us, struct sheet *s)
{
	static const char *const columns[] = {"mechanism", "target", "state", "answered",
					      "next",      "error",  NULL};

	sheet_init(s, columns, 64u << 10);
	if (d->config.multicast)
		multicast_sheet(&d->multicast, now_us, s);
	static_sheet(&d->statics, now_us, s);
	static_sheet(&d->names, now_us, s);
	file_sheet(&d->file, now_us, s);
	for (uint32_t i = 0; i < d->config.clouds; i++)
		survey_sheet(&d->survey[i], now_us, s);
}
