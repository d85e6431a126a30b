/* Learns, applies and saves the cluster's policy, and sends a scheduler's edits to the director. */
#include "net/node/node_policy.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/text.h"
#include "core/config/policy_file.h"
#include "core/machine/respond.h"
#include "gossip/swim.h"
#include "net/node/dispatch.h"
#include "net/node/in_process_worker.h"
#include "net/node/internal.h"
#include "net/node/routing.h"
#include "sched/director/director.h"
#include "sched/files/transfer/transfer.h"
#include "sched/shared/api/policy.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

#define SAVE_TOKEN    1u
#define SAVE_RETRY_US (10 * SECOND_US)
#define SEND_RETRY_US SECOND_US
#define ASK_EVERY_US  SECOND_US
#define TRUST_US      (3 * ASK_EVERY_US)
/* Edits have serials from 1. */
#define ASK_REQUEST_ID POLICY_REQUEST_IDS

static bool is_scheduler(const struct node *n)
{
	return (n->info.roles & ROLE_SCHEDULER) != 0;
}

static bool is_same(const struct policy *a, const struct policy *b)
{
	return strcmp(policy_format(a).s, policy_format(b).s) == 0;
}

/* --- What applies --- */

/* The cluster says whether HTTPS is served. Its port is only for the nodes that have none, because a
 * port that is free on one machine may be taken on another. An edit needs no director to apply here. */
static uint32_t https_port(const struct node_policy *p)
{
	if (!policy_has(&p->cluster, SETTING_public_port) ||
	    policy_has(&p->edits, SETTING_public_port))
		return p->own.public_port;
	if (p->cluster.public_port == 0 || p->own.public_port == 0)
		return p->cluster.public_port;
	return p->own.public_port;
}

static void find_edits(struct node *n)
{
	struct node_policy *p = &n->policy;
	struct policy edits = policy_subtract(&p->own, &p->settled);

	if (!policy_is_empty(&p->cluster) && !policy_has(&p->cluster, SETTING_public_port) &&
	    policy_has(&p->own, SETTING_public_port) && p->own.public_port != 0)
		policy_add(&edits, SETTING_public_port);
	if (!is_scheduler(n))
		edits.given = 0;
	if (!is_same(&edits, &p->edits)) {
		const struct policy unapplied = policy_subtract(&p->edits, &p->cluster);

		p->earlier_edits = policy_merge(&p->earlier_edits, &unapplied);
		p->earlier_edits.given &= edits.given;
		p->serial++;
		p->send_us = n->now_us;
		p->is_accepted = false;
		p->refusal[0] = '\0';
	}
	p->edits = edits;
}

static void update_current(struct node *n)
{
	struct node_policy *p = &n->policy;

	find_edits(n);
	p->current = policy_merge(&p->own, &p->cluster);
	p->current.public_port = https_port(p);
}

static void tell_store_of_member(void *context, const struct member *member)
{
	struct node *n = context;
	struct event event = node_make_event(n, EVENT_NOTIFICATION);

	event.notification.kind = NOTIFY_MEMBER;
	event.notification.member.view = VIEW_ALL;
	event.notification.member.state = member->state;
	event.notification.member.info = swim_node_info(n->views[VIEW_ALL], member->info->id);
	store_step(n->store, &event, n->effects);
}

/* The store has ignored the workers that the previous list did not allow. */
static void apply_witnesses(struct node *n)
{
	embedded_set_witnesses(n->embedded, n->policy.current.witnesses);
	swim_for_each(n->views[VIEW_ALL], tell_store_of_member, n);
	n->store_turn_due = true;
	node_dispatch_effects(n, COMPONENT_STORE);
}

static void apply(struct node *n)
{
	const struct policy previous = n->policy.current;
	const struct policy *current = &n->policy.current;

	update_current(n);
	node_dispatch_effects(n, COMPONENT_POLICY);
	transfer_set_shares_parts(n->transfer, current->share_uploads);
	if (n->worker)
		worker_set_kill_after(n->worker, current->kill_after_s * 1000);
	if (n->embedded && strcmp(previous.witnesses, current->witnesses) != 0)
		apply_witnesses(n);
	if (previous.distributed_execution != current->distributed_execution)
		in_process_worker_update(n);
}

/* Edits are left out: they may still take effect. */
static void log_overridden(const struct node *n)
{
	const struct node_policy *p = &n->policy;
	struct policy overridden = policy_subtract(&p->own, &p->current);

	overridden = policy_subtract(&overridden, &p->edits);
	if (!policy_is_empty(&overridden))
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "the cluster's policy overrides these settings of this node; see `witan "
			   "config show`, and change it with `witan config set`: %s",
			   policy_format(&overridden).s);
}

