/* The response to the removal of a user: what became of the things that they made. */
#pragma once

#include "sched/shared/auth/owner.h"

/* Wire format, and the order in which a response lists them. */
enum removal_finding {
	REMOVAL_ENTRY_UNFINISHED, /* it did not fit in the batch */
	REMOVAL_INVITE_UNFINISHED,
	REMOVAL_TOKEN_REVOKED,
	REMOVAL_INVITE_REVOKED,
	REMOVAL_ENTRY_PAUSED,
	REMOVAL_TOKEN_HANDED_OVER,
	REMOVAL_ENTRY_HANDED_OVER,
	REMOVAL_INVITE_KEPT,
	REMOVAL_INVITE_USED,
	REMOVAL_TOKEN_UNTRACED,
	REMOVAL_INVITE_UNTRACED,
	REMOVAL_ENTRY_UNTRACED,
	REMOVAL_ACCOUNT,
	REMOVAL_USER,
	REMOVAL_LOGIN_NODE,
	REMOVAL_SERVICE,
	REMOVAL_JOBS,
	REMOVAL_FINDING_COUNT,
};

struct removal_item {
	enum removal_finding finding;
	char name[OWNER_KEY_MAX + 1];
};

/* [note, optional items]. A repeated request gets only the note, which its key has stored as the
 * warning of a job_set_response. Each item is a finding and a name's length, one byte each, and
 * the name. */
struct user_removal {
	char note[192]; /* says what the response lacks; empty if it is complete */
	struct bytes items;
};

/* The error for a removal with unfinished items, where they cannot be listed. */
#define USER_REMOVAL_UNFINISHED                                                                    \
	"the user is removed, but some of their calendar entries or invites are unchanged, "       \
	"because "                                                                                 \
	"one removal cannot change so much; pause or revoke those that `witan audit` calls "       \
	"unfinished"

MUST_USE enum err user_removal_encode(const struct user_removal *removal, struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err user_removal_decode(struct bytes body, struct user_removal *out);

MUST_USE enum err removal_item_append(struct buffer *items, enum removal_finding finding,
				      const char *name);
/* Take the first of `items`. Returns false at the end, or if it is malformed. */
bool removal_item_next(struct bytes *items, struct removal_item *out);
/* A removal that has any such item has failed. */
uint32_t removal_count_unfinished(struct bytes items);

struct removal_text {
	const char *kind;
	const char *outcome; /* revoked, paused, handed_over, remains or unfinished */
	char message[384];   /* a whole line, with the command that ends what remains */
};

struct removal_text removal_item_text(const struct removal_item *item);
