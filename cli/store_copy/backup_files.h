/* The files in a backup (sched/state/backup_file.h). Each is a blob, whose name is its id. Functions
 * that return int return an exit code, and print a message on failure. */
#pragma once

#include <stdio.h>

#include "cli/client/local.h"
#include "sched/proto/files/blob_hash.h"
#include "sched/state/backup_file.h"

/* Download, verify and append the blobs in `list` (see backup_response), and their parts. */
int backup_files_append(struct client *c, struct bytes list, const uint8_t key[BACKUP_KEY_LEN],
			FILE *file, const char *path);

/* Verifies the files of a backup that is being read. Initialize it with zeros. */
struct backup_files {
	struct blob_hash hash;
	const char *data_dir; /* where to save them, or NULL */
	struct blob_id id;
	uint64_t left; /* of `id` */
	FILE *partial;
	uint64_t count, bytes;
	int write_error; /* an errno */
};

/* For backup_reader.take_file_record. */
bool backup_files_take_record(void *context, struct bytes record);
/* Fails if a write has failed. */
int backup_files_finish(struct backup_files *files);
