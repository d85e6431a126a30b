/* Whether a scheduler may give up its files, for a leave or a demotion. */
#pragma once

#include "net/node/internal.h"
#include "sched/files/transfer/transfer.h"

/* transfer_check_own_files(), but pending until this node has once applied all that a leader has committed.
 * Before that, the records that pin its files may be missing. */
enum own_files node_files_check_own(struct node *n, uint64_t withdrawn_us);
