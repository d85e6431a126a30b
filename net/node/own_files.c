/* Delays the check of a scheduler's files until its replica has caught up. */
#include "net/node/own_files.h"

#include "core/base/minmax.h"
#include "sched/store/store.h"

enum own_files node_files_check_own(struct node *n, uint64_t withdrawn_us)
{
	const struct store_stats log = store_status(n->store).stats;

	if (n->files_caught_up_us == 0) {
		if (id_is_none(n->lifecycle.leader) || log.applied < log.committed)
			return OWN_FILES_PENDING;
		n->files_caught_up_us = n->now_us;
	}
	return transfer_check_own_files(n->transfer, max_u64(withdrawn_us, n->files_caught_up_us),
					n->now_us);
}
