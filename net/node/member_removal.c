/* Sending and applying removals of member-only nodes. */
#include "net/node/member_removal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "net/node/internal.h"
#include "sched/shared/api/workers.h"

enum err member_removal_decode(struct bytes payload, struct member_removal *out)
{
	char text[USER_EVENT_SIZE_MAX + 1], id[ID_TEXT_LEN + 1];

	bytes_to_string(payload, text, sizeof(text));
	if (sscanf(text, "%36s %" SCNu64 " %" SCNu64, id, &out->boot, &out->incarnation) != 3)
		return ERR_MALFORMED;
	return id_parse(id, &out->id);
}

void member_removal_apply(struct swim *view, const struct member_removal *removal)
{
	const struct member *member = swim_find(view, removal->id);

	if (!member || member->info->roles != ROLE_MEMBER)
		return;
	if (removal->boot == 0 ? !member_is_live(member) : member->boot <= removal->boot)
		swim_remove_member(view, removal->id, member->boot,
				   min_u64(removal->incarnation, member->incarnation));
}

/* Nobody confirms a removal, so a mistyped id would otherwise pass. */
static uint8_t check_with_others(struct node *n, struct id id, const char **error)
{
	switch (member_search_poll(n, id)) {
	case MEMBER_SEARCH_FOUND:
		return EXIT_OK;
	case MEMBER_SEARCH_NOT_FOUND:
		return EXIT_USAGE;
	case MEMBER_SEARCH_PENDING:
		break;
	}
	*error = "the director is asking the other members for that id; try again";
	return EXIT_NO_DIRECTOR;
}

uint8_t member_removal_send(void *context, const char *name, bool force, const char **error)
{
	struct node *n = context;
	struct swim *view = n->views[VIEW_ALL];
	struct member_removal removal = {.incarnation = UINT64_MAX};
	const struct member *member;
	char text[USER_EVENT_SIZE_MAX];
	const bool may_be_unlisted =
		strncmp(name, UNLISTED_MEMBER_PREFIX, strlen(UNLISTED_MEMBER_PREFIX)) == 0;

	if (may_be_unlisted)
		name += strlen(UNLISTED_MEMBER_PREFIX);
	if (name[0] == '\0') /* it would match every member */
		return EXIT_USAGE;
	if (swim_find_removable(view, name, &member) > 1) {
		*error = "more than one member has that name: give its id from `witan members`";
		return EXIT_ERROR;
	}
	if (member && member_is_live(member)) {
		*error = "the member is alive or suspect; run `witan node leave` on that node, or "
			 "wait until it is dead";
		return EXIT_ERROR;
	}
	if (member)
		removal = (struct member_removal){member->info->id, member->boot,
						  member->incarnation};
	else if (!may_be_unlisted || id_parse(name, &removal.id) != OK ||
		 swim_find(view, removal.id))
		return EXIT_USAGE;
	const uint8_t code = member || force ? EXIT_OK : check_with_others(n, removal.id, error);

	if (code != EXIT_OK)
		return code;
	snprintf(text, sizeof(text), "%s %" PRIu64 " %" PRIu64, id_text(removal.id).s, removal.boot,
		 removal.incarnation);
	struct user_event event = {.name = MEMBER_REMOVAL_NAME,
				   .selector = MEMBER_REMOVAL_SELECTOR,
				   .payload = bytes_str(text)};

	if (swim_send_user_event(view, &event, n->now_us, n->effects) == OK)
		return EXIT_OK;
	*error = "too many events and removals are in progress; try again in 20 s";
	return EXIT_ERROR;
}
