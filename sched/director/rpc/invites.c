/* Request handlers that create, list and revoke invites. */
#include <stdio.h>

#include "core/base/text.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/certified_labels.h"
#include "sched/director/control/access/invites.h"
#include "sched/director/control/access/login_nodes.h"
#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/api/record_columns.h"

/* At the limit, delete the oldest invite that has ended. Returns false if there is none. */
static bool make_room(struct director *d)
{
	uint64_t oldest_us = UINT64_MAX;
	struct state_key oldest = {0};
	uint32_t count = 0;

	for (struct invite_cursor c = {0}; invite_cursor_next(access_records_view(d), &c);) {
		count++;
		if (invite_record_status(&c.invite, d->wall_us) != INVITE_USABLE &&
		    c.invite.created_us < oldest_us) {
			oldest_us = c.invite.created_us;
			oldest = c.key;
		}
	}
	if (count < INVITES_MAX)
		return true;
	if (oldest.len > 0)
		access_records_delete(d, oldest);
	return oldest.len > 0;
}

/* `action` is NULL for a repeated request, which is not audited again. */
static void commit(struct director *d, const struct invite_record *invite, const char *action,
		   const struct reply_target *reply)
{
	char text[2 * AUDIT_TEXT_MAX], uses[16] = "unlimited", users[32] = "";

	if (invite->login_users.len > 0)
		snprintf(users, sizeof(users), " login_users=%u",
			 login_users_count(invite->login_users));
	if (!invites_put(d, invite, reply))
		return;
	if (invite->uses)
		snprintf(uses, sizeof(uses), "%u", invite->uses);
	snprintf(text, sizeof(text), "%s role=%s uses=%s expires=%s%s%s%s",
		 invite_id_of(&invite->hash).s, invite_roles_name(invite->roles), uses,
		 invite->expires_us ? text_time(invite->expires_us).s : "never", users,
		 invite->labels[0] ? " labels=" : "", invite->labels);
	if (action)
		txn_audit(d, access_records_batch(d), reply, action, text);
	reply_ok_on_commit(access_records_batch(d), reply);
}

static void create_invite(struct director *d, const struct invite_request *args,
			  const struct reply_target *reply)
{
	struct invite_record existing;
	struct invite_record invite = {
		.hash = args->hash,
		.roles = (uint8_t)(args->roles & ~INVITE_HAS_LABELS),
		.uses = args->uses,
		.created_us = txn_time(d),
		.expires_us = args->ttl_s ? d->wall_us + args->ttl_s * SECOND_US : 0,
		.login_users = args->login_users,
	};
	uint8_t code = EXIT_USAGE;
	const char *refusal = certified_labels_validate(args->labels);

	if (args->login_users.len > 0 && !login_nodes_check(d, args->login_users, reply))
		return;
	if (args->login_users.len > 0 && (invite.roles & ROLE_SCHEDULER))
		refusal = "a scheduler already acts for all its users; login users are for a "
			  "worker or member";
	if (!refusal && args->labels[0])
		refusal = certified_labels_check_available(d, &code);
	memcpy(invite.labels, args->labels, sizeof(invite.labels));
	memcpy(invite.creator, principal_text(reply->caller.uid, reply->caller.name).s,
	       sizeof(invite.creator));
	if (refusal)
		reply_refuse(d, reply, code, refusal);
	else if (!invite_roles_name(invite.roles))
		reply_refuse(d, reply, EXIT_USAGE,
			     "the role must be worker, scheduler, member or any");
	else if (invite_record_read(access_records_view(d), invite_id_of(&args->hash), &existing))
		commit(d, &existing, NULL, reply);
	else if (!make_room(d))
		reply_conflict(d, reply, "there are too many invites: revoke one first");
	else
		commit(d, &invite, "invite create", reply);
}

static void revoke_invite(struct director *d, struct invite_id id, const struct reply_target *reply)
{
	struct invite_record invite;

	if (!invite_record_read(access_records_view(d), id, &invite)) {
		text_sanitize(id.s, false);
		reply_not_found(d, reply, "no invite %s: see `witan invite list`", id.s);
		return;
	}
	const char *action = invite.revoked ? NULL : "invite revoke";

	invite.revoked = true;
	invite.nodes = invite.login_users = (struct bytes){0};
	commit(d, &invite, action, reply);
}

void rpc_handle_invite_change(struct director *d, const struct rpc_request *request,
			      const struct reply_target *reply)
{
	const char *unavailable = failover_check_writable(d);
	struct invite_request args;

	access_records_begin(d);
	if (invite_request_decode(request->arguments, &args) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	else if (unavailable)
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, unavailable);
	else if (request->method == RPC_INVITE_CREATE)
		create_invite(d, &args, reply);
	else if (request->method == RPC_INVITE_REVOKE)
		revoke_invite(d, args.id, reply);
	else if (invites_redeem(d, &args, reply))
		reply_ok_on_commit(access_records_batch(d), reply);
}

static struct listing_cell invite_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct invite_record *invite = data;

	switch ((enum invite_column)column) {
	case INVITE_ID:
		return cell_text(scratch, invite_id_of(&invite->hash).s);
	case INVITE_ROLE:
		return cell_text(scratch, invite_roles_name(invite->roles));
	case INVITE_USED:
		return cell_number(invite->used);
	case INVITE_USES_LEFT:
		return cell_if(invite->uses != 0, cell_number(invite->uses - invite->used));
	case INVITE_CREATED:
		return cell_time(invite->created_us);
	case INVITE_EXPIRES:
		return cell_time(invite->expires_us);
	case INVITE_CREATOR:
		return cell_text(scratch, invite->creator);
	case INVITE_CERTIFIED_LABELS:
		return cell_optional_text(scratch, invite->labels);
	case INVITE_LOGIN_USERS:
		return cell_optional_number(login_users_count(invite->login_users));
	}
	return cell_nil();
}

void rpc_handle_invite_list(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply)
{
	struct listing_builder listing;

	listing_init_view(&listing, &invite_view, request, FRAME_MAX / 2);
	for (struct invite_cursor c = {0}; invite_cursor_next(d->map, &c);) {
		const enum invite_status status = invite_record_status(&c.invite, d->wall_us);

		if (status == INVITE_USABLE || status == INVITE_USED_UP)
			listing_add_row(&listing, invite_cell, &c.invite);
	}
	reply_listing(d, reply, &listing);
}
