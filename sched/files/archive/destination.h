/* Writes downloaded entries below a directory. A file is written under a temporary name and
 * renamed, so that it is always a complete version. A local version that changed meanwhile is kept
 * under another name, and so is one that a failed job's file replaces. Errors are printed. */
#pragma once

#include <sys/types.h>
#include <time.h>

#include "core/base/id_map.h"
#include "core/os/pending_syncs.h"
#include "sched/files/archive/tar_reader.h"

struct destination {
	int fd;
	uint64_t submitted_us; /* on this machine's clock; 0 if it is unknown */
	struct bytes patterns; /* what the download may write */
	bool is_of_failed_job; /* the entries that are being written */
	bool is_partial;       /* see RESULTS_PARTIAL_MARK */
	struct pending_syncs unsynced;
	struct id_map written;    /* a set of digest_name() */
	struct buffer kept_apart; /* by this download, as in the record of kept_apart.h */
	/* New directories, whose times later entries change. */
	struct deferred_entry {
		char *name;
		struct timespec mtime;
	} * deferred;
	size_t deferred_count, deferred_capacity;
};

/* Creates the directory if necessary. As root, the process then creates files as its owner. After a
 * failure there is nothing to close. */
bool destination_open(struct destination *d, const char *directory, uint64_t submitted_us);
/* Write the reader's current entry: a file, directory or link with a relative name. One that is
 * `unchanged` since the upload replaces nothing. Changes the current directory. */
bool destination_write(struct destination *d, struct tar_reader *in, const struct tar_entry *entry,
		       bool unchanged);
/* After the last entry: move to `.replaced` what earlier downloads kept apart from the names that this
 * one has written, and update the record of those files. A partial download moves nothing, because those
 * may be the rest of its results. */
bool destination_replace_kept_apart(struct destination *d);
/* Whether the CLI has given the download up, and has told the user why. It then sends SIGINT, which
 * is blocked here, before it closes the stream. */
bool destination_is_abandoned(void);
/* Whether this process has failed to write an entry for lack of room. */
bool destination_has_seen_full_disk(void);
/* Make all that was written durable. Until then the worker has the only safe copy. */
bool destination_sync(struct destination *d);
void destination_close(struct destination *d);
