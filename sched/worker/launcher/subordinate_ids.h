/* Finds an account's range in the text of /etc/subuid or /etc/subgid. Without I/O. */
#pragma once

#include "core/base/bytes.h"
#include "core/config/reserved_ids.h"

struct id_span {
	uint32_t first, count;
};

struct subordinate_query {
	const char *account;
	uint32_t uid;
	struct bytes ranges;      /* /etc/subuid or /etc/subgid */
	const uint32_t *real_ids; /* of the users or groups that are known */
	uint32_t real_count;
	struct id_span isolated; /* the ids of isolated jobs */
	struct reserved_ids reserved;
};

struct subordinate_range {
	struct bytes owner; /* a name or a uid, as in the file */
	struct id_span ids;
};

/* Set `out` to the account's first range; its count is 0 if there is none. Returns NULL, or why the
 * range must not be used, as the rest of a sentence about it. */
const char *subordinate_ids_find(const struct subordinate_query *query,
				 struct subordinate_range *out);
