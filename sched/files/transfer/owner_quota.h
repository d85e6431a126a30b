/* An owner's limit on stored files, for jobs that the director starts again. */
#pragma once

#include "sched/files/transfer/transfer.h"

/* Count `files` as needed by the owner with this uid, if that stays within `limit`. Returns EXIT_OK,
 * or an exit code with the reason in `error`. After EXIT_NO_DIRECTOR, asking again may succeed. */
uint8_t owner_quota_admit(struct transfer *t, uint32_t uid, uint64_t limit,
			  const struct job_files *files, uint64_t now_us,
			  char error[RPC_ERROR_MAX]);
