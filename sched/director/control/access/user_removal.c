/* Finds what a user has made, changes it in one batch, and reports it. */
#include "sched/director/control/access/user_removal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/access/access_records.h"
#include "sched/director/control/access/accounts.h"
#include "sched/director/control/access/invites.h"
#include "sched/director/control/context.h"
#include "sched/director/control/services/calendar_records.h"
#include "sched/director/control/txn.h"
#include "sched/director/model/audit.h"
#include "sched/shared/api/user_removal.h"
#include "sched/shared/auth/invite_record.h"
#include "sched/shared/auth/sponsors.h"
#include "sched/shared/job/file/service.h"

/* A token or an invite without its lists, with the key; also a token's link. */
#define ROW_SIZE_MAX 640u
/* A removal must not push everything else out of the audit log. */
#define AUDIT_RECORDS_MAX (AUDIT_MAX / 10)
/* For the audit records and the user's own rows. */
#define RESERVED_BYTES (128u << 10)

static_assert(NAMED_TOKENS_MAX * ROW_SIZE_MAX + RESERVED_BYTES <= BATCH_MAX, "all tokens must fit");

/* The idempotency key keeps this, and not the items. */
#define REPETITION_NOTE                                                                            \
	"an earlier try removed the user: `witan audit` names what it changed and what remains"

struct removal {
	struct director *d;
	const struct reply_target *reply;
	const char *name;
	struct user_record user;
	const struct principal *heir; /* may be NULL */
	struct kv *before;            /* the state without this removal */
	struct sponsors sponsors;
	bool *is_users_token; /* for each of sponsors.tokens */
	struct pending_batch *batch;
	struct buffer found[REMOVAL_FINDING_COUNT];
	uint32_t audit_records, unaudited_items;
};

/* With the uncommitted batches, since the user may be storing an entry just now. NULL if they do
 * not fit. */
static struct kv *snapshot_with_pending(const struct director *d)
{
	struct kv *state = kv_snapshot(d->map);
	const struct pending_batch *pending;

	TAILQ_FOREACH (pending, &d->batches.list, link) {
		AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

		if (batch_encode(&pending->batch, 0, &encoded) != OK ||
		    batch_apply(buffer_bytes(&encoded), state) != OK) {
			kv_close(state);
			return NULL;
		}
	}
	return state;
}

static void report(struct removal *r, enum removal_finding finding, const char *name)
{
	must_ok(removal_item_append(&r->found[finding], finding, name));
}

static void report_once(struct removal *r, enum removal_finding finding, const char *name)
{
	struct bytes items = buffer_bytes(&r->found[finding]);

	for (struct removal_item item; removal_item_next(&items, &item);)
		if (strcmp(item.name, name) == 0)
			return;
	report(r, finding, name);
}

static bool fits(const struct removal *r, size_t size)
{
	const size_t total = r->batch->batch.ops.len + size + RESERVED_BYTES;

	return total <= BATCH_MAX && kv_has_space(r->before, total);
}

/* --- Whose it is --- */

static bool is_users_token(const struct removal *r, const char *name)
{
	const struct token_cursor *token = sponsors_find_token(&r->sponsors, name);

	return token && r->is_users_token[token - r->sponsors.tokens];
}

/* Whether the removal ends this user or token. */
static bool is_ending(const struct removal *r, const char *login)
{
	return strcmp(login, r->name) == 0 || (!r->heir && is_users_token(r, login));
}

/* Whether a login that ends stored the record, or owns it. The time finds what it stored before an
 * unlink, which left it to the account, and spares what an earlier holder of its name stored. */
static bool ends_with_author(const struct removal *r, const char *login, struct owner owner,
			     uint64_t stored_us)
{
	if (!is_ending(r, login))
		return false;
	const struct token_cursor *token = sponsors_find_token(&r->sponsors, login);
	const uint64_t created_us = token ? token->token.created_us : r->user.created_us;
	const struct principal author = login_principal(r->before, login);

	return stored_us > created_us || owner_is_caller(&owner, &author);
}

static bool login_is_gone(const struct removal *r, const char *login)
{
	struct user_record user;

	return login[0] && !sponsors_find_token(&r->sponsors, login) &&
	       !user_record_read(r->before, login, &user);
}

/* For a record without a sponsor. The name counts too, in case a clock was wrong. */
static bool may_be_users(const struct removal *r, const char *creator, uint64_t created_us)
{
	return created_us >= r->user.created_us || strcmp(creator, r->name) == 0;
}

