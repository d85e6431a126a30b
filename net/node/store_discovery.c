/* Polls and updates the contact list. */
#include "net/node/store_discovery.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/backoff.h"
#include "core/base/must.h"
#include "core/base/rng.h"
#include "core/proto/node_info.h"
#include "core/proto/status_values.h"
#include "discovery/candidate.h"
#include "discovery/status.h"
#include "net/node/contact_list.h"
#include "net/node/database_open.h"

#define REQUEST_TIMEOUT_MS 10000u
#define BACKOFF_INITIAL_MS 1000u
#define BACKOFF_MAX_MS     30000u
/* Unlisted workers are many, and all notice the loss of the last scheduler together. */
#define UNLISTED_BACKOFF_INITIAL_MS 30000u
#define UNLISTED_BACKOFF_MAX_MS     300000u
#define UNLISTED_INTERVAL_MS        3600000u
/* Further ids are not tracked, which only costs an early poll or a late removal. */
#define ID_SET_MAX 64u

enum poll_phase { PHASE_WAITING, PHASE_READING, PHASE_WRITE_DUE, PHASE_WRITING };

struct id_set {
	uint32_t count;
	struct id ids[ID_SET_MAX];
};

struct store_discovery {
	struct discovery_extension base;
	struct discovery_config config;
	const struct config *settings;
	const struct keyring *keyring;
	struct database *database;
	enum store_discovery_mode mode;
	struct rng rng;
	uint64_t now_us, wall_us;

	enum poll_phase phase;
	uint64_t due_us, answered_us;
	uint32_t backoff_ms;
	struct contact_list_key
		key;          /* of the last request; a conversion to secure mode changes it */
	struct buffer record; /* as last read */
	struct contact_list contacts;
	char error[DATABASE_MESSAGE_MAX];

	bool joined;
	struct id_set schedulers; /* other live ones */
	struct id_set departed;   /* to be removed from the list */
};

static void id_set_update(struct id_set *set, struct id id, bool present)
{
	uint32_t i = 0;

	while (i < set->count && !id_equal(set->ids[i], id))
		i++;
	if (i < set->count && !present)
		set->ids[i] = set->ids[--set->count];
	else if (i == set->count && present && i < ID_SET_MAX)
		set->ids[set->count++] = id;
}

/* ---- timing ---- */

static bool is_scheduler(const struct store_discovery *d)
{
	return (d->config.roles & ROLE_SCHEDULER) != 0;
}

static bool is_unlisted_member(const struct store_discovery *d)
{
	return d->joined && !is_scheduler(d) && !contact_list_find(&d->contacts, d->config.id);
}

static bool is_searching(const struct store_discovery *d)
{
	return is_scheduler(d) ? !d->joined : d->schedulers.count == 0;
}

static uint32_t regular_interval_ms(const struct store_discovery *d)
{
	const uint64_t interval_us = d->settings->discovery_every_s * UINT64_C(1000000);

	if (is_unlisted_member(d))
		return UNLISTED_INTERVAL_MS;
	return (uint32_t)((interval_us < CONTACT_RENEW_US ? interval_us : CONTACT_RENEW_US) / 1000);
}

static void schedule_poll(struct store_discovery *d, bool retry)
{
	const bool unlisted = is_unlisted_member(d);
	const uint32_t min_ms = unlisted ? UNLISTED_BACKOFF_INITIAL_MS : BACKOFF_INITIAL_MS;
	const uint32_t max_ms = unlisted ? UNLISTED_BACKOFF_MAX_MS : BACKOFF_MAX_MS;
	uint32_t ms = regular_interval_ms(d);

	if (retry || is_searching(d))
		d->backoff_ms = ms = backoff_next(d->backoff_ms, min_ms, max_ms);
	else
		d->backoff_ms = 0;
	d->phase = PHASE_WAITING;
	d->due_us = d->now_us + backoff_jitter(&d->rng, ms) * 1000;
}

/* ---- results ---- */

