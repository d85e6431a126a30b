/* The setting job_subordinate_ids: the uids and gids that a site keeps free for subordinate ranges. */
#pragma once

#include "core/config/config.h"

struct reserved_ids {
	enum { RESERVED_IDS_NONE, RESERVED_IDS_AUTO, RESERVED_IDS_LISTED } kind;
	uint32_t first, last; /* if they are listed */
};

/* Returns false unless `text` is auto, none or FIRST-LAST, and then gives RESERVED_IDS_NONE. */
bool reserved_ids_parse(const char *text, struct reserved_ids *out);
