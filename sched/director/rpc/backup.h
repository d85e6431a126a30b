/* Request handler for backups. */
#ifndef SCHED_DIRECTOR_RPC_BACKUP_H
#define SCHED_DIRECTOR_RPC_BACKUP_H

#include "sched/director/rpc/handler.h"

/* RPC_BACKUP. */
rpc_handler rpc_handle_backup;

#endif
