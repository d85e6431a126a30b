/* The files in a backup (sched/shared/state/backup_file.h). Each is a blob, whose name is its id. Functions
 * that return int return an exit code, and print a message on failure. */
#pragma once

#include <stdio.h>

#include "cli/client/local.h"
#include "cli/store_copy/holder_list.h"
#include "sched/shared/proto/files/blob_hash.h"
#include "sched/shared/state/backup_file.h"

struct left_out_files {
	uint32_t missing_count; /* of the pinned files; a backup that lacks one is incomplete */
	uint64_t missing_sum;   /* identifies that set of files */
	struct holder_list unstored; /* they are on workers, or were evicted */
};

/* Download, verify and append the blobs in `list` (see backup_response), and their parts. Prints
 * what needs the missing ones, and what to do.
 * UPGRADE_FROM(0.6.0): always read ahead. Its director ignores a read's `only_if_stored`. */
int backup_files_append(struct client *c, struct bytes list, const uint8_t key[BACKUP_KEY_LEN],
			FILE *file, const char *path, bool reads_ahead,
			struct left_out_files *left_out);

/* Verifies the files of a backup that is being read. */
struct backup_files {
	struct blob_hash hash;
	const char *data_dir; /* where to save them, or NULL */
	struct blob_id id;
	uint64_t left; /* of `id` */
	FILE *partial;
	uint64_t count, bytes;
	int write_error;     /* an errno */
	struct buffer root;  /* the content of `id`, if that has parts */
	struct kv *included; /* by the text of a blob's id: the list of its parts, if any */
};

void backup_files_init(struct backup_files *files, const char *data_dir);
/* For backup_reader.take_file_record. */
bool backup_files_take_record(void *context, struct bytes record);
/* After the last record: whether the backup has the blob, with its parts. */
bool backup_files_include(const struct backup_files *files, const struct blob_id *id);
/* Releases `files`. Fails if a write has failed. */
int backup_files_finish(struct backup_files *files);
