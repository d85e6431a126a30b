/* Backups in progress.
 *
 * A session freezes the map when its first request arrives. It responds once a fence confirms that
 * this node still leads, so the backup has every change that was acknowledged before. Each further
 * request encrypts one chunk, and the client sets the pace. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/api/backup.h"

struct director;

extern const struct director_module backup_module;

/* Start a session. Returns false, having sent nothing, if there are BACKUPS_MAX already. */
bool backup_begin(struct director *d, const struct backup_request *request,
		  const struct reply_target *reply);
/* Send the next chunk. Returns false, having sent nothing, if no session expects the request. */
bool backup_continue(struct director *d, const struct backup_request *request,
		     const struct reply_target *reply);

void backup_fence_started(struct director *d, uint64_t token);
void backup_fence_done(struct director *d, uint64_t token, enum err err);