static void find_tokens(struct removal *r)
{
	r->is_users_token = must_calloc(r->sponsors.count + 1, sizeof(*r->is_users_token));
	for (uint32_t i = 0; i < r->sponsors.count; i++) {
		const struct token_record *token = &r->sponsors.tokens[i].token;
		const struct principal_text sponsor = sponsors_of_token(&r->sponsors, token);

		r->is_users_token[i] = strcmp(sponsor.s, r->name) == 0;
		if (!sponsor.s[0] && may_be_users(r, token->creator, token->created_us) &&
		    !token_record_is_expired(token, r->d->wall_us))
			report(r, REMOVAL_TOKEN_UNTRACED, token->name);
	}
}

/* Returns NULL or an error message. */
static const char *find_heir(const struct removal *r, const char *text, struct principal *out)
{
	const char *login = text_has_prefix(text, "login:") ? text + strlen("login:") : text;
	const enum access_role role =
		principal_name_is_valid(login) ? login_role(r->before, login) : ACCESS_NONE;
	const struct token_cursor *token = sponsors_find_token(&r->sponsors, login);
	const struct principal *caller = &r->reply->caller;
	struct account_record account;
	struct owner owner;

	if (strcmp(login, r->name) == 0 || is_users_token(r, login))
		return "that is the user or one of their tokens; choose another owner";
	if (token && token_record_is_expired(&token->token, r->d->wall_us))
		return "that token has expired; choose another owner";
	if (role == ACCESS_VIEWER)
		return "a viewer may not run jobs; choose an operator or admin";
	if (role != ACCESS_NONE)
		*out = login_principal(r->before, login);
	else if (!owner_parse(r->before, text, &owner) || !owner.account[0])
		return "the owner must be a user, a token or a Unix account";
	else if (strcmp(owner.account, "root") == 0)
		*out = principal_of(0, "");
	else if (account_record_read(r->before, owner.account, &account))
		*out = record_author(r->before, account.uid, "", owner.account);
	else
		return "the cluster knows no such user, token or Unix account; see `witan user "
		       "list`";
	if (out->uid == 0 && caller->uid != 0)
		return "only root may hand over to root, whose jobs may run as any account";
	return NULL;
}

/* --- Changes --- */

static void report_login(struct removal *r, const char *name)
{
	const struct principal login = login_principal(r->before, name);

	if (login.account[0])
		report_once(r, REMOVAL_ACCOUNT, login.account);
	report_once(r, REMOVAL_JOBS, owner_of_caller(r->before, &login).key);
}

static void revoke_tokens(struct removal *r)
{
	for (uint32_t i = 0; i < r->sponsors.count; i++) {
		const struct token_cursor *c = &r->sponsors.tokens[i];

		if (!r->is_users_token[i])
			continue;
		access_records_delete(r->d, c->key);
		accounts_unlink(r->d, c->token.name);
		report(r, REMOVAL_TOKEN_REVOKED, c->token.name);
		report_login(r, c->token.name);
	}
}

static void hand_over_tokens(struct removal *r)
{
	const struct principal_text sponsor = sponsor_for(r->before, r->heir);

	for (uint32_t i = 0; i < r->sponsors.count; i++) {
		struct token_cursor c = r->sponsors.tokens[i];

		if (!r->is_users_token[i])
			continue;
		memcpy(c.token.sponsor, sponsor.s, sizeof(c.token.sponsor));
		access_records_put(r->d, c.key, ENCODE_RECORD(r->d, token_record_encode, &c.token));
		report(r, REMOVAL_TOKEN_HANDED_OVER, c.token.name);
	}
}

static enum removal_finding revoke_invite(struct removal *r, struct invite_record invite)
{
	if (!fits(r, ROW_SIZE_MAX))
		return REMOVAL_INVITE_UNFINISHED;
	invite.revoked = true;
	invite.nodes = invite.login_users = (struct bytes){0};
	access_records_put(r->d, invite_record_key(&invite),
			   ENCODE_RECORD(r->d, invite_record_encode, &invite));
	return REMOVAL_INVITE_REVOKED;
}

static void end_invites(struct removal *r)
{
	for (struct invite_cursor c = {0}; invite_cursor_next(r->before, &c);) {
		const struct invite_record *invite = &c.invite;
		const struct invite_id id = invite_id_of(&invite->hash);
		const bool is_usable = invite_record_status(invite, r->d->wall_us) == INVITE_USABLE;
		const struct principal_text sponsor =
			sponsors_trace(&r->sponsors, invite->creator, invite->created_us);

		if (is_usable && !sponsor.s[0] &&
		    may_be_users(r, invite->creator, invite->created_us))
			report(r, REMOVAL_INVITE_UNTRACED, id.s);
		if (strcmp(sponsor.s, r->name) != 0)
			continue;
		if (is_usable)
			report(r, r->heir ? REMOVAL_INVITE_KEPT : revoke_invite(r, *invite), id.s);
		if (invite->used > 0)
			report(r, REMOVAL_INVITE_USED, id.s);
	}
}

