/* Request handlers for links to Unix accounts, and for login nodes. */
#include "sched/shared/api/accounts.h"

#include <stdio.h>

#include "core/proto/credentials.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/accounts.h"
#include "sched/director/control/access/login_nodes.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/always_jobs.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"

/* --- Links --- */

static const char *check_linkable(const struct director *d)
{
	if (!accounts_have_space(d))
		return ERROR_STATE_FULL;
	return failover_check_writable(d);
}

/* A link makes one owner of two. Returns true if it has refused. */
static bool refuse_shared_name(struct director *d, const char *login, const struct login_user *user,
			       const struct reply_target *reply)
{
	const struct owner of_account = owner_of(d->map, user->uid, "", user->account);
	char text[RPC_ERROR_MAX];
	struct owner of_login;
	struct job job;

	if (!owner_parse(d->map, login, &of_login) ||
	    !always_jobs_find_shared_name(d, of_account.key, of_login.key, &job))
		return false;
	snprintf(text, sizeof(text),
		 "both have a job with `always` that is named %.64s; cancel one first",
		 job.spec.name);
	reply_conflict(d, reply, text);
	return true;
}

/* An empty account unlinks. */
static void change_link(struct director *d, const char *login, const struct login_user *user,
			const struct reply_target *reply)
{
	char text[RPC_ERROR_MAX];
	struct link_record link;

	link_record_read(access_records_view(d), login, &link);
	const bool is_change = strcmp(link.account, user->account) != 0;

	if (is_change && link.account[0] && user->account[0]) {
		snprintf(text, sizeof(text),
			 "%s is linked to the account %s, which keeps its jobs; unlink it first",
			 login, link.account);
		reply_conflict(d, reply, text);
		return;
	}
	if (is_change && user->account[0] && refuse_shared_name(d, login, user, reply))
		return;
	access_records_begin(d);
	if (user->account[0])
		accounts_link(d, login, user->account, user->uid);
	else
		accounts_unlink(d, login);
	snprintf(text, sizeof(text), "%s account=%s", login,
		 user->account[0] ? user->account : link.account);
	if (is_change)
		txn_audit(d, access_records_batch(d), reply,
			  user->account[0] ? "user link" : "user unlink", text);
	reply_ok_on_commit(access_records_batch(d), reply);
}

void rpc_handle_user_link(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct login_user user = {0};
	struct link_request args;
	const char *invalid = NULL;

	if (link_request_decode(request->arguments, &args) != OK)
		invalid = ERROR_MALFORMED_REQUEST;
	else if (!principal_name_is_valid(args.name))
		invalid = "invalid name: " PRINCIPAL_NAME_RULE;
	else if (args.account.len > 0)
		invalid = login_user_parse(args.account, &user);

	if (invalid) {
		reply_refuse(d, reply, EXIT_USAGE, invalid);
	} else if (check_linkable(d)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, check_linkable(d));
	} else if (login_role(access_records_view(d), args.name) == ACCESS_NONE) {
		reply_not_found(d, reply,
				"no user or token %s: see `witan user list` and `witan token list`",
				args.name);
	} else {
		change_link(d, args.name, &user, reply);
	}
}

/* --- Login nodes --- */

static enum err append_entry(struct buffer *list, struct bytes entry)
{
	const enum err err = list->len > 0 ? buffer_append(list, BYTES(",")) : OK;

	return err ? err : buffer_append(list, entry);
}

/* Append the entries of `users` whose accounts are neither in `except` nor in `out` already. */
static enum err append_users(struct buffer *out, struct bytes users, struct bytes except)
{
	struct login_user user;
	enum err err = OK;

	for (struct bytes entry; !err && login_users_next(&users, &entry);)
		if (!login_users_find(except, login_user_name(entry), &user) &&
		    !login_users_find(buffer_bytes(out), login_user_name(entry), &user))
			err = append_entry(out, entry);
	return err;
}

/* A mistyped name must not look like a removal. Returns NULL or a message in `reason`. */
static const char *find_missing(struct bytes users, struct bytes old, char reason[REASON_TEXT_MAX])
{
	struct login_user user;

	for (struct bytes entry; login_users_next(&users, &entry);) {
		const struct bytes name = login_user_name(entry);

		if (!login_users_find(old, name, &user)) {
			snprintf(reason, REASON_TEXT_MAX,
				 "%.*s is not a user of that node: see `witan login-node list`",
				 BYTES_ARG(name));
			return reason;
		}
	}
	return NULL;
}