static void finish_poll(struct store_discovery *d, struct outbox *outbox)
{
	if (d->answered_us == 0 || d->error[0])
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "store discovery answered: addresses=%u target=\"%s\"",
			   d->contacts.count, d->database->name);
	d->answered_us = d->now_us;
	d->error[0] = '\0';
	schedule_poll(d, false);
}

static void fail_poll(struct store_discovery *d, const char *message, struct outbox *outbox)
{
	if (!d->error[0])
		outbox_log(outbox, LOG_LEVEL_WARN, "store discovery failed, retrying: %s", message);
	snprintf(d->error, sizeof(d->error), "%s", message);
	schedule_poll(d, true);
}

/* The newest come first: they are the most likely to be alive. */
static void emit_candidates(const struct store_discovery *d, struct outbox *outbox)
{
	for (uint32_t i = d->contacts.count; i-- > 0;) {
		const struct contact *contact = &d->contacts.items[i];

		if (!id_equal(contact->node, d->config.id) &&
		    candidate_is_dialable(contact->addr) &&
		    !candidate_is_self(&d->config, contact->addr))
			candidate_emit(&d->config, contact->addr, contact->roles, outbox);
	}
}

static bool update_contacts(struct store_discovery *d)
{
	const struct contact self = {d->config.id, d->config.self, d->config.roles, d->wall_us};
	bool changed = false;

	for (uint32_t i = 0; i < d->departed.count; i++)
		changed |= contact_list_remove(&d->contacts, d->departed.ids[i]);
	if (!changed)
		d->departed.count = 0;
	return contact_list_register(&d->contacts, &self) || changed;
}

static void handle_read(struct store_discovery *d, const struct database_result *result,
			struct outbox *outbox)
{
	buffer_clear(&d->record);
	d->contacts.count = 0;
	if (result->record_count > 0 &&
	    (buffer_append(&d->record, result->records[0].value) != OK ||
	     contact_list_open(buffer_bytes(&d->record), d->keyring, &d->contacts) != OK))
		outbox_log(outbox, LOG_LEVEL_WARN, "ignoring a damaged contact list in %s",
			   d->database->name);
	emit_candidates(d, outbox);
	if (d->mode == STORE_DISCOVERY_REGISTER && update_contacts(d))
		d->phase = PHASE_WRITE_DUE;
	else
		finish_poll(d, outbox);
}

static void handle_write(struct store_discovery *d, const struct database_result *result,
			 struct outbox *outbox)
{
	if (result->status == DATABASE_OK) {
		d->departed.count = 0;
		finish_poll(d, outbox);
		return;
	}
	if (result->status == DATABASE_CONFLICT) {
		schedule_poll(d, true);
		return;
	}
	contact_list_remove(&d->contacts, d->config.id);
	/* Workers may have read-only credentials. */
	if (result->status == DATABASE_PERMISSION && !is_scheduler(d))
		finish_poll(d, outbox);
	else
		fail_poll(d, result->message, outbox);
}

static void on_result(void *context, const struct database_result *result, struct outbox *outbox)
{
	struct store_discovery *d = context;

	if (d->phase == PHASE_WRITING) {
		handle_write(d, result, outbox);
	} else if (result->status == DATABASE_OK) {
		handle_read(d, result, outbox);
	} else {
		emit_candidates(d, outbox);
		fail_poll(d, result->message, outbox);
	}
}

/* ---- events ---- */

static void send_request(struct store_discovery *d, enum poll_phase phase, struct outbox *outbox)
{
	const struct contact_list_key key = contact_list_key(d->keyring);
	struct database_request request = {.operation = DATABASE_GET,
					   .timeout_ms = REQUEST_TIMEOUT_MS,
					   .key = bytes_str(key.s)};
	AUTO_BUFFER value = BUFFER_INIT(DATABASE_VALUE_MAX);

	if (phase == PHASE_WRITING) {
		contact_list_seal(&d->contacts, d->keyring, &value);
		request.operation = DATABASE_SWAP;
		request.expected = buffer_bytes(&d->record);
		request.value = buffer_bytes(&value);
	}
	d->key = key;
	d->phase = phase;
	d->due_us = UINT64_MAX;
	d->database->ops->submit(d->database, &request, d->now_us, d->wall_us, outbox);
}

