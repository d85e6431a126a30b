/* The codec and the wording of a user's removal. */
#include "sched/shared/api/user_removal.h"

#include <stdio.h>
#include <string.h>

#include "core/base/codec.h"

#define ITEM_HEADER_SIZE 2u

/* The message is `before`, the name and `after`, and then any `command` with the name. */
static const struct {
	const char *kind, *outcome, *before, *after, *command;
} findings[REMOVAL_FINDING_COUNT] = {
	[REMOVAL_ENTRY_UNFINISHED] =
		{"calendar_entry", "unfinished", "Calendar entry",
		 " is unchanged, because one removal cannot change so much. Pause it",
		 "calendar pause"},
	[REMOVAL_INVITE_UNFINISHED] =
		{"invite", "unfinished", "Invite",
		 " is still valid, because one removal cannot change so much. Revoke it",
		 "invite revoke"},
	[REMOVAL_TOKEN_REVOKED] = {"token", "revoked", "Revoked token", "", NULL},
	[REMOVAL_INVITE_REVOKED] = {"invite", "revoked", "Revoked invite", "", NULL},
	[REMOVAL_ENTRY_PAUSED] = {"calendar_entry", "paused", "Paused calendar entry", "", NULL},
	[REMOVAL_TOKEN_HANDED_OVER] = {"token", "handed_over", "Handed over token",
				       ". The user may have a copy. To end it", "token revoke"},
	[REMOVAL_ENTRY_HANDED_OVER] =
		{"calendar_entry", "handed_over", "Handed over calendar entry",
		 ". Its command now runs with the new owner's access. To pause it",
		 "calendar pause"},
	[REMOVAL_INVITE_KEPT] = {"invite", "remains", "Invite",
				 " is still valid, and the user may have a copy. To end it",
				 "invite revoke"},
	[REMOVAL_INVITE_USED] =
		{"invite", "remains", "Nodes that joined with invite",
		 " remain. Check `witan keys`. To shut one out: witan node revoke NODE", NULL},
	[REMOVAL_TOKEN_UNTRACED] = {"token", "remains", "Token",
				    " may be the user's: its creator is gone. To end it",
				    "token revoke"},
	[REMOVAL_INVITE_UNTRACED] = {"invite", "remains", "Invite",
				     " may be the user's: its creator is gone. To end it",
				     "invite revoke"},
	[REMOVAL_ENTRY_UNTRACED] = {"calendar_entry", "remains", "Calendar entry",
				    " may be the user's: its owner is gone. To pause it",
				    "calendar pause"},
	[REMOVAL_ACCOUNT] =
		{"account", "remains", "The linked Unix account",
		 " keeps its access, and can resume its calendar entries. To end that, remove "
		 "it from the group witan, and from each node in `witan login-node list`",
		 NULL},
	[REMOVAL_USER] = {"user", "remains", "User",
			  " was added or changed by the removed user. To remove them",
			  "user remove"},
	[REMOVAL_LOGIN_NODE] =
		{"login_node", "remains", "Login node",
		 " got users from the removed user. Check `witan login-node list`. To end "
		 "one's access: witan login-node remove NODE USER",
		 NULL},
	[REMOVAL_SERVICE] = {"service", "remains", "Service", " remains. To remove it",
			     "service remove"},
	[REMOVAL_JOBS] = {"jobs", "remains", "Any jobs of", " continue. To cancel them",
			  "job cancel --user"},
};

CODEC_TABLE(user_removal, user_removal,
	    FIELD_STR(note),
	    FIELDS_OPTIONAL(FIELD_BIN(items, FRAME_MAX)));
CODEC_ENCODER(user_removal, user_removal);

enum err user_removal_decode(struct bytes body, struct user_removal *out)
{
	/* UPGRADE_FROM(0.6.0): refuse an empty body, which only its director sends. */
	if (body.len == 0) {
		*out = (struct user_removal){
			.note = "an older director removed the user, and left their tokens, "
				"invites "
				"and calendar entries active: check `witan token list`, "
				"`witan invite list` and `witan calendar list`"};
		return OK;
	}
	const enum err err = codec_decode_new(user_removal_table(), body, out, sizeof(*out));

	if (err != OK)
		return err;
	struct bytes rest = out->items;
	struct removal_item item;

	while (rest.len > 0)
		if (!removal_item_next(&rest, &item))
			return ERR_MALFORMED;
	return OK;
}

enum err removal_item_append(struct buffer *items, enum removal_finding finding, const char *name)
{
	const size_t len = strnlen(name, OWNER_KEY_MAX);
	uint8_t item[ITEM_HEADER_SIZE + OWNER_KEY_MAX] = {(uint8_t)finding, (uint8_t)len};

	memcpy(item + ITEM_HEADER_SIZE, name, len);
	return buffer_append(items, (struct bytes){.data = item, .len = ITEM_HEADER_SIZE + len});
}

bool removal_item_next(struct bytes *items, struct removal_item *out)
{
	if (items->len < ITEM_HEADER_SIZE)
		return false;
	const size_t len = items->data[1];

	if (items->data[0] >= REMOVAL_FINDING_COUNT || len > OWNER_KEY_MAX ||
	    len > items->len - ITEM_HEADER_SIZE)
		return false;
	*out = (struct removal_item){.finding = (enum removal_finding)items->data[0]};
	memcpy(out->name, items->data + ITEM_HEADER_SIZE, len);
	items->data += ITEM_HEADER_SIZE + len;
	items->len -= ITEM_HEADER_SIZE + len;
	return true;
}

uint32_t removal_count_unfinished(struct bytes items)
{
	uint32_t count = 0;

	for (struct removal_item item; removal_item_next(&items, &item);)
		count += item.finding == REMOVAL_ENTRY_UNFINISHED ||
			 item.finding == REMOVAL_INVITE_UNFINISHED;
	return count;
}

struct removal_text removal_item_text(const struct removal_item *item)
{
	auto row = &findings[item->finding];
	struct removal_text text = {.kind = row->kind, .outcome = row->outcome};

	if (row->command)
		snprintf(text.message, sizeof(text.message), "%s %s%s: witan %s %s", row->before,
			 item->name, row->after, row->command, item->name);
	else
		snprintf(text.message, sizeof(text.message), "%s %s%s", row->before, item->name,
			 row->after);
	return text;
}