/* Edits stay until this node's replica has them, so that HTTPS does not flap. Another change may
 * overtake them, so the wait has a limit. */
static void settle_accepted_edits(struct node *n)
{
	struct node_policy *p = &n->policy;

	if (!p->is_accepted)
		return;
	const struct policy missing = policy_subtract(&p->edits, &p->cluster);

	if (!policy_is_empty(&missing) && n->now_us < p->send_us)
		return;
	p->is_accepted = false;
	p->settled = policy_merge(&p->settled, &p->own);
	p->save_us = n->now_us;
	apply(n);
}

/* An edit that has waited must not undo what an admin has set elsewhere in the meantime. */
static void drop_overtaken_edits(struct node *n, const struct policy *cluster)
{
	struct node_policy *p = &n->policy;
	struct policy changes = policy_subtract(cluster, &p->cluster), dropped = p->edits;

	changes = policy_subtract(&changes, &p->edits);
	changes = policy_subtract(&changes, &p->earlier_edits);
	dropped.given &= changes.given & p->cluster.given;
	if (policy_is_empty(&dropped))
		return;
	p->settled = policy_merge(&p->settled, &dropped);
	outbox_log(
		n->effects, LOG_LEVEL_WARN,
		"the cluster's policy does not take this node's edits, because those settings have "
		"been changed elsewhere; to insist, use `witan config set`: edits=\"%s\"",
		policy_format(&dropped).s);
}

static void learn(struct node *n, struct bytes text)
{
	struct node_policy *p = &n->policy;
	const bool is_first = policy_is_empty(&p->cluster);
	struct policy cluster;

	if (bytes_equal(text, bytes_str(p->cluster_text.s)) || policy_parse(text, &cluster) != OK)
		return;
	drop_overtaken_edits(n, &cluster);
	p->cluster_text = policy_format(&cluster);
	p->cluster = cluster;
	p->save_us = n->now_us;
	apply(n);
	settle_accepted_edits(n);
	if (is_first)
		log_overridden(n);
}

static bool has_current_replica(const struct node *n)
{
	if (n->lifecycle.is_director)
		return true;
	if (n->embedded)
		return embedded_is_current(n->embedded);
	const struct store_status status = store_status(n->store);

	return status.state != STORE_FAULT && status.stats.applied > 0 &&
	       status.stats.applied >= status.stats.committed;
}

/* A replica that lacks the record may only be behind, unless it is the director's. */
static void read_record(struct node *n)
{
	struct policy_record record;
	struct bytes value;

	if (kv_get(store_map(n->store), state_key_prefix(STATE_POLICY), &value) != OK) {
		if (n->lifecycle.is_director)
			learn(n, BYTES(""));
	} else if (policy_record_decode(value, &record) == OK) {
		learn(n, record.settings);
	}
}

static void ask_director(struct node *n)
{
	const struct peer director = routing_director_peer(n);
	const struct rpc_request request = {.method = RPC_POLICY, .local_role = ACCESS_VIEWER};

	n->policy.ask_us = n->now_us + ASK_EVERY_US;
	if (!id_is_none(director.id) && !id_equal(director.id, n->identity->id))
		outbox_send_request(n->effects, &director, PURPOSE_RPC, ASK_REQUEST_ID, &request);
}

static void handle_directors_answer(struct node *n, const struct event *event)
{
	struct rpc_response response;
	struct policy_status status;

	if (!is_scheduler(n) || has_current_replica(n) || event->frame.worker_only ||
	    !id_equal(event->frame.peer.id, routing_director_id(n)))
		return;
	if (rpc_response_decode(event->frame.body, &response) != OK || response.code != EXIT_OK ||
	    policy_status_decode(response.body, &status) != OK || status.stored.len == 0)
		return;
	n->policy.trusted_until_us = n->now_us + TRUST_US;
	n->policy.is_stale = true;
	learn(n, status.stored);
}

static bool may_be_outdated(const struct node *n)
{
	struct peer director;

	if (!is_scheduler(n))
		return !n->worker || !worker_director(n->worker, &director);
	return !has_current_replica(n) && n->now_us >= n->policy.trusted_until_us;
}

static void handle_attach_response(struct node *n, const struct event *event)
{
	struct attach_response response;
	struct peer director;

	if (!is_scheduler(n) && n->worker && worker_director(n->worker, &director) &&
	    id_equal(director.id, event->frame.peer.id) &&
	    attach_response_decode(event->frame.body, &response) == OK && response.accepted)
		learn(n, response.policy);
}

