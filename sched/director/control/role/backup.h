/* Backups in progress.
 *
 * A session freezes the map when its first request arrives. It responds once a fence confirms that
 * this node still leads, so the backup has every change that was acknowledged before. Each further
 * request encrypts one chunk, and the client sets the pace. */
#pragma once

#include "sched/api/backup.h"
#include "sched/director/model/pending_batch.h"
#include "sched/state/backup_file.h"

struct director;

enum backup_phase {
	BACKUP_UNUSED,
	BACKUP_FENCING,
	BACKUP_SENDING,
	BACKUP_FREEING, /* `rows` is freed over several turns */
};

struct backup_session {
	enum backup_phase phase;
	struct backup_request expected; /* the client's next request */
	struct reply_target reply;      /* of its latest request */
	uint64_t fence_token;           /* 0 until the fence starts */
	uint64_t expires_us;
	struct kv *rows; /* not sent yet */
	struct backup_cipher cipher;
	bool needs_files;
	struct buffer files; /* see backup_response */
	size_t files_sent;
};

struct backup_state {
	struct backup_session sessions[BACKUPS_MAX];
	uint64_t started_count;
};

void backup_fini(struct director *d);

/* Start a session. Returns false, having sent nothing, if there are BACKUPS_MAX already. */
bool backup_begin(struct director *d, bool with_files, const struct reply_target *reply);
/* Send the next chunk. Returns false, having sent nothing, if no session expects the request. */
bool backup_continue(struct director *d, const struct backup_request *request,
		     const struct reply_target *reply);

void backup_fence_started(struct director *d, uint64_t token);
void backup_fence_done(struct director *d, uint64_t token, enum err err);
/* End all sessions, because this node no longer directs. */
void backup_stop(struct director *d);

/* Expire and free sessions. Also runs on a standby. */
void backup_turn(struct director *d);
uint64_t backup_deadline_us(const struct director *d);