static enum err build_list(const struct login_node_request *args, struct bytes old,
			   struct buffer *out)
{
	if (args->action == LOGIN_NODE_REMOVE)
		return append_users(out, old, args->users);
	const enum err err = args->action == LOGIN_NODE_ADD ? buffer_append(out, old) : OK;

	return err ? err : append_users(out, args->users, BYTES(""));
}

static void audit_change(struct director *d, const struct login_node_request *args,
			 const struct reply_target *reply)
{
	static const char *const actions[] = {[LOGIN_NODE_SET] = "login-node set",
					      [LOGIN_NODE_ADD] = "login-node add",
					      [LOGIN_NODE_REMOVE] = "login-node remove"};
	char text[AUDIT_TEXT_MAX];

	snprintf(text, sizeof(text), "%s count=%u users=%.*s", id_text(args->node).s,
		 login_users_count(args->users), (int)args->users.len,
		 args->users.len ? (const char *)args->users.data : "");
	txn_audit(d, access_records_batch(d), reply, actions[args->action], text);
}

static void change_login_node(struct director *d, const struct login_node_request *args,
			      const struct reply_target *reply)
{
	char text[REASON_TEXT_MAX];
	AUTO_BUFFER users = BUFFER_INIT(LOGIN_USERS_MAX_LEN);
	struct bytes old;
	const bool has_list = login_users_read(access_records_view(d), args->node, &old);
	const struct worker_entry *node = worker_table_find(&d->workers, args->node);

	access_records_begin(d);
	if ((!node && !has_list) || trust_is_revoked(&d->config.credentials->trust, args->node)) {
		reply_not_found(d, reply, "the node is unknown or revoked: see `witan keys`");
	} else if (node && node->is_scheduler && !has_list) {
		reply_conflict(d, reply, "a scheduler already acts for all its users");
	} else if (node && node->is_spare && !has_list) {
		reply_conflict(d, reply,
			       "a spare acts for all its users once it is called up; use a worker "
			       "or member");
	} else if (args->action == LOGIN_NODE_REMOVE && find_missing(args->users, old, text)) {
		reply_not_found(d, reply, "%s", text);
	} else if (build_list(args, old, &users) != OK ||
		   login_users_count(buffer_bytes(&users)) > LOGIN_USERS_MAX) {
		reply_conflict(d, reply, LOGIN_USERS_TOO_MANY);
	} else if (login_nodes_put(d, args->node, buffer_bytes(&users), reply)) {
		audit_change(d, args, reply);
		reply_ok_on_commit(access_records_batch(d), reply);
	}
}

void rpc_handle_login_node_change(struct director *d, const struct rpc_request *request,
				  const struct reply_target *reply)
{
	struct login_node_request args;

	if (login_node_request_decode(request->arguments, &args) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	else if (failover_check_writable(d))
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, failover_check_writable(d));
	else if (login_nodes_check(d, args.users, reply))
		change_login_node(d, &args, reply);
}

struct login_node_row {
	const struct worker_entry *node; /* may be NULL */
	const struct login_node_cursor *cursor;
	struct buffer names;
};

static struct listing_cell login_node_cell(struct buffer *scratch, const void *data,
					   uint32_t column)
{
	const struct login_node_row *row = data;

	switch ((enum login_node_column)column) {
	case LOGIN_NODE_NAME:
		return cell_optional_text(scratch, row->node ? row->node->name : "");
	case LOGIN_NODE_ID:
		return cell_text(scratch, id_text(row->cursor->node).s);
	case LOGIN_NODE_USERS:
		return (struct listing_cell){.kind = CELL_TEXT, .text = buffer_bytes(&row->names)};
	}
	return cell_nil();
}

void rpc_list_login_nodes(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct listing_builder listing;

	listing_init_view(&listing, &login_node_view, request, FRAME_MAX);
	for (struct login_node_cursor c = {0}; login_node_cursor_next(d->map, &c);) {
		struct login_node_row row = {.node = worker_table_find(&d->workers, c.node),
					     .cursor = &c};
		enum err err = OK;

		buffer_init(&row.names, LOGIN_USERS_MAX_LEN);
		for (struct bytes entry; !err && login_users_next(&c.users, &entry);)
			err = append_entry(&row.names, login_user_name(entry));
		if (row.names.len > 0)
			listing_add_row(&listing, login_node_cell, &row);
		buffer_fini(&row.names);
	}
	reply_listing(d, reply, &listing);
}
