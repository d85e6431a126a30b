/* Parsers for the listing cells that clients act on. */
#include "core/proto/status_values.h"

#include <string.h>

bool roles_text_has_scheduler(const char *roles)
{
	return strstr(roles, ROLE_TEXT_SCHEDULER) != NULL;
}

bool member_text_is_live(const char *state)
{
	return strcmp(state, MEMBER_TEXT_ALIVE) == 0 || strcmp(state, MEMBER_TEXT_SUSPECT) == 0;
}

static bool has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

enum fault_tolerance fault_tolerance_parse(const char *survives)
{
	if (has_prefix(survives, SURVIVES_PREFIX_TOLERATES))
		return FAULT_TOLERANCE_REDUNDANT;
	if (has_prefix(survives, SURVIVES_PREFIX_ONE_VOTER))
		return FAULT_TOLERANCE_ONE_VOTER;
	return FAULT_TOLERANCE_NONE;
}
