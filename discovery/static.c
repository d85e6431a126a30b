/* Name resolution and retry scheduling for seed lists. */
#include "discovery/static.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/backoff.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/config/config.h"
#include "core/proto/node_info.h"
#include "core/proto/status_values.h"
#include "discovery/candidate.h"
#include "discovery/status.h"

#define RETRY_MIN_MS       250u
#define RETRY_MAX_MS       10000u /* while alone */
#define RETRY_JOINED_MS    40000u /* the maximum after a join */
#define RESOLVE_TIMEOUT_US 30000000u
#define TOKEN_SHIFT        32
/* Warn after this long without a join: the list may be wrong. */
#define WARNING_DELAY_US    15000000u
#define WARNING_INTERVAL_US 600000000u /* and repeat the warning at this interval */

void seed_list_init(struct seed_list *s, const struct discovery_config *config,
		    const char *mechanism, uint32_t list_id)
{
	*s = (struct seed_list){.config = config,
				.mechanism = mechanism,
				.last_token = (uint64_t)list_id << TOKEN_SHIFT};
	rng_init(&s->rng, config->rng_seed + list_id);
}

static const struct seed *find_seed(const struct seed_list *s, const struct host_spec *host)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (host_spec_equal(&s->seeds[i].host, host))
			return &s->seeds[i];
	return NULL;
}

static struct seed make_seed(struct seed_list *s, const struct host_spec *host, uint64_t now_us)
{
	struct seed seed = {.host = *host, .backoff_ms = RETRY_MIN_MS};

	if (!host->name[0])
		seed.addrs[seed.addr_count++] = host->addr;
	/* Add jitter, so that nodes that start together do not all query DNS at once. */
	seed.due_us = now_us + rng_below(&s->rng, RETRY_MIN_MS * 200ull + 1);
	return seed;
}

bool seed_list_set(struct seed_list *s, const struct host_spec *hosts, uint32_t count,
		   uint64_t now_us)
{
	bool changed = count != s->count;
	struct seed *seeds;

	must(count <= SEEDS_MAX);
	for (uint32_t i = 0; i < count; i++)
		changed = changed || !host_spec_equal(&s->seeds[i].host, &hosts[i]);
	seeds = changed ? calloc(count + 1, sizeof(*seeds)) : NULL;
	if (!seeds)
		return false;
	for (uint32_t i = 0; i < count; i++) {
		const struct seed *old = find_seed(s, &hosts[i]);

		seeds[i] = old ? *old : make_seed(s, &hosts[i], now_us);
	}
	free(s->seeds);
	s->seeds = seeds;
	s->count = count;
	return true;
}

void seed_list_parse(struct seed_list *s, const char *text, uint64_t now_us)
{
	struct host_spec hosts[SEEDS_MAX];
	char item[CONFIG_HOST_MAX + 1];
	uint32_t count = 0;

	for (struct bytes next; config_next_item(&text, &next);) {
		must(next.len <= CONFIG_HOST_MAX);
		must(count < SEEDS_MAX);
		bytes_to_string(next, item, sizeof(item));
		must_ok(host_spec_parse(item, s->config->default_port, &hosts[count++]));
	}
	(void)seed_list_set(s, hosts, count, now_us);
	must(s->count == count);
}

void seed_list_fini(struct seed_list *s)
{
	free(s->seeds);
	s->seeds = NULL;
	s->count = 0;
}

/* Emit the next SEED_EMIT_MAX addresses of the seed, in round-robin order. */
static void emit_candidates(struct seed_list *s, struct seed *seed, struct outbox *outbox)
{
	uint32_t emitted = 0;

	for (uint32_t i = 0; i < seed->addr_count && emitted < SEED_EMIT_MAX && !seed->is_self;
	     i++) {
		struct addr addr = seed->addrs[seed->cursor++ % seed->addr_count];

		if (candidate_is_self(s->config, addr))
			continue;
		candidate_emit(s->config, addr, ROLE_SCHEDULER | ROLE_WORKER, outbox);
		emitted++;
	}
	seed->cursor = seed->addr_count ? seed->cursor % seed->addr_count : 0;
}

/* Wait between half and all of the backoff, then double it. */
static void schedule_retry(struct seed_list *s, struct seed *seed, uint64_t now_us)
{
	uint32_t max_ms = s->joined ? RETRY_JOINED_MS : RETRY_MAX_MS;

	if (seed->joined) {
		seed->backoff_ms = RETRY_JOINED_MS;
		seed->cursor = 0; /* SRV results have the preferred targets first */
	}
	seed->state = SEED_WAITING;
	seed->due_us = now_us + backoff_jitter(&s->rng, seed->backoff_ms) * 1000;
	seed->backoff_ms = backoff_next(seed->backoff_ms, 0, max_ms);
}

