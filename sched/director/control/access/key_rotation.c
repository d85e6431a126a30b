/* Commits versions of the trust bundle, and tracks which nodes have saved them. */
#include "sched/director/control/access/key_rotation.h"

#include <sodium.h>

#include "core/base/must.h"
#include "core/machine/respond.h"
#include "core/proto/credentials.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/invites.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/role/standbys.h"
#include "sched/director/control/workers/removals.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/auth/certified_record.h"
#include "sched/shared/auth/login_users.h"
#include "sched/shared/job/records/state_key.h"

/* The shortest phase. Packets under the previous key arrive, and a new director finds its nodes. */
#define PHASE_MIN_US SECOND_US
/* Before certificates become mandatory, gossip has this long to spread them. */
#define CONVERSION_SWITCH_MIN_US (4 * SECOND_US)
/* How long a phase of a forced rotation waits for the nodes that are online. */
#define PHASE_OVERDUE_US  (300 * SECOND_US)
#define FORCED_PHASE_US   (10 * SECOND_US)
#define ROTATING_CHECK_US (SECOND_US / 5)
#define RENEWAL_PERIOD_S  (CERTIFICATE_LIFETIME_S / 3)

struct key_rotation_state {
	uint64_t write_token; /* of the last batch that wrote the record */
	uint64_t digest;      /* of the bundle that is being distributed */
	uint64_t since_us;    /* when this director began to distribute it */
	uint64_t check_us;
	uint64_t notify_us;
};

static const struct trust_bundle *own_bundle(const struct director *d)
{
	return &d->config.credentials->bundle;
}

/* Empty if there is none. */
static struct bytes committed_record(const struct director *d)
{
	struct bytes record;

	return kv_get(d->map, state_key_prefix(STATE_TRUST), &record) == OK ? record
									    : (struct bytes){0};
}

/* --- Nodes --- */

void key_rotation_confirm(struct director *d, struct id node, uint64_t digest)
{
	struct worker_entry *entry = worker_table_find(&d->workers, node);

	if (entry)
		entry->saved_bundle = digest;
}

bool key_rotation_is_confirmed(const struct director *d, const struct worker_entry *node)
{
	return node->saved_bundle == trust_bundle_digest(own_bundle(d));
}

bool key_rotation_is_online(const struct worker_entry *node)
{
	return worker_entry_is_attached(node) || worker_entry_is_live(node);
}

bool key_rotation_is_member(const struct director *d, const struct worker_entry *node)
{
	/* The store drops a replica only after its node's removal has committed. */
	const bool is_standby = standbys_find(d, node->id) && !removals_has(d, node->id);

	return (key_rotation_is_online(node) || node->registered || is_standby) &&
	       !trust_is_revoked(&d->config.credentials->trust, node->id);
}

static void notify_nodes(struct director *d)
{
	const struct rpc_request notice = {.method = RPC_CREDENTIALS_NOTICE};

	for (uint32_t i = 0; i < d->workers.count && outbox_has_space(d->outbox); i++) {
		const struct worker_entry *node = d->workers.entries[i];
		const struct peer to = {.id = node->id, .addr = node->addr};

		if (!key_rotation_is_confirmed(d, node) && key_rotation_is_online(node) &&
		    key_rotation_is_member(d, node))
			outbox_send_request(d->outbox,
					    worker_entry_is_attached(node) ? &node->peer : &to,
					    PURPOSE_RPC, 0, &notice);
	}
	d->key_rotation->notify_us = d->now_us + SECOND_US;
}

/* A node that has a certificate can catch up later. One without would be locked out, so the first
 * phase of a conversion also waits for nodes that are offline. */