static enum removal_finding change_entry(struct removal *r, const char *name,
					 struct calendar_record entry, size_t size)
{
	if (!fits(r, size + ROW_SIZE_MAX))
		return REMOVAL_ENTRY_UNFINISHED;
	if (r->heir) {
		entry.uid = r->heir->uid;
		memcpy(entry.owner, r->heir->name, sizeof(entry.owner));
		memcpy(entry.account, r->heir->account, sizeof(entry.account));
	} else {
		entry.paused = true;
	}
	calendar_records_stage(r->d, r->batch, name, &entry);
	return r->heir ? REMOVAL_ENTRY_HANDED_OVER : REMOVAL_ENTRY_PAUSED;
}

static void end_entries(struct removal *r)
{
	struct calendar_record entry;
	struct bytes key, value;

	for (struct state_key c = {0}; records_next(r->before, STATE_CALENDAR, &c, &key, &value);) {
		char name[NAME_MAX_LEN + 1];

		if (calendar_record_decode(value, &entry) != OK || (entry.paused && !r->heir))
			continue;
		snprintf(name, sizeof(name), "%.*s", BYTES_ARG(key));
		if (ends_with_author(r, entry.owner, OWNER_OF(r->before, &entry), entry.updated_us))
			report(r, change_entry(r, name, entry, value.len), name);
		else if (!entry.paused && login_is_gone(r, entry.owner) &&
			 may_be_users(r, entry.owner, entry.updated_us))
			report(r, REMOVAL_ENTRY_UNTRACED, name);
	}
}

/* --- What remains --- */

static void report_services(struct removal *r)
{
	struct service_record service;
	struct bytes key, value;

	for (struct state_key c = {0}; records_next(r->before, STATE_SERVICE, &c, &key, &value);) {
		char name[NAME_MAX_LEN + 1];

		snprintf(name, sizeof(name), "%.*s", BYTES_ARG(key));
		if (service_record_decode(value, &service) == OK &&
		    ends_with_author(r, service.owner, OWNER_OF(r->before, &service),
				     service.updated_us))
			report(r, REMOVAL_SERVICE, name);
	}
}

/* An audit record's text starts with the name or id of what it changed. */
static void report_grant(struct removal *r, const struct audit_record *record)
{
	char subject[NAME_MAX_LEN + 1];
	struct user_record user;

	snprintf(subject, sizeof(subject), "%.*s", (int)strcspn(record->text, " "), record->text);
	if (strcmp(record->action, "login-node add") == 0 ||
	    strcmp(record->action, "login-node set") == 0)
		report_once(r, REMOVAL_LOGIN_NODE, subject);
	else if (text_has_prefix(record->action, "user ") &&
		 strcmp(record->action, "user remove") != 0 && strcmp(subject, r->name) != 0 &&
		 user_record_read(r->before, subject, &user))
		report_once(r, REMOVAL_USER, subject);
}

/* Users and login nodes do not store who set them up, so only the audit log knows. */
static void report_grants(struct removal *r)
{
	struct audit_record record;
	struct bytes value;

	for (uint64_t position = 0; state_log_next(r->before, STATE_AUDIT, &position, &value);) {
		if (audit_record_decode(value, &record) != OK)
			continue;
		const uint64_t time_us = audit_record_time_us(&record, position);

		if (strcmp(sponsors_trace(&r->sponsors, record.owner, time_us).s, r->name) == 0)
			report_grant(r, &record);
	}
}

/* --- The audit log and the response --- */

static void audit(struct removal *r, const char *text)
{
	txn_audit(r->d, r->batch, r->reply, "user remove", text);
	r->audit_records++;
}

/* Writes records such as `ann revoked token=ci,deploy`. */
static void audit_items(struct removal *r, struct bytes items)
{
	char text[AUDIT_TEXT_MAX];
	size_t len = 0;

	for (struct removal_item item; removal_item_next(&items, &item);) {
		if (len + strlen(",") + strlen(item.name) >= sizeof(text)) {
			audit(r, text);
			len = 0;
		}
		if (r->audit_records >= AUDIT_RECORDS_MAX) {
			r->unaudited_items++;
		} else if (len > 0) {
			len += (size_t)snprintf(text + len, sizeof(text) - len, ",%s", item.name);
		} else {
			const struct removal_text words = removal_item_text(&item);

			len = (size_t)snprintf(text, sizeof(text), "%s %s %s=%s", r->name,
					       words.outcome, words.kind, item.name);
		}
	}
	if (len > 0)
		audit(r, text);
}

