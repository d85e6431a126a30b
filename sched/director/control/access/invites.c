/* Writing and redeeming invites. */
#include "sched/director/control/access/invites.h"

#include <sodium.h>
#include <stdio.h>

#include "core/base/text.h"
#include "core/machine/log_event.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/certified_labels.h"
#include "sched/director/control/access/login_nodes.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/state_key.h"

/* An unlimited invite remembers only its latest nodes; forgetting one costs a miscount. */
#define RECENT_NODES_MAX 64u
#define NEW_INVITE_HINT  "; create another with `witan invite` on a scheduler"

static bool stage(struct director *d, const struct invite_record *invite)
{
	const struct bytes record = ENCODE_RECORD(d, invite_record_encode, invite);

	if (!kv_has_space(access_records_view(d), STATE_KEY_MAX + record.len))
		return false;
	access_records_put(d, invite_record_key(invite), record);
	return true;
}

bool invites_put(struct director *d, const struct invite_record *invite,
		 const struct reply_target *reply)
{
	if (stage(d, invite))
		return true;
	reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_STATE_FULL);
	return false;
}

void invites_create_first(struct director *d, const struct identity *ca)
{
	struct invite_record invite = {
		.roles = INVITE_ANY_ROLE,
		.created_us = txn_time(d),
		.expires_us = d->wall_us + INVITE_FIRST_TTL_S * UINT64_C(1000000),
		.creator = "init",
	};
	uint8_t secret[INVITE_SECRET_LEN];
	struct invite_record existing;

	invite_first_secret(ca, secret);
	invite.hash = invite_hash_of(secret);
	sodium_memzero(secret, sizeof(secret));
	access_records_begin(d);
	if (!invite_record_read(access_records_view(d), invite_id_of(&invite.hash), &existing))
		(void)stage(d, &invite); /* a new cluster has room */
}

/* Returns NULL or an error message, which may be in `text`. */
static const char *check_use(const struct director *d, const struct invite_record *invite,
			     struct id node, uint8_t roles, char text[REASON_TEXT_MAX])
{
	const enum invite_status status = invite_record_status(invite, d->wall_us);

	if (status == INVITE_REVOKED)
		return "the invite has been revoked" NEW_INVITE_HINT;
	if (status == INVITE_USED_UP && !invite_record_has_node(invite, node))
		return "the invite has been used up" NEW_INVITE_HINT;
	if (status != INVITE_EXPIRED)
		return invite_check_role(invite->roles, roles);
	snprintf(text, REASON_TEXT_MAX, "the invite expired at %s" NEW_INVITE_HINT,
		 text_time(invite->expires_us).s);
	return text;
}

static bool put_use(struct director *d, struct invite_record invite, struct id node,
		    const struct reply_target *reply)
{
	struct id nodes[INVITE_USES_MAX];
	const size_t room = (invite.uses ? INVITE_USES_MAX : RECENT_NODES_MAX) - 1;
	const size_t count = invite.nodes.len / sizeof(node);
	const size_t kept = count < room ? count : room;

	if (kept > 0)
		memcpy(nodes, invite.nodes.data + (count - kept) * sizeof(node),
		       kept * sizeof(node));
	nodes[kept] = node;
	invite.nodes = bytes_of(nodes, (kept + 1) * sizeof(node));
	invite.used++;
	return invites_put(d, &invite, reply);
}

/* Add the node to the invite's schedulers, which then borrow `ids`; or respond and return false. */
static bool count_scheduler(struct director *d, struct invite_record *invite,
			    const struct invite_request *request,
			    struct id ids[INVITE_SCHEDULERS_MAX], const struct reply_target *reply)
{
	const struct id node = request->node;
	const size_t count = invite->schedulers.len / sizeof(node);

	if (invite->roles != INVITE_ANY_ROLE || invite_record_has_scheduler(invite, node))
		return true;
	if (!schema_upgrade_reached(d, SCHEMA_SPARES)) {
		if (!schema_upgrade_is_under_way(d))
			return true;
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_LEVEL_RISES);
		return false;
	}
	if (count == INVITE_SCHEDULERS_MAX) {
		reply_refuse(d, reply, EXIT_DENIED,
			     "only the first five machines may schedule with this invite; another "
			     "needs one from `witan invite --role scheduler`");
		return false;
	}
	/* Gossip does not show the machines that are still joining. The founder is not in the list. */
	if (request->or_spare && count + 1 >= SCHEDULERS_WANTED) {
		reply_refuse(d, reply, EXIT_DENIED, "the invite has admitted enough schedulers");
		return false;
	}
	if (count > 0)
		memcpy(ids, invite->schedulers.data, invite->schedulers.len);
	ids[count] = node;
	invite->schedulers = bytes_of(ids, (count + 1) * sizeof(node));
	return true;
}

bool invites_redeem(struct director *d, const struct invite_request *request,
		    const struct reply_target *reply)
{
	const struct invite_hash hash = request->hash;
	const struct id node = request->node;
	const char *refusal = "the cluster has no record of this invite" NEW_INVITE_HINT;
	struct invite_record invite;
	struct id schedulers[INVITE_SCHEDULERS_MAX];
	char text[REASON_TEXT_MAX];
	struct bytes bundle;

	/* The invite that `init` printed is committed with the first trust bundle. */
	if (kv_get(d->map, state_key_prefix(STATE_TRUST), &bundle) != OK) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, "the cluster is still starting");
		return false;
	}
	if (invite_record_read(access_records_view(d), invite_id_of(&hash), &invite) &&
	    sodium_memcmp(invite.hash.b, hash.b, sizeof(hash.b)) == 0)
		refusal = check_use(d, &invite, node, request->roles, text);
	if (refusal) {
		reply_refuse(d, reply, EXIT_DENIED, refusal);
		return false;
	}
	if ((request->roles & ROLE_SCHEDULER) &&
	    !count_scheduler(d, &invite, request, schedulers, reply))
		return false;
	if (!certified_labels_grant(d, node, invite.labels, reply) ||
	    !login_nodes_grant(d, node, invite.login_users, reply))
		return false;
	/* A retry writes the record again, because the first write may still fail. */
	if (invite_record_has_node(&invite, node))
		return invites_put(d, &invite, reply);
	outbox_log_event(d->outbox, LOG_LEVEL_INFO, LOG_EVENT_OTHER, log_subject_named(node, NULL),
			 "enrolling a node: id=%s invite=%s", id_text(node).s,
			 invite_id_of(&hash).s);
	return put_use(d, invite, node, reply);
}
