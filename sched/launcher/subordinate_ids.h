/* Finds an account's range in the text of /etc/subuid or /etc/subgid. Without I/O. */
#pragma once

#include "core/base/bytes.h"

struct id_span {
	uint32_t first, count;
};

struct subordinate_query {
	const char *account;
	uint32_t uid;
	struct bytes ranges;     /* /etc/subuid or /etc/subgid */
	struct bytes real_ids;   /* /etc/passwd or /etc/group */
	struct id_span isolated; /* the ids of isolated jobs */
};

/* Set `out` to the account's first range; its count is 0 if there is none. Returns NULL, or why the
 * range must not be used. */
const char *subordinate_ids_find(const struct subordinate_query *query, struct id_span *out);