static bool take_key_change(struct store_discovery *d)
{
	const struct contact_list_key previous = d->key;

	d->key = contact_list_key(d->keyring);
	return previous.s[0] && strcmp(previous.s, d->key.s) != 0;
}

static void handle_member(struct store_discovery *d, const struct notification *notification)
{
	const struct node_info *info = notification->member.info;
	const enum member_state state = notification->member.state;
	const bool live = state == MEMBER_ALIVE || state == MEMBER_SUSPECT;
	const bool was_searching = is_searching(d);

	if (notification->member.view != VIEW_ALL || id_equal(info->id, d->config.id))
		return;
	d->joined |= live;
	id_set_update(&d->schedulers, info->id, live && (info->roles & ROLE_SCHEDULER));
	id_set_update(&d->departed, info->id, !live);
	/* In a conversion, each member announces its new certificate. */
	if (d->phase == PHASE_WAITING && !was_searching && (is_searching(d) || take_key_change(d)))
		schedule_poll(d, true);
}

static void step(struct discovery_extension *self, const struct event *event, struct outbox *outbox)
{
	struct store_discovery *d = (struct store_discovery *)self;

	d->now_us = event->now_us;
	d->wall_us = event->wall_us;
	if (event->kind == EVENT_NOTIFICATION && event->notification.kind == NOTIFY_MEMBER)
		handle_member(d, &event->notification);
	else if (event->kind == EVENT_FETCHED)
		d->database->ops->step(d->database, event, outbox);
	else if (event->kind == EVENT_WAKE)
		d->database->ops->turn(d->database, d->now_us, d->wall_us, outbox);
	if (d->phase == PHASE_WRITE_DUE)
		send_request(d, PHASE_WRITING, outbox);
	else if (event->kind == EVENT_WAKE && d->due_us <= d->now_us)
		send_request(d, PHASE_READING, outbox);
}

static uint64_t deadline_us(const struct discovery_extension *self)
{
	const struct store_discovery *d = (const struct store_discovery *)self;
	const uint64_t database_us = d->database->ops->deadline_us(d->database);

	return database_us < d->due_us ? database_us : d->due_us;
}

static const char *state_text(const struct store_discovery *d)
{
	if (d->error[0])
		return "failed";
	if (d->answered_us == 0)
		return DISCOVERY_TEXT_ASKING;
	return d->joined ? "joined" : "waiting";
}

static void list_status(const struct discovery_extension *self, uint64_t now_us,
			struct listing_builder *listing)
{
	const struct store_discovery *d = (const struct store_discovery *)self;
	const uint64_t next_us = d->phase == PHASE_WAITING ? d->due_us : now_us;

	discovery_status_add(listing,
			     (struct discovery_status){"store", d->database->name, state_text(d),
						       d->answered_us, next_us, d->error},
			     now_us);
}

static void close_discovery(struct discovery_extension *self)
{
	struct store_discovery *d = (struct store_discovery *)self;

	d->database->ops->close(d->database);
	buffer_fini(&d->record);
	free(d);
}

struct discovery_extension *store_discovery_open(const struct discovery_config *config,
						 const struct config *settings,
						 const struct keyring *keyring,
						 struct database *database,
						 enum store_discovery_mode mode)
{
	struct store_discovery *d = must_malloc(sizeof(*d));

	*d = (struct store_discovery){
		.base = {step, deadline_us, list_status, close_discovery},
		.config = *config,
		.settings = settings,
		.keyring = keyring,
		.database = database,
		.mode = mode,
	};
	rng_init(&d->rng, config->rng_seed);
	buffer_init(&d->record, DATABASE_VALUE_MAX);
	database->on_result = on_result;
	database->context = d;
	return &d->base;
}

void store_discovery_configure(struct discovery_config *config, const struct config *settings,
			       const struct keyring *keyring,
			       const char *(*get_env)(const char *name),
			       enum store_discovery_mode mode)
{
	if (settings->discovery & DISCOVER_STORE)
		config->extension = store_discovery_open(
			config, settings, keyring,
			database_open(settings, keyring->cluster, get_env, config->rng_seed), mode);
}
