/* Reads the state of a stopped scheduler's embedded store. */
#pragma once

#include "core/base/addr.h"
#include "core/base/limits.h"
#include "core/machine/disk.h"
#include "core/proto/identity.h"
#include "sched/shared/state/kv.h"

struct embedded_export {
	struct id store; /* none if there is no replica */
	struct epoch epoch;
	struct id generation_id;
	uint64_t restored_us; /* when the generation was restored from a backup, or 0 */
	uint32_t restored_by;
	uint64_t known_generation; /* the highest number that the node has heard of */
	bool is_disputed;          /* the node knows of a later or a rival generation */
	/* Only these two are known to hold every acknowledged batch. See last_leader.h. */
	bool is_sole_voter;
	bool is_last_leader;
	uint32_t peer_count; /* the schedulers that stopped before the last leader */
	struct addr peers[STORE_REPLICAS_MAX];
	char voter_names[256];
	struct kv *map; /* with the whole log applied; the caller closes it */
};

/* Writes nothing. On failure, `error` has a message and there is no map. */
MUST_USE enum err embedded_export(const struct keyring *keyring, const struct disk_reader *disk,
				  struct embedded_export *out, char error[200]);
