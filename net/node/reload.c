/* Configuration reload. New values are pushed to the cores, which never poll the config.
 *
 * Zone and labels are part of the node info, so a change must be signed and gossiped to every
 * member. That happens at most once every ten seconds, however often the config is reloaded. */
#include "net/node/reload.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/machine/log_event.h"
#include "discovery/configure.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/internal.h"
#include "net/transport/link.h"
#include "sched/worker/worker.h"

#define INFO_UPDATE_INTERVAL_US UINT64_C(10000000)

uint32_t node_slots(const struct node *n)
{
	if (n->config->slots)
		return n->config->slots;

	uint32_t cpus = n->cpu_count ? n->cpu_count() : 1;
	return cpus < SLOTS_MAX ? cpus : SLOTS_MAX;
}

static bool info_matches_config(const struct node *n)
{
	return strcmp(n->info.zone, n->config->zone) == 0 &&
	       strcmp(n->info.labels, n->config->labels) == 0;
}

static void update_capacity(struct node *n, struct outbox *outbox)
{
	const struct resources capacity = node_capacity(n->config, n->machine_size);

	worker_set_capacity(n->worker, n->now_us, &capacity, outbox);
}

void reload_detect_keeper_limits(struct node *n, struct outbox *outbox)
{
	if (n->has_keeper_capacity || !n->worker || n->config->keeper_socket[0] == '\0' ||
	    !worker_health(n->worker).has_keeper)
		return;
	n->has_keeper_capacity = true;
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	update_capacity(n, outbox);
	node_dispatch_effects(n, COMPONENT_WORKER);
}

void reload_apply(struct node *n, struct outbox *outbox)
{
	struct discovery_config lists = discovery_reloadable_config(n->config);

	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	for (enum view view = 0; view < VIEW_COUNT; view++)
		if (n->views[view])
			swim_set_log_members_max(n->views[view], n->config->log_members_max);
	discovery_reload(n->discovery, &lists, n->now_us);
	if (n->worker) {
		update_capacity(n, outbox);
		worker_set_slots(n->worker, n->now_us, node_slots(n), outbox);
	}
	node_dispatch_effects(n, COMPONENT_WORKER);
	if (info_matches_config(n))
		n->lifecycle.next_info_update_us = UINT64_MAX;
	else
		n->lifecycle.next_info_update_us =
			n->lifecycle.info_signed_us
				? n->lifecycle.info_signed_us + INFO_UPDATE_INTERVAL_US
				: n->now_us;
}

static enum err update_node_info(struct node *n)
{
	struct node_info info = n->info;

	info.revision++;
	snprintf(info.zone, sizeof(info.zone), "%s", n->config->zone);
	snprintf(info.labels, sizeof(info.labels), "%s", n->config->labels);
	enum err err =
		node_info_sign(&info, n->identity->secret_key, bytes_str(n->keyring->cluster));
	if (err == OK)
		n->info = info;
	return err;
}

static void publish_node_info(struct node *n, struct outbox *outbox)
{
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
	for (enum view view = 0; view < VIEW_COUNT; view++) {
		if (n->views[view])
			swim_update_node_info(n->views[view], &n->info, n->now_us, outbox);
		node_dispatch_effects(n, swim_component(view));
	}
	node_notify_self_member(n);
}

void reload_turn(struct node *n, struct outbox *outbox)
{
	if (n->now_us < n->lifecycle.next_info_update_us || n->lifecycle.state != LIFECYCLE_RUNNING)
		return;
	n->lifecycle.next_info_update_us = UINT64_MAX;
	n->lifecycle.info_signed_us = n->now_us;
	enum err err = update_node_info(n);
	if (err != OK) {
		outbox_log(outbox, LOG_LEVEL_ERROR,
			   "cannot update zone and labels, keeping the previous values: %s",
			   err_text(err));
		return;
	}
	outbox_log_event(outbox, LOG_LEVEL_INFO, LOG_EVENT_LABELS, log_subject_of(&n->info),
			 "node info updated: zone=\"%s\" labels=\"%s\"", n->info.zone,
			 n->info.labels);
	const struct event event = node_make_event(n, EVENT_WAKE);
	event_history_add_update(&n->history, &event, &n->info);
	publish_node_info(n, outbox);
}

static void publish_certificate(struct node *n, struct outbox *outbox)
{
	struct node_info info = n->info;

	info.revision++;
	info.certificate = n->trust->certificate;
	if (node_info_sign(&info, n->identity->secret_key, bytes_str(n->keyring->cluster)) == OK) {
		n->info = info;
		publish_node_info(n, outbox);
		return;
	}
	outbox_log(outbox, LOG_LEVEL_ERROR,
		   "cannot gossip the certificate; shorten the labels and restart this node");
	node_dispatch_effects(n, COMPONENT_LIFECYCLE);
}

void reload_trust(struct node *n, struct outbox *outbox)
{
	n->trust_changed = false;
	enrolment_update(&n->enrolment, n);
	links_trust_changed(n->links, n->now_us, n->wall_us, n->outbox);
	for (enum view view = 0; view < VIEW_COUNT; view++) {
		if (n->views[view])
			swim_trust_changed(n->views[view], n->now_us, outbox);
		node_dispatch_effects(n, swim_component(view));
	}
	/* Gossip ignores expiry, so a renewal needs no new node info. */
	if (n->lifecycle.state < LIFECYCLE_LEAVING &&
	    !certificate_verify(&n->info.certificate, n->trust->ca_key))
		publish_certificate(n, outbox);
}
