/* Reads what is still valid in a stopped scheduler's damaged replica. */
#pragma once

#include "core/machine/disk.h"
#include "core/proto/identity.h"
#include "sched/shared/state/kv.h"
#include "sched/store/raft/generation.h"

struct embedded_salvage {
	char damage[200];             /* empty if the replica is intact */
	struct generation generation; /* the latest that any file shows; number 0 without a store */
	uint64_t kept_index;          /* the last entry applied to `map` */
	uint64_t last_index;          /* the last entry known to have existed */
	uint64_t last_sync_us;        /* wall time; 0 without a sync mark */
	bool has_peers;               /* other replicas may hold the missing entries */
	struct kv *map;               /* the caller closes it */
};

/* Writes nothing. On failure, `error` has a message and there is no map. */
MUST_USE enum err embedded_salvage(const struct keyring *keyring, const struct disk_reader *disk,
				   struct embedded_salvage *out, char error[200]);