static bool must_wait_for(const struct director *d, const struct worker_entry *node)
{
	const struct trust_bundle *bundle = own_bundle(d);

	if (key_rotation_is_confirmed(d, node) || !key_rotation_is_member(d, node))
		return false;
	if (!key_rotation_is_online(node))
		return trust_bundle_is_provisional(bundle) && !bundle->forced;
	return !bundle->forced || d->now_us < d->key_rotation->since_us + FORCED_PHASE_US ||
	       id_equal(node->id, d->config.self);
}

static bool is_phase_complete(const struct director *d)
{
	const struct trust_bundle *bundle = own_bundle(d);
	const bool ends_conversion =
		bundle->mode == TRUST_CONVERTING && bundle->phase == ROTATION_SWITCH;

	if (d->now_us <
	    d->key_rotation->since_us + (ends_conversion ? CONVERSION_SWITCH_MIN_US : PHASE_MIN_US))
		return false;
	for (uint32_t i = 0; i < d->workers.count; i++)
		if (must_wait_for(d, d->workers.entries[i]))
			return false;
	return true;
}

void key_rotation_list_problems(const struct director *d, struct problem_list *list)
{
	char name[NAME_MAX_LEN + 1];

	if (!d->config.credentials || own_bundle(d)->phase == ROTATION_STABLE ||
	    d->now_us < d->key_rotation->since_us + PHASE_OVERDUE_US)
		return;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		if (!must_wait_for(d, d->workers.entries[i]))
			continue;
		problem_add(list, PROBLEM_OVERDUE, PROBLEM_SUBJECT_CLUSTER,
			    "the change of keys waits for %s: see `witan keys`",
			    worker_entry_name(d->workers.entries[i], name));
		return;
	}
}

/* --- The record --- */

static bool may_write(const struct director *d)
{
	const struct pending_batch *batch;

	TAILQ_FOREACH (batch, &d->batches.list, link)
		if (batch->token == d->key_rotation->write_token)
			return false;
	return failover_may_commit(d);
}

bool key_rotation_may_change(const struct director *d)
{
	return may_write(d) &&
	       trust_bundle_peek_digest(committed_record(d)) == trust_bundle_digest(own_bundle(d));
}

/* Revoked nodes lose their certified labels and their login users. */
static void withdraw_grants(struct director *d, const struct trust_bundle *bundle)
{
	struct certified_record labels;
	struct bytes users;

	access_records_begin(d);
	for (uint32_t i = 0; i < bundle->revoked_count; i++) {
		if (certified_record_read(access_records_view(d), bundle->revoked[i], &labels))
			access_records_delete(d, state_key_certified(bundle->revoked[i]));
		if (login_users_read(access_records_view(d), bundle->revoked[i], &users))
			access_records_delete(d, login_users_key(bundle->revoked[i]));
	}
}

static struct pending_batch *write_record(struct director *d, const struct trust_bundle *bundle)
{
	withdraw_grants(d, bundle);
	struct pending_batch *batch = pending_batches_current(&d->batches);

	buffer_clear(&d->scratch.body);
	struct pack p = pack_to(&d->scratch.body);
	trust_bundle_pack(&p, bundle);
	must_ok(pack_end(&p));
	pending_batch_put(&d->batches, batch, state_key_prefix(STATE_TRUST),
			  buffer_bytes(&d->scratch.body));
	d->key_rotation->write_token = batch->token;
	return batch;
}

struct pending_batch *key_rotation_stage(struct director *d, struct trust_bundle *bundle)
{
	const struct credentials *own = d->config.credentials;
	struct identity ca;

	identity_from_seed(&ca, credentials_has_ca_secret(own) ? own->ca_secret
							       : d->config.new_ca_secret);
	trust_bundle_publish(bundle, &ca);
	identity_wipe(&ca);
	return write_record(d, bundle);
}

void key_rotation_begin(const struct director *d, struct trust_bundle *bundle, bool store_key)
{
	struct key_salt salt;
	uint8_t version[8];

	/* A revoked node has the old key, so no member may keep that in use. */
	bundle->forced |= bundle->rotate_again;
	put_u64(version, bundle->version);
	crypto_generichash(salt.b, sizeof(salt.b), version, sizeof(version), d->config.salt_seed,
			   32);
	trust_bundle_rotate(bundle, salt, store_key);
}

