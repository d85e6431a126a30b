/* Dispatches events to the configured discovery mechanisms. */
#include "discovery/discovery.h"

#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "discovery/file.h"
#include "discovery/multicast.h"
#include "discovery/poller.h"
#include "discovery/static.h"

/* List ids, which keep the seed lists' DNS tokens distinct. */
enum { LIST_STATIC, LIST_DNS, LIST_FILE };

struct discovery {
	struct discovery_config config;
	struct multicast multicast;
	struct seed_list seeds;
	struct seed_list dns_names;
	struct seed_file file;
	struct poller pollers[]; /* one per provider */
};

struct discovery *discovery_open(const struct discovery_config *config, uint64_t now_us)
{
	struct discovery *d =
		must_calloc(1, sizeof(*d) + config->provider_count * sizeof(d->pollers[0]));

	must(!addr_is_none(config->self));
	must(config->self.port != 0);

	must(config->provider_count <= DISCOVERY_PROVIDERS_MAX);

	d->config = *config;
	for (uint32_t i = 0; i < config->provider_count; i++)
		poller_init(&d->pollers[i], &d->config, config->providers[i], i, now_us);
	if (config->multicast)
		multicast_init(&d->multicast, &d->config, now_us);
	seed_list_init(&d->seeds, &d->config, "static", LIST_STATIC);
	seed_list_init(&d->dns_names, &d->config, "dns", LIST_DNS);
	seed_file_init(&d->file, &d->config, LIST_FILE);
	discovery_reload(d, config, now_us);
	/* These strings were only borrowed for this call. */
	d->config.seeds = d->config.dns_names = d->config.file = NULL;
	return d;
}

void discovery_close(struct discovery *d)
{
	if (!d)
		return;
	seed_list_fini(&d->seeds);
	seed_list_fini(&d->dns_names);
	seed_file_fini(&d->file);
	for (uint32_t i = 0; i < d->config.provider_count; i++)
		poller_fini(&d->pollers[i]);
	if (d->config.extension)
		d->config.extension->close(d->config.extension);
	free(d);
}

void discovery_reload(struct discovery *d, const struct discovery_config *reloaded, uint64_t now_us)
{
	seed_list_parse(&d->seeds, reloaded->seeds ? reloaded->seeds : "", now_us);
	seed_list_parse(&d->dns_names, reloaded->dns_names ? reloaded->dns_names : "", now_us);
	seed_file_set_path(&d->file, reloaded->file ? reloaded->file : "", now_us);
	d->config.poll_interval_ms = reloaded->poll_interval_ms;
}

static void handle_wake(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	uint64_t now_us = event->now_us;

	if (d->config.multicast)
		multicast_wake(&d->multicast, now_us, outbox);
	seed_list_wake(&d->seeds, now_us, outbox);
	seed_list_wake(&d->dns_names, now_us, outbox);
	seed_file_wake(&d->file, now_us, outbox);
	for (uint32_t i = 0; i < d->config.provider_count; i++)
		poller_wake(&d->pollers[i], event, outbox);
}

static void handle_fetched(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	for (uint32_t i = 0; i < d->config.provider_count; i++)
		poller_handle_fetched(&d->pollers[i], event, outbox);
}

/* This node now shares a view with the node `id` at `addr`. */
static void handle_joined(struct discovery *d, struct addr addr, struct id id, uint64_t now_us)
{
	seed_list_joined(&d->seeds, addr, id, now_us);
	seed_list_joined(&d->dns_names, addr, id, now_us);
	seed_list_joined(&d->file.hosts, addr, id, now_us);
	if (d->config.multicast && !id_equal(id, d->config.id))
		multicast_joined(&d->multicast, now_us);
	for (uint32_t i = 0; i < d->config.provider_count && !id_equal(id, d->config.id); i++)
		poller_joined(&d->pollers[i], now_us);
}

