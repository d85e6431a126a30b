/* What a keeper has seen of its machine. It sends this whenever that changes, if the agent's LIST has
 * asked for it. Like KEEPER_RLIMITS, it is of no concern to the keeper's core. */
#pragma once

#include "core/base/limits.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define KEEPER_STATUS 101u /* not an enum keeper_message_type */

/* The running job that has taken the most of a disk since that became low. */
struct disk_filler {
	struct id job; /* id_none if the disk has room, or jobs have not taken it */
	uint64_t bytes, inodes;
};

struct keeper_status {
	uint32_t type; /* KEEPER_STATUS */
	/* Of the data directory's disk, while that is low and jobs run. */
	uint64_t measurement; /* counts them; 0: there is none */
	uint64_t free_bytes;
	uint64_t job_bytes; /* that the jobs hold; 0 if something else is filling the disk */
	struct disk_filler filler;
	/* Of launcher_dir. The numbers are 0 unless that is on another disk. */
	struct {
		char path[CONFIG_PATH_MAX + 1];
		uint64_t total_bytes, free_bytes, total_inodes, free_inodes;
		bool is_read_only;
		bool has_byte_quota, has_inode_quota; /* the numbers are a quota's */
		struct disk_filler filler;
	} launcher_disk;
	/* "SETTING runs PATH", if root would run a file that others can change; otherwise "". */
	char exposed_file[128];
	struct id
		stuck_job; /* it has ended, but a process of it has outlived SIGKILL; or id_none */
	bool is_short_of_memory; /* it has run out, and stopping a job is not about to end that */
	struct id
		blocked_job; /* it has waited for some time for a reader of its output; or id_none */
};

MUST_USE enum err keeper_status_encode(const struct keeper_status *message, struct buffer *out);
/* Fails for every other message. */
MUST_USE enum err keeper_status_decode(struct bytes body, struct keeper_status *out);
bool keeper_status_equal(const struct keeper_status *a, const struct keeper_status *b);
