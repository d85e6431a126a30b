/* Request handlers that read users and tokens. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/access.h"
#include "sched/shared/api/record_columns.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/login_users.h"

struct token_list {
	struct token_record *items;
	uint32_t count, capacity;
};

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct token_record *)a)->name,
		      ((const struct token_record *)b)->name);
}

/* The unexpired sessions or named tokens, in order of name. The caller frees the items. */
static struct token_list list_tokens(const struct director *d, bool sessions)
{
	struct token_list list = {0};

	for (struct token_cursor c = {0}; token_cursor_next(d->map, &c);) {
		if (token_record_is_session(&c.token) != sessions ||
		    token_record_is_expired(&c.token, d->wall_us))
			continue;
		GROW(list.items, list.capacity, list.count + 1, 16);
		list.items[list.count++] = c.token;
	}
	if (list.count > 0)
		qsort(list.items, list.count, sizeof(*list.items), compare_names);
	return list;
}

struct user_row {
	const struct kv *map;
	const struct user_cursor *cursor;
	uint32_t session_count;
};

static struct listing_cell user_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct user_row *row = data;

	switch ((enum user_column)column) {
	case USER_NAME:
		return cell_text(scratch, row->cursor->name);
	case USER_ROLE:
		return cell_text(scratch, access_role_name(row->cursor->user.role));
	case USER_SESSIONS:
		return cell_number(row->session_count);
	case USER_CREATED:
		return cell_time(row->cursor->user.created_us);
	case USER_ACCOUNT:
		return cell_optional_text(scratch,
					  login_principal(row->map, row->cursor->name).account);
	}
	return cell_nil();
}

void rpc_handle_user_list(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct token_list sessions = list_tokens(d, true);
	struct listing_builder listing;
	uint32_t next = 0;

	listing_init_view(&listing, &user_view, request, FRAME_MAX / 2);
	for (struct user_cursor c = {0}; user_cursor_next(d->map, &c);) {
		uint32_t count = 0;

		for (; next < sessions.count && strcmp(sessions.items[next].name, c.name) <= 0;
		     next++)
			count += sessions.items[next].password_us == c.user.password_us;
		listing_add_row(&listing, user_cell, &(struct user_row){d->map, &c, count});
	}
	free(sessions.items);
	reply_listing(d, reply, &listing);
}

struct token_row {
	const struct kv *map;
	const struct token_record *token;
};

static struct listing_cell token_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct token_row *row = data;
	const struct token_record *token = row->token;

	switch ((enum token_column)column) {
	case TOKEN_NAME:
		return cell_text(scratch, token->name);
	case TOKEN_ROLE:
		return cell_text(scratch, access_role_name(token->role));
	case TOKEN_CREATOR:
		return cell_text(scratch, token->creator);
	case TOKEN_CREATED:
		return cell_time(token->created_us);
	case TOKEN_EXPIRES:
		return cell_time(token->expires_us);
	case TOKEN_ACCOUNT:
		return cell_optional_text(scratch, login_principal(row->map, token->name).account);
	}
	return cell_nil();
}

void rpc_handle_token_list(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply)
{
	struct token_list tokens = list_tokens(d, false);
	struct listing_builder listing;

	listing_init_view(&listing, &token_view, request, FRAME_MAX / 2);
	for (uint32_t i = 0; i < tokens.count; i++)
		listing_add_row(&listing, token_cell,
				&(struct token_row){d->map, &tokens.items[i]});
	free(tokens.items);
	reply_listing(d, reply, &listing);
}

void rpc_handle_login_begin(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply)
{
	struct access_request args;
	struct user_record user;

	if (access_request_decode(request->arguments, &args) != OK)
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	else if (user_record_read(d->map, args.name, &user))
		reply_body(reply, bytes_str(user.password_hash), d->outbox);
	else
		reply_ok(reply, d->outbox);
}

/* Returns false, having responded, unless the caller may read the job's output. */
static bool check_output(struct director *d, struct id id, const struct reply_target *reply)
{
	AUTO_JOB_VIEW view = {0};

	if (reply->caller.role == ACCESS_ADMIN)
		return true; /* even if the job has left the history */
	return job_lookup_view(d, id_text(id).s, &view, reply) &&
	       authorize_own_job(d, &view.job, reply);
}

void rpc_handle_authorize(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct whoami_response caller = {.principal = reply->caller};
	struct reply_target identified = *reply;
	char error[RPC_ERROR_MAX];
	struct authorize_request args;

	if (authorize_request_decode(request->arguments, &args) != OK ||
	    (request->has_token &&
	     whoami_from_token(d->map, request->token, d->wall_us, &caller) != TOKEN_VALID)) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
		return;
	}
	if (!id_is_none(args.login_node) &&
	    !login_users_identify(d->map, args.login_node, request->account, &caller.principal,
				  error)) {
		reply_refuse(d, reply, EXIT_DENIED, error);
		return;
	}
	identified.caller = caller.principal;
	/* If the role is too low, the node that asked refuses the request. */
	if (rpc_method_allows(args.method, caller.principal.role)) {
		if (rpc_method_info(args.method)->for_worker &&
		    !check_output(d, args.job, &identified))
			return;
		if (args.method == RPC_USER_EVENT)
			txn_audit(d, pending_batches_current(&d->batches), reply, "event",
				  args.event_name);
	}
	reply_body(reply, ENCODE_BODY(d, whoami_response_encode, &caller), d->outbox);
}