static void handle_notification(struct discovery *d, const struct event *event)
{
	const struct notification *notification = &event->notification;

	if (notification->kind == NOTIFY_JOINED)
		handle_joined(d, notification->candidate.addr, notification->candidate.id,
			      event->now_us);
	/* A node that only accepted a join gets no NOTIFY_JOINED, but is no longer alone either. */
	if (notification->kind == NOTIFY_MEMBER && notification->member.state == MEMBER_ALIVE)
		handle_joined(d, notification->member.info->addr, notification->member.info->id,
			      event->now_us);
}

/* Each list ignores tokens that are not its own. */
static void handle_resolved(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	seed_list_handle_resolved(&d->seeds, event, outbox);
	seed_list_handle_resolved(&d->dns_names, event, outbox);
	seed_list_handle_resolved(&d->file.hosts, event, outbox);
}

void discovery_step(struct discovery *d, const struct event *event, struct outbox *outbox)
{
	if (d->config.extension)
		d->config.extension->step(d->config.extension, event, outbox);
	if (event->kind == EVENT_WAKE)
		handle_wake(d, event, outbox);
	else if (event->kind == EVENT_BEACON && d->config.multicast)
		multicast_handle_beacon(&d->multicast, event, outbox);
	else if (event->kind == EVENT_MULTICAST && d->config.multicast)
		multicast_handle_socket_state(&d->multicast, event);
	else if (event->kind == EVENT_READ)
		seed_file_handle_read(&d->file, event, outbox);
	else if (event->kind == EVENT_RESOLVED)
		handle_resolved(d, event, outbox);
	else if (event->kind == EVENT_FETCHED)
		handle_fetched(d, event, outbox);
	else if (event->kind == EVENT_NOTIFICATION)
		handle_notification(d, event);
}

uint64_t discovery_deadline_us(const struct discovery *d)
{
	const struct discovery_extension *extension = d->config.extension;
	uint64_t earliest_us = extension ? extension->deadline_us(extension) : UINT64_MAX;

	if (d->config.multicast)
		earliest_us = min_u64(earliest_us, multicast_deadline_us(&d->multicast));
	earliest_us = min_u64(earliest_us, seed_list_deadline_us(&d->seeds));
	earliest_us = min_u64(earliest_us, seed_list_deadline_us(&d->dns_names));
	earliest_us = min_u64(earliest_us, seed_file_deadline_us(&d->file));
	for (uint32_t i = 0; i < d->config.provider_count; i++)
		earliest_us = min_u64(earliest_us, poller_deadline_us(&d->pollers[i]));
	return earliest_us;
}

void discovery_list_status(const struct discovery *d, uint64_t now_us,
			   struct listing_builder *listing)
{
	listing_init_view(listing, &discovery_view, NULL, 64u << 10);
	if (d->config.multicast)
		multicast_list_status(&d->multicast, now_us, listing);
	seed_list_status(&d->seeds, now_us, listing);
	seed_list_status(&d->dns_names, now_us, listing);
	seed_file_list_status(&d->file, now_us, listing);
	for (uint32_t i = 0; i < d->config.provider_count; i++)
		poller_list_status(&d->pollers[i], now_us, listing);
	if (d->config.extension)
		d->config.extension->list_status(d->config.extension, now_us, listing);
}

bool discovery_describe_failed_seeds(const struct discovery *d, char out[DISCOVERY_ERROR_MAX])
{
	return seed_list_describe_failure(&d->seeds, out) ||
	       seed_list_describe_failure(&d->dns_names, out) ||
	       seed_list_describe_failure(&d->file.hosts, out);
}

const char *discovery_failure(const struct discovery *d, const char **mechanism)
{
	*mechanism = "file";
	if (d->file.path[0] != '\0' && d->file.failures > 0)
		return d->file.error;
	for (uint32_t i = 0; i < d->config.provider_count; i++) {
		*mechanism = d->pollers[i].provider.ops->name;
		if (d->pollers[i].error[0] != '\0')
			return d->pollers[i].error;
	}
	return NULL;
}