/* --- The file --- */

static struct policy_file_text format_file(const struct node *n)
{
	return policy_file_format(&(struct policy_file){.cluster = n->policy.cluster,
							.settled = n->policy.settled,
							.was_scheduler = is_scheduler(n)});
}

static void save(struct node *n)
{
	outbox_put(n->effects, POLICY_FILE, bytes_str(format_file(n).s), SAVE_TOKEN);
	n->policy.is_saving = true;
	n->policy.save_us = UINT64_MAX;
}

static void handle_saved(struct node *n, enum err err)
{
	struct node_policy *p = &n->policy;

	if (err != OK && !p->has_failed_save)
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "cannot write " POLICY_FILE " in the data directory, retrying: %s",
			   err_text(err));
	p->is_saving = false;
	p->has_failed_save = err != OK;
	if (err != OK)
		p->save_us = n->now_us + SAVE_RETRY_US;
}

/* --- Own settings --- */

/* Only about the settings of `before` whose value the cluster still has. */
static void log_removed(const struct node *n, const struct policy *before)
{
	const struct node_policy *p = &n->policy;
	struct policy removed = *before;

	removed.given &= ~(p->own.given | policy_subtract(before, &p->cluster).given);
	if (is_scheduler(n) && !policy_is_empty(&removed))
		outbox_log(
			n->effects, LOG_LEVEL_WARN,
			"removing a setting does not change the cluster's policy; to return to a "
			"default, set it: removed=\"%s\"",
			policy_format(&removed).s);
}

void node_policy_init(struct node *n, const struct disk_reader *disk)
{
	struct node_policy *p = &n->policy;
	AUTO_BUFFER file = BUFFER_INIT(POLICY_FILE_MAX);
	struct policy_file saved = {0};

	p->own = policy_of_config(n->config, ORIGIN_FILE);
	p->is_stale = true;
	p->ask_us = UINT64_MAX;
	p->save_us = UINT64_MAX;
	const enum err err = disk->read(disk->self, POLICY_FILE, &file);
	const bool is_read = err == OK && policy_file_parse(buffer_bytes(&file), &saved) == OK;

	if (!is_read && err != ERR_NOT_FOUND)
		outbox_log(n->effects, LOG_LEVEL_WARN,
			   "cannot read " POLICY_FILE " in the data directory; repeat any edit of "
			   "the cluster's policy since the last start with `witan config set`");
	p->cluster = saved.cluster;
	p->cluster_text = policy_format(&p->cluster);
	p->settled = policy_file_settled(&saved, &p->own, is_scheduler(n));
	log_removed(n, &p->settled);
	update_current(n);
	log_overridden(n);
	if (is_read ? !bytes_equal(buffer_bytes(&file), bytes_str(format_file(n).s))
		    : is_scheduler(n))
		p->save_us = n->now_us;
}

/* An edit that is taken back may be on its way, or have arrived. So the return to the cluster's value is an edit
 * too, and so is the next change of that setting. */
static void settle_reverted_edits(struct node *n)
{
	struct node_policy *p = &n->policy;
	struct policy reverted = policy_subtract(&p->edits, &p->own);

	/* Where neither value is the cluster's, the return to an overridden value must change nothing. */
	reverted.given &= p->own.given & ~(policy_subtract(&p->own, &p->cluster).given &
					   policy_subtract(&p->edits, &p->cluster).given);
	if (policy_is_empty(&reverted))
		return;
	p->settled = policy_merge(&p->settled, &reverted);
	p->save_us = n->now_us;
}

void node_policy_reload(struct node *n)
{
	struct node_policy *p = &n->policy;
	const struct policy previous = p->own;

	p->own = policy_of_config(n->config, ORIGIN_FILE);
	if (p->refusal[0] == '\0')
		settle_reverted_edits(n);
	p->refusal[0] = '\0';
	if (!is_scheduler(n) && !is_same(&previous, &p->own)) {
		p->settled = policy_merge(&p->settled, &p->own);
		p->save_us = n->now_us;
	}
	log_removed(n, &previous);
	apply(n);
	if (!is_same(&previous, &p->own))
		log_overridden(n);
	node_dispatch_effects(n, COMPONENT_POLICY);
	if (!n->director)
		return;
	director_reload_policy(n->director, n->now_us, n->wall_us, n->effects);
	n->director_turn_due = true;
	node_dispatch_effects(n, COMPONENT_DIRECTOR);
}

/* The director ignores lease_s once the store has a policy. */
void node_policy_format_shared(const struct node *n, char out[SHARED_SETTINGS_MAX])
{
	config_format_shared(n->config, out);
	text_append(out, SHARED_SETTINGS_MAX, " lease_s=%u", n->policy.own.lease_s);
}