static void try_seed(struct seed_list *s, struct seed *seed, uint64_t now_us, struct outbox *outbox)
{
	must(seed->state == SEED_WAITING);
	if (!seed->host.name[0]) {
		emit_candidates(s, seed, outbox);
		schedule_retry(s, seed, now_us);
		return;
	}
	seed->state = SEED_RESOLVING;
	seed->token = ++s->last_token;
	seed->due_us = now_us + RESOLVE_TIMEOUT_US;
	outbox_resolve(outbox, seed->token, seed->host.name, seed->host.port);
}

/* Here ERR_UNREACHABLE refers to the name server, not to the seed. */
static const char *error_text(enum err err)
{
	return err == ERR_UNREACHABLE ? "no name server answers" : err_text(err);
}

/* Log only the first failure after a success. */
static void record_failure(struct seed *seed, enum err err, struct outbox *outbox)
{
	must(err != OK);
	if (seed->error == OK)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "seed not resolved, retrying: seed=%s error=\"%s\" "
			   "addresses_kept=%u",
			   seed->host.name, error_text(err), seed->addr_count);
	seed->error = err;
}

/* Keep the addresses of this node's family, since it cannot reach the others. If there are none,
 * keep all. */
static uint32_t filter_by_family(const struct seed_list *s, const struct event *event,
				 struct addr out[RESOLVED_ADDRS_MAX])
{
	uint32_t count = 0;

	must(event->resolved.count <= RESOLVED_ADDRS_MAX);
	for (uint32_t i = 0; i < event->resolved.count; i++)
		if (event->resolved.addrs[i].family == s->config->self.family)
			out[count++] = event->resolved.addrs[i];
	if (count > 0)
		return count;
	memcpy(out, event->resolved.addrs, event->resolved.count * sizeof(*out));
	return event->resolved.count;
}

/* Debian and Ubuntu resolve a machine's own name to 127.0.1.1, where its node does not listen. */
static struct addr map_own_name(const struct discovery_config *config, struct addr addr)
{
	const struct addr own = addr_with_port(config->self, addr.port);

	return addr_is_loopback(addr) && !addr_is_loopback(own) && candidate_is_self(config, own)
		       ? own
		       : addr;
}

/* SRV results stay in priority order. Other results have the same order on every node, so start at
 * a random one to spread the load. */
static void record_addresses(struct seed_list *s, struct seed *seed, const struct event *event,
			     struct outbox *outbox)
{
	struct addr addrs[RESOLVED_ADDRS_MAX];
	uint32_t total = filter_by_family(s, event, addrs);
	uint32_t from = host_spec_is_srv(&seed->host) ? 0 : (uint32_t)rng_below(&s->rng, total);

	seed->addr_count = total < SEED_ADDRS_MAX ? total : SEED_ADDRS_MAX;
	for (uint32_t i = 0; i < seed->addr_count; i++)
		seed->addrs[i] = map_own_name(s->config, addrs[(from + i) % total]);
	seed->last_response_us = event->now_us;
	if (seed->error != OK)
		outbox_log(outbox, LOG_LEVEL_INFO, "seed resolved again: seed=%s addresses=%u",
			   seed->host.name, seed->addr_count);
	seed->error = OK;
}

static bool seed_is_self(const struct seed_list *s, const struct seed *seed)
{
	for (uint32_t i = 0; i < seed->addr_count; i++)
		if (!candidate_is_self(s->config, seed->addrs[i]))
			return seed->is_self;
	return seed->addr_count > 0;
}

/* A scheduler whose list contains only itself may be the first node of a cluster. */
static void warn_if_alone(struct seed_list *s, uint64_t now_us, struct outbox *outbox)
{
	const struct seed *other = NULL;
	uint32_t others = 0;

	if (s->next_warning_us == 0)
		s->next_warning_us = now_us + WARNING_DELAY_US;
	if (s->joined || now_us < s->next_warning_us)
		return;
	s->next_warning_us = now_us + WARNING_INTERVAL_US;
	for (uint32_t i = s->count; i-- > 0;) {
		if (seed_is_self(s, &s->seeds[i]))
			continue;
		other = &s->seeds[i];
		others++;
	}
	/* A command reports the last warning as the cause, and this one names none. */
	if (others > 0 && s->config->searching)
		return;
	if (others > 0)
		outbox_log(
			outbox, LOG_LEVEL_WARN,
			"no node found yet, trying on: mechanism=%s asked=%u first=%s; if those "
			"machines have been replaced, name a current member instead; to see what "
			"keeps it apart: witan doctor",
			s->mechanism, others, host_spec_text(&other->host).s);
	else if (s->count > 0 && !(s->config->roles & ROLE_SCHEDULER))
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "no node to join: the seed %s is this node itself, at %s; name another "
			   "machine, by an address or name that this one does not have too",
			   host_spec_text(&s->seeds[0].host).s, addr_text(s->config->self).s);
}

