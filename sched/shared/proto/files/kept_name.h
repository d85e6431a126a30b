/* The name in the spool by which SOURCE_VARIABLE gives a kept directory: JOB.STEP.NUMBER for an attempt's
 * own, or JOB.RUN for one that steps have shared. */
#pragma once

#include <string.h>

#include "core/base/id.h"

#define KEPT_NAME_MAX (ID_TEXT_LEN + 32u)

static inline bool kept_name_is_valid(const char *name)
{
	return id_parse_start(name, &(struct id){0}) == OK &&
	       name[ID_TEXT_LEN + strspn(name + ID_TEXT_LEN, ".0123456789")] == '\0';
}

static inline bool kept_name_is_shared(const char *name)
{
	return strchr(name, '.') == strrchr(name, '.');
}