/* --- Edits --- */

static uint64_t send_deadline_us(const struct node_policy *p)
{
	if (policy_is_empty(&p->edits) || policy_is_empty(&p->cluster) || p->refusal[0])
		return UINT64_MAX;
	return p->send_us;
}

/* Whoever can edit a scheduler's settings is its root or its own user, and so an admin. */
static void send_edits(struct node *n)
{
	struct node_policy *p = &n->policy;
	const struct peer director = routing_director_peer(n);
	const struct policy_text text = policy_format(&p->edits);
	const struct policy_change change = {.settings = bytes_str(text.s),
					     .known = bytes_str(p->cluster_text.s)};
	struct rpc_request request = {.method = RPC_POLICY_CHANGE, .local_role = ACCESS_ADMIN};

	p->send_us = n->now_us + SEND_RETRY_US;
	if (id_is_none(director.id))
		return;
	request.arguments = OUTBOX_ENCODE(n->effects, policy_change_encode, &change);
	outbox_send_request(n->effects, &director, PURPOSE_RPC, POLICY_REQUEST_IDS | p->serial,
			    &request);
}

bool node_policy_owns_response(const struct event *event)
{
	return event->frame.request_id >> 32 == POLICY_REQUEST_IDS >> 32;
}

static void handle_response(struct node *n, const struct event *event)
{
	struct node_policy *p = &n->policy;
	struct rpc_response response;

	if (event->frame.request_id == ASK_REQUEST_ID) {
		handle_directors_answer(n, event);
		return;
	}
	if (event->frame.worker_only || (uint32_t)event->frame.request_id != p->serial ||
	    policy_is_empty(&p->edits) || rpc_response_decode(event->frame.body, &response) != OK)
		return;
	if (response.code == EXIT_CONFIG) {
		snprintf(p->refusal, sizeof(p->refusal), "%.*s", BYTES_ARG(response.error));
		outbox_log(n->effects, LOG_LEVEL_ERROR,
			   "the director refuses to change the policy: edits=\"%s\" why=\"%s\"",
			   policy_format(&p->edits).s, p->refusal);
	}
	p->is_accepted |= response.code == EXIT_OK;
}

/* --- Events --- */

void node_policy_step(struct node *n, const struct event *event)
{
	const struct node_policy *p = &n->policy;

	if (event->kind == EVENT_DISK)
		handle_saved(n, event->disk.err);
	else if (event->kind == EVENT_FRAME && event->frame.type == FRAME_RESPONSE)
		handle_response(n, event);
	else if (event->kind == EVENT_FRAME)
		handle_attach_response(n, event);
	settle_accepted_edits(n);
	if (!p->is_saving && n->now_us >= p->save_us)
		save(n);
	if (n->now_us >= send_deadline_us(p))
		send_edits(n);
	if (n->now_us >= p->ask_us)
		ask_director(n);
}

void node_policy_turn(struct node *n)
{
	struct node_policy *p = &n->policy;

	if (!is_scheduler(n))
		return;
	if (!has_current_replica(n)) {
		p->ask_us = min_u64(p->ask_us, n->now_us + ASK_EVERY_US);
		return;
	}
	p->ask_us = UINT64_MAX;
	p->trusted_until_us = n->now_us + TRUST_US;
	if (!p->is_stale)
		return;
	p->is_stale = false;
	read_record(n);
}

uint64_t node_policy_deadline_us(const struct node *n)
{
	const struct node_policy *p = &n->policy;
	const uint64_t save_us = p->is_saving ? UINT64_MAX : p->save_us;

	return min_u64(save_us, min_u64(p->ask_us, send_deadline_us(p)));
}

void node_policy_handle_request(struct node *n, const struct event *event)
{
	const struct node_policy *p = &n->policy;
	struct policy shown = p->current;

	shown.given = p->cluster.given;
	if (!policy_is_empty(&shown))
		policy_add(&shown, SETTING_public_port);
	const struct policy_text settings = policy_format(&shown), edits = policy_format(&p->edits);
	struct policy_status status = {.settings = bytes_str(settings.s),
				       .edits = bytes_str(edits.s),
				       .may_be_outdated = may_be_outdated(n)};

	if (n->lifecycle.is_director && !p->is_stale)
		status.stored = bytes_str(p->cluster_text.s);
	memcpy(status.refusal, p->refusal, sizeof(status.refusal));
	router_respond(event, EXIT_OK, OUTBOX_ENCODE(n->effects, policy_status_encode, &status),
		       NULL, n->effects);
}
