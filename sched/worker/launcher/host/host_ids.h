/* This machine's accounts and subordinate ranges. Doctor asks here too, so it agrees with the launcher. */
#pragma once

#include "core/config/reserved_ids.h"
#include "sched/worker/launcher/subordinate_ids.h"

#define RANGE_PROBLEM_MAX 256

/* Of users or of groups. */
struct id_table {
	const char *path;
	struct buffer ranges; /* the text of that file */
	uint32_t *real_ids;
	uint32_t real_count, real_capacity;
};

struct host_ids {
	struct id_table users, groups;
	struct reserved_ids reserved;
	struct id_span isolated; /* the default ids of isolated jobs; a caller may set others */
	char problem[RANGE_PROBLEM_MAX]; /* why no account gets its range, or "" */
};

struct account_range {
	struct id_span uids, gids;
	char problem[RANGE_PROBLEM_MAX];
};

enum range_verdict {
	RANGE_USABLE,
	RANGE_ABSENT, /* the account has none, or the setting is `none` */
	RANGE_REFUSED
};

void host_ids_init(struct host_ids *host, struct reserved_ids reserved);
void host_ids_fini(struct host_ids *host);
/* Sets out->problem unless the range is usable. */
enum range_verdict host_ids_find_range(const struct host_ids *host, const char *account,
				       uint32_t uid, struct account_range *out);
