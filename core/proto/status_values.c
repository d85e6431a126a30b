/* Parsers for the listing cells that clients act on. */
#include "core/proto/status_values.h"

#include <string.h>

#include "core/base/text.h"

bool roles_text_has_scheduler(const char *roles)
{
	return strstr(roles, ROLE_TEXT_SCHEDULER) != NULL;
}

bool member_text_is_live(const char *state)
{
	return strcmp(state, MEMBER_TEXT_ALIVE) == 0 || strcmp(state, MEMBER_TEXT_SUSPECT) == 0;
}

enum fault_tolerance fault_tolerance_parse(const char *survives)
{
	if (text_has_prefix(survives, SURVIVES_PREFIX_TOLERATES))
		return FAULT_TOLERANCE_REDUNDANT;
	if (text_has_prefix(survives, SURVIVES_PREFIX_ONE_VOTER))
		return FAULT_TOLERANCE_ONE_VOTER;
	return FAULT_TOLERANCE_NONE;
}