static void audit_all(struct removal *r, const char *heir)
{
	char text[AUDIT_TEXT_MAX];

	snprintf(text, sizeof(text), "%s%s%s", r->name, heir[0] ? " hand_over_to=" : "", heir);
	audit(r, text);
	for (uint32_t i = 0; i < REMOVAL_FINDING_COUNT; i++)
		if (i != REMOVAL_JOBS)
			audit_items(r, buffer_bytes(&r->found[i]));
	if (r->unaudited_items > 0) {
		snprintf(text, sizeof(text), "%s not_listed=%u", r->name, r->unaudited_items);
		audit(r, text);
	}
}

/* A token gives three items at most, and an invite two. */
static_assert((OWNER_KEY_MAX + 2) * (3 * NAMED_TOKENS_MAX + CALENDAR_MAX + SERVICES_MAX +
				     AUDIT_MAX) +
			      (INVITE_ID_LEN + 2) * 2 * INVITES_MAX <
		      FRAME_MAX * 7 / 8,
	      "all items must fit in a response");

static void respond_on_commit(const struct removal *r)
{
	struct commit_action action = {.kind = ON_COMMIT_REPLY_OK, .reply = *r->reply};
	AUTO_BUFFER items = BUFFER_INIT(FRAME_MAX);

	for (uint32_t i = 0; i < REMOVAL_FINDING_COUNT; i++)
		must_ok(buffer_append(&items, buffer_bytes(&r->found[i])));
	action.is_unfinished = removal_count_unfinished(buffer_bytes(&items)) > 0;
	action.warning = action.is_unfinished ? USER_REMOVAL_UNFINISHED : REPETITION_NOTE;
	buffer_init(&action.body, FRAME_MAX);
	must_ok(user_removal_encode(&(struct user_removal){.items = buffer_bytes(&items)},
				    &action.body));
	pending_batch_on_commit(r->batch, &action);
}

static void stage_changes(struct removal *r)
{
	struct director *d = r->d;

	/* Start an empty batch, which the access records then use. */
	r->batch = pending_batches_with_space(&d->batches, BATCH_MAX);
	access_records_delete(d, state_key_named(STATE_USER, r->name));
	access_records_delete_tokens(d, r->name);
	accounts_retire_login(d, r->name);
	report_login(r, r->name);
	if (r->heir)
		hand_over_tokens(r);
	else
		revoke_tokens(r);
	end_invites(r);
	end_entries(r);
}

static void remove_or_refuse(struct removal *r, const char *heir_text)
{
	char reason[RPC_ERROR_MAX];
	struct principal heir;

	find_tokens(r);
	const char *refusal = heir_text[0] ? find_heir(r, heir_text, &heir) : NULL;

	if (refusal) {
		snprintf(reason, sizeof(reason), "cannot hand over to %s: %s", heir_text, refusal);
		text_sanitize(reason, false);
		reply_conflict(r->d, r->reply, reason);
		return;
	}
	r->heir = heir_text[0] ? &heir : NULL;
	stage_changes(r);
	report_services(r);
	report_grants(r);
	audit_all(r, heir_text);
	respond_on_commit(r);
	r->heir = NULL;
}

void user_removal_stage(struct director *d, const char *name, const char *heir,
			const struct reply_target *reply)
{
	struct removal r = {
		.d = d, .reply = reply, .name = name, .before = snapshot_with_pending(d)};

	if (!r.before || !kv_has_space(access_records_view(d), NAMED_TOKENS_MAX * ROW_SIZE_MAX)) {
		kv_close(r.before);
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_STATE_FULL);
		return;
	}
	must(user_record_read(access_records_view(d), name, &r.user));
	sponsors_init(&r.sponsors, r.before);
	for (uint32_t i = 0; i < REMOVAL_FINDING_COUNT; i++)
		buffer_init(&r.found[i], FRAME_MAX);
	remove_or_refuse(&r, heir);
	for (uint32_t i = 0; i < REMOVAL_FINDING_COUNT; i++)
		buffer_fini(&r.found[i]);
	free(r.is_users_token);
	sponsors_fini(&r.sponsors);
	kv_close(r.before);
}
