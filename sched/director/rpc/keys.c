/* Checks and stages operators' changes to the trust bundle, and reports their progress. */
#include <stdio.h>

#include "core/proto/credentials.h"
#include "sched/director/control/access/key_rotation.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/keys.h"
#include "sched/shared/api/record_columns.h"

/* --- The listing --- */

static const char *rotation_name(const struct director *d)
{
	const struct trust_bundle *bundle = &d->config.credentials->bundle;

	if (bundle->phase != ROTATION_STABLE)
		return bundle->phase == ROTATION_INSTALL ? "installing" : "switching";
	return bundle->rotate_again ? "starting" : KEYS_ROTATION_NONE;
}

static const char *node_state(const struct director *d, const struct worker_entry *node)
{
	static const char *const confirmed[] = {[ROTATION_STABLE] = "current",
						[ROTATION_INSTALL] = "installed",
						[ROTATION_SWITCH] = "switched"};
	const struct trust_bundle *bundle = &d->config.credentials->bundle;

	if (!key_rotation_is_online(node))
		return KEYS_NODE_OFFLINE;
	return key_rotation_is_confirmed(d, node) ? confirmed[bundle->phase] : KEYS_NODE_PENDING;
}

static bool is_scheduler(const struct director *d, const struct worker_entry *node)
{
	return node->is_scheduler || standbys_find(d, node->id);
}

static bool is_member_only(const struct worker_entry *node)
{
	return node->has_node_info && !node->is_scheduler && !node->is_worker;
}

struct keys_row {
	const struct director *d;
	struct id node;
	const char *state;
};

static struct listing_cell keys_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	static const char *const modes[] = {[TRUST_SHARED_KEY] = KEYS_MODE_SHARED,
					    [TRUST_CONVERTING] = "converting",
					    [TRUST_SECURE] = KEYS_MODE_SECURE};
	const struct keys_row *row = data;
	const struct credentials *own = row->d->config.credentials;
	const struct worker_entry *node = worker_table_find(&row->d->workers, row->node);

	switch ((enum keys_column)column) {
	case KEYS_MODE:
		return cell_text(scratch, modes[own->bundle.mode]);
	case KEYS_GENERATION:
		return cell_number(own->bundle.generation);
	case KEYS_ROTATION:
		return cell_text(scratch, rotation_name(row->d));
	case KEYS_STORE_KEYS:
		return cell_number(1 + own->keyring.other_store_key_count);
	case KEYS_EXPIRES:
		return cell_if(trust_has_ca(&own->trust),
			       cell_time(own->bundle.expires_s * SECOND_US));
	case KEYS_NODE_NAME:
		return cell_text(scratch, node ? node->name : "");
	case KEYS_NODE_ID:
		return cell_text(scratch, id_text(row->node).s);
	case KEYS_NODE_ROLE:
		if (node && is_member_only(node))
			return cell_text(scratch, "member");
		if (node && node->is_spare)
			return cell_text(scratch, "spare");
		if (node)
			return cell_text(scratch,
					 is_scheduler(row->d, node) ? "scheduler" : "worker");
		break;
	case KEYS_NODE_STATE:
		return cell_text(scratch, row->state);
	}
	return cell_nil();
}

static bool manages_keys(struct director *d, const struct reply_target *reply)
{
	if (!d->config.credentials)
		reply_refuse(d, reply, EXIT_ERROR, "this director manages no keys");
	return d->config.credentials != NULL;
}

void rpc_list_keys(struct director *d, const struct rpc_request *request,
		   const struct reply_target *reply)
{
	struct listing_builder listing;

	if (!manages_keys(d, reply))
		return;
	const struct trust *trust = &d->config.credentials->trust;

	standbys_add_entries(d);
	listing_init_view(&listing, &keys_view, request, FRAME_MAX);
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *node = d->workers.entries[i];

		if (key_rotation_is_member(d, node))
			listing_add_row(&listing, keys_cell,
					&(struct keys_row){d, node->id, node_state(d, node)});
	}
	for (uint32_t i = 0; i < trust->revoked_count; i++)
		listing_add_row(&listing, keys_cell,
				&(struct keys_row){d, trust->revoked[i], KEYS_NODE_REVOKED});
	reply_listing(d, reply, &listing);
}

/* --- Changes --- */

struct change {
	struct director *d;
	const struct reply_target *reply;
	struct keys_request args;
	struct trust_bundle bundle; /* a copy of the current one */
};

static void refuse(const struct change *c, const char *reason)
{
	reply_conflict(c->d, c->reply, reason);
}

static void commit(struct change *c, const char *action, const char *text)
{
	struct pending_batch *batch = key_rotation_stage(c->d, &c->bundle);

	txn_audit(c->d, batch, c->reply, action, text);
	reply_ok_on_commit(batch, c->reply);
}

static void commit_rotation(struct change *c, const char *action)
{
	char text[AUDIT_TEXT_MAX];

	c->bundle.forced |= c->args.force;
	snprintf(text, sizeof(text), "generation=%u%s", c->bundle.generation,
		 c->args.force ? " forced" : "");
	commit(c, action, text);
}

