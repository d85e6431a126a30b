/* Sets aside a replica that must no longer be used, without deleting it. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/generation.h"

struct quarantine_state {
	uint64_t rename_token; /* 0 unless the rename is in progress */
	uint32_t attempts;
	bool drops_entries; /* see DROPPED_DIR_SUFFIX */
	char dir_name[64];
};

/* Step down, fail all pending requests, clear the map and rename "store/". `reason` is logged. */
void quarantine_begin(struct embedded_store *s, const char *reason, struct outbox *outbox);
/* The same for a replica that `successor` supersedes. */
void quarantine_supersede(struct embedded_store *s, const struct generation *successor,
			  struct outbox *outbox);
/* The two halves of quarantine_begin, for a replica that has not started. */
void quarantine_forget_replica(struct embedded_store *s);
void quarantine_move_files(struct embedded_store *s, const char *reason, struct outbox *outbox);
/* True until the rename completes. No new replica may be created meanwhile. */
bool quarantine_in_progress(const struct embedded_store *s);
void quarantine_handle_rename(struct embedded_store *s, enum err err, struct outbox *outbox);
