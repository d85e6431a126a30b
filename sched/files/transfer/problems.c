/* Reports a scheduler whose quota is nearly used up by blobs that it may not evict. */
#include <inttypes.h>

#include "sched/files/transfer/internal.h"

/* Refused uploads take no room, so the quota is seldom used up entirely. */
#define NEARLY_FULL_PERCENT 90u

void transfer_list_problems(const struct transfer *t, struct problem_list *list)
{
	const struct blob_table *table = &t->table;
	const uint32_t share_percent = table->owners_seen > 1 ? OWNER_SHARE_PERCENT : 100;
	const uint32_t percent = share_percent * NEARLY_FULL_PERCENT / 100;
	const uint64_t bytes_limit = table->quota * percent / 100;
	const uint32_t count_limit = BLOBS_MAX * percent / 100;
	uint64_t bytes = 0;
	uint32_t count = 0;

	if (table->bytes < bytes_limit && table->count < count_limit)
		return;
	for (uint32_t i = 0; i < table->count; i++) {
		if (table->blobs[i].need != NEED_ACTIVE)
			continue;
		bytes += table->blobs[i].id.size;
		count++;
	}
	if (bytes >= bytes_limit)
		problem_add(list, PROBLEM_FILES_FULL, "",
			    "files that are still needed take %" PRIu64 "%% of its files_max",
			    bytes * 100 / table->quota);
	if (count >= count_limit)
		problem_add(list, PROBLEM_FILES_FULL, "",
			    "it stores at most %u files, and %u are still needed", BLOBS_MAX,
			    count);
}