/* A rotation that a revocation has started leaves the store key alone, so it is no substitute. */
static void rotate(struct change *c)
{
	struct trust_bundle *bundle = &c->bundle;
	const bool adds_force = c->args.force && !bundle->forced;

	if (bundle->phase == ROTATION_STABLE) {
		key_rotation_begin(c->d, bundle, true);
		trust_bundle_renew(bundle, c->d->wall_us / SECOND_US);
		commit_rotation(c, "rotate-keys");
	} else if (!bundle->rotates_store) {
		reply_error(c->reply, EXIT_NO_DIRECTOR,
			    "the cluster key is still being replaced after a revocation; see "
			    "`witan keys`",
			    c->d->outbox);
	} else if (adds_force) {
		commit_rotation(c, "rotate-keys");
	} else {
		reply_ok(c->reply, c->d->outbox);
	}
}

static void revoke_node(struct change *c)
{
	const struct worker_entry *node = worker_table_find(&c->d->workers, c->args.node);
	char text[AUDIT_TEXT_MAX];

	if (id_equal(c->args.node, c->d->config.self)) {
		refuse(c, "cannot revoke the director; first move the role with `witan director "
			  "switch-over`, or stop that node");
		return;
	}
	enum err err = trust_bundle_revoke(&c->bundle, c->args.node);
	if (err == ERR_EXISTS) {
		reply_ok(c->reply, c->d->outbox);
	} else if (err) {
		refuse(c, "cannot revoke the node: the list of revoked nodes is full");
	} else {
		c->bundle.rotate_again = true;
		c->bundle.forced = true; /* also a rotation that is under way */
		snprintf(text, sizeof(text), "%s %s", node ? node->name : "-",
			 id_text(c->args.node).s);
		commit(c, "revoke", text);
	}
}

/* Why the node prevents a conversion, or NULL. */
static const char *conversion_obstacle(const struct change *c, const struct worker_entry *node)
{
	if (is_scheduler(c->d, node) && c->bundle.scheduler_count == CONVERTED_SCHEDULERS_MAX)
		return "exceeds the number of schedulers that can be converted; remove it first";
	if (c->args.force || c->bundle.mode == TRUST_CONVERTING || worker_entry_is_attached(node) ||
	    ((node->is_scheduler || is_member_only(node)) && worker_entry_is_live(node)))
		return NULL;
	return "is not connected and would be locked out; start it, run `witan node remove`, or "
	       "use --force and enrol it again later";
}

/* Record the current schedulers in the bundle, or refuse the request and return false. */
static bool admit_nodes(struct change *c)
{
	char reason[RPC_ERROR_MAX], name[NAME_MAX_LEN + 1];

	standbys_add_entries(c->d);
	c->bundle.scheduler_count = 0;
	for (uint32_t i = 0; i < c->d->workers.count; i++) {
		const struct worker_entry *node = c->d->workers.entries[i];

		if (!key_rotation_is_member(c->d, node))
			continue;
		const char *obstacle = conversion_obstacle(c, node);
		if (obstacle && announce_awaits_worker(c->d, node)) {
			reply_refuse(c->d, c->reply, EXIT_NO_DIRECTOR, ERROR_WORKERS_AWAITED);
			return false;
		}
		if (obstacle) {
			snprintf(reason, sizeof(reason), "cannot convert the cluster: %.64s %s",
				 worker_entry_name(node, name), obstacle);
			refuse(c, reason);
			return false;
		}
		if (is_scheduler(c->d, node))
			c->bundle.schedulers[c->bundle.scheduler_count++] = node->id;
	}
	return true;
}

static void convert(struct change *c)
{
	struct trust_bundle *bundle = &c->bundle;

	if (bundle->mode == TRUST_SECURE) {
		reply_ok(c->reply, c->d->outbox);
		return;
	}
	if (trust_bundle_is_provisional(bundle) && !admit_nodes(c))
		return;
	if (bundle->mode == TRUST_SHARED_KEY) {
		bundle->mode = TRUST_CONVERTING;
		key_rotation_begin(c->d, bundle, true);
		trust_bundle_renew(bundle, c->d->wall_us / SECOND_US);
	}
	commit_rotation(c, "secure");
}

/* Why the cluster's mode rules out the change, or NULL. */
static const char *unavailable_reason(const struct change *c)
{
	if (c->bundle.mode == TRUST_SECURE || c->args.action == KEYS_CONVERT)
		return NULL;
	if (c->bundle.mode == TRUST_CONVERTING)
		return "the cluster is still being converted; run `witan secure` to follow that";
	if (c->args.action == KEYS_REVOKE)
		return "cannot revoke a node in shared-key mode: it could rejoin under a new id; "
		       "stop and remove it, then run `witan secure`";
	return "cannot rotate keys in shared-key mode: any holder of the old key would get the new "
	       "one; run `witan secure`, which replaces all keys";
}

void rpc_handle_keys_change(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply)
{
	static void (*const actions[KEYS_ACTION_COUNT])(struct change *) = {
		[KEYS_ROTATE] = rotate, [KEYS_CONVERT] = convert, [KEYS_REVOKE] = revoke_node};
	struct change c = {.d = d, .reply = reply};

	if (!manages_keys(d, reply))
		return;
	c.bundle = d->config.credentials->bundle;
	if (keys_request_decode(request->arguments, &c.args) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	else if (failover_check_writable(d))
		refuse(&c, failover_check_writable(d));
	else if (unavailable_reason(&c))
		refuse(&c, unavailable_reason(&c));
	else if (!key_rotation_may_change(d))
		reply_error(reply, EXIT_NO_DIRECTOR,
			    "another change to the keys is being committed; try again", d->outbox);
	else
		actions[c.args.action](&c);
}