void seed_list_wake(struct seed_list *s, uint64_t now_us, struct outbox *outbox)
{
	warn_if_alone(s, now_us, outbox);
	for (uint32_t i = 0; i < s->count; i++) {
		struct seed *seed = &s->seeds[i];

		if (now_us < seed->due_us)
			continue;
		if (seed->state == SEED_WAITING) {
			try_seed(s, seed, now_us, outbox);
			continue;
		}
		record_failure(seed, ERR_TIMEOUT, outbox);
		emit_candidates(s, seed, outbox);
		schedule_retry(s, seed, now_us);
	}
}

void seed_list_handle_resolved(struct seed_list *s, const struct event *event,
			       struct outbox *outbox)
{
	struct seed *seed = NULL;

	must(event->kind == EVENT_RESOLVED);
	for (uint32_t i = 0; i < s->count && !seed; i++)
		if (s->seeds[i].state == SEED_RESOLVING &&
		    s->seeds[i].token == event->resolved.token)
			seed = &s->seeds[i];
	if (!seed)
		return; /* another list's lookup, or one that timed out */
	if (event->resolved.err == OK && event->resolved.count > 0)
		record_addresses(s, seed, event, outbox);
	else
		record_failure(seed,
			       event->resolved.err == OK ? ERR_NOT_FOUND : event->resolved.err,
			       outbox);
	emit_candidates(s, seed, outbox);
	schedule_retry(s, seed, event->now_us);
}

void seed_list_joined(struct seed_list *s, struct addr addr, struct id id, uint64_t now_us)
{
	bool is_self = id_equal(id, s->config->id);

	s->joined = s->joined || !is_self;
	for (uint32_t i = 0; i < s->count; i++) {
		struct seed *seed = &s->seeds[i];

		for (uint32_t k = 0; k < seed->addr_count; k++) {
			if (!addr_equal(seed->addrs[k], addr))
				continue;
			/* A name can resolve to other nodes as well as this one, so keep using
			 * it. */
			seed->is_self = seed->is_self || (is_self && !seed->host.name[0]);
			if (is_self)
				continue;
			seed->last_response_us = now_us;
			if (!seed->joined && seed->state == SEED_WAITING) {
				seed->joined = true;
				schedule_retry(s, seed, now_us);
			}
			seed->joined = true;
		}
	}
}

uint64_t seed_list_deadline_us(const struct seed_list *s)
{
	const bool warns = s->count > 0 && !s->joined && s->next_warning_us != 0;
	uint64_t earliest_us = warns ? s->next_warning_us : UINT64_MAX;

	for (uint32_t i = 0; i < s->count; i++)
		earliest_us = min_u64(earliest_us, s->seeds[i].due_us);
	return earliest_us;
}

/* The error of the last lookup, or else that of a connection to one of the addresses. */
static const char *seed_error(const struct seed_list *s, const struct seed *seed,
			      char text[DISCOVERY_ERROR_MAX])
{
	const struct discovery_config *config = s->config;

	if (seed->error != OK)
		return error_text(seed->error);
	for (uint32_t i = 0; config->describe_failure && i < seed->addr_count; i++)
		if (config->describe_failure(config->context, seed->addrs[i], text))
			return text;
	return "";
}

bool seed_list_describe_failure(const struct seed_list *s, char out[DISCOVERY_ERROR_MAX])
{
	char text[DISCOVERY_ERROR_MAX];
	uint32_t count = 0;

	out[0] = '\0';
	for (uint32_t i = 0; i < s->count && !s->joined; i++) {
		const struct seed *seed = &s->seeds[i];

		if (seed_is_self(s, seed))
			continue;
		count++;
		const char *error = seed_error(s, seed, text);

		if (error[0] && !out[0])
			text_append(out, DISCOVERY_ERROR_MAX, "%s", host_spec_text(&seed->host).s);
	}
	if (out[0] && count > 1)
		text_append(out, DISCOVERY_ERROR_MAX, " and %u more", count - 1);
	return out[0] != '\0';
}

void seed_list_status(const struct seed_list *s, uint64_t now_us, struct listing_builder *listing)
{
	for (uint32_t i = 0; i < s->count; i++) {
		const struct seed *seed = &s->seeds[i];
		const char *state = seed->joined ? "joined" : DISCOVERY_TEXT_TRYING;
		char error[DISCOVERY_ERROR_MAX];

		if (seed_is_self(s, seed))
			state = DISCOVERY_TEXT_SELF;
		else if (seed->state == SEED_RESOLVING)
			state = DISCOVERY_TEXT_RESOLVING;
		discovery_status_add(listing,
				     (struct discovery_status){s->mechanism,
							       host_spec_text(&seed->host).s, state,
							       seed->last_response_us, seed->due_us,
							       seed_error(s, seed, error)},
				     now_us);
	}
}