static void create_first_invite(struct director *d)
{
	struct identity ca;

	identity_from_seed(&ca, d->config.credentials->ca_secret);
	invites_create_first(d, &ca);
	identity_wipe(&ca);
}

/* The node merges every record of its CA into its own bundle. So if the two differ, either the
 * record is behind, as in a new or restored store, or it is from a director that failed before it
 * had passed on the secret of a new CA. */
static void repair_record(struct director *d)
{
	const struct bytes record = committed_record(d);
	struct trust_bundle bundle;

	if (record.len == 0 && own_bundle(d)->version == 1 && own_bundle(d)->mode == TRUST_SECURE)
		create_first_invite(d);
	if (!trust_bundle_is_provisional(own_bundle(d)) || record.len == 0) {
		write_record(d, own_bundle(d));
	} else if (trust_bundle_decode(record, &bundle) == OK &&
		   trust_bundle_is_provisional(&bundle)) {
		key_rotation_stage(d, &bundle);
	}
}

/* Also true if the certificates were issued by a clock that was far ahead. */
static bool is_renewal_due(const struct director *d)
{
	const uint64_t wall_s = d->wall_us / SECOND_US, issued_s = own_bundle(d)->issued_s;

	return (wall_s > issued_s ? wall_s - issued_s : issued_s - wall_s) >= RENEWAL_PERIOD_S;
}

static void stage_next_version(struct director *d)
{
	struct trust_bundle next = *own_bundle(d);

	if (next.phase != ROTATION_STABLE)
		trust_bundle_advance(&next);
	else if (next.rotate_again)
		key_rotation_begin(d, &next, false);
	else
		trust_bundle_renew(&next, d->wall_us / SECOND_US);
	key_rotation_stage(d, &next);
}

static bool is_next_version_due(const struct director *d)
{
	if (own_bundle(d)->phase != ROTATION_STABLE)
		return is_phase_complete(d);
	return own_bundle(d)->rotate_again || is_renewal_due(d);
}

static bool has_new_bundle(const struct director *d)
{
	return d->key_rotation->digest != trust_bundle_digest(own_bundle(d)) ||
	       d->key_rotation->since_us < d->serving_since_us;
}

static uint64_t key_rotation_deadline_us(const struct director *d)
{
	if (!d->config.credentials)
		return UINT64_MAX;
	return has_new_bundle(d) ? d->now_us : d->key_rotation->check_us;
}

static void key_rotation_turn(struct director *d)
{
	struct key_rotation_state *state = d->key_rotation;

	if (d->now_us < key_rotation_deadline_us(d))
		return;
	const struct trust_bundle *bundle = own_bundle(d);

	if (has_new_bundle(d)) {
		state->digest = trust_bundle_digest(bundle);
		state->since_us = state->notify_us = d->now_us;
	}
	if (bundle->version == 0 && committed_record(d).len == 0) {
		state->check_us = UINT64_MAX; /* shared-key mode */
		return;
	}
	state->check_us =
		d->now_us + (bundle->phase == ROTATION_STABLE ? SECOND_US : ROTATING_CHECK_US);
	standbys_add_entries(d);
	if (bundle->version > 0 && d->now_us >= state->notify_us)
		notify_nodes(d);
	if (!may_write(d))
		state->check_us = d->now_us + ROTATING_CHECK_US;
	else if (!key_rotation_may_change(d))
		repair_record(d);
	else if (bundle->version > 0 && is_next_version_due(d))
		stage_next_version(d);
}

const struct director_module key_rotation_module = {
	.state = MODULE_STATE(key_rotation),
	.turn = key_rotation_turn,
	.deadline_us = key_rotation_deadline_us,
};
