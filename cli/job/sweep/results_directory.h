/* The directory of `--results`, which belongs to one job.
 *
 *     results.csv          a row for each element
 *     NAME/                an element's files, and its `stdout` and `stderr`
 *     .replaced/NAME.N/    what NAME held before its element ran again; nothing is deleted
 *     .witan-results       the index (results_index.h)
 *     .witanignore         keeps all of this out of an upload of a parent directory
 *
 * Functions print their errors and return the exit code. */
#pragma once

#include <stdio.h>

#include "cli/job/sweep/results_index.h"
#include "core/os/pending_syncs.h"

#define RESULTS_TABLE "results.csv"

struct results_directory {
	const char *path;
	int fd; /* locked */
	struct results_header header;
	struct bytes entries;  /* as they were when it was opened */
	struct buffer content; /* of the index, which both borrow from */
	struct pending_syncs unsynced;
};

/* Whether results_directory_open() would accept the arguments. Changes nothing. `job` is id_none for
 * one that is about to be submitted. */
int results_directory_check(const char *path, struct id job, const char *named_by);
int results_directory_find_job(const char *path, struct id *out);
/* The directory must be new, empty or this job's. A `named_by` of NULL keeps its names. Call
 * results_directory_close() in either case. */
int results_directory_open(struct results_directory *d, const char *path, struct id job,
			   const char *named_by);
void results_directory_close(struct results_directory *d);

bool results_directory_has(const struct results_directory *d, const char *name);
/* Create an element's empty directory. */
int results_directory_add(struct results_directory *d, const char *name);
/* Create the file for a stream in it, under another name if the job has left one of that name.
 * `number` tells which, as in struct results_entry. */
int results_directory_create_output(const struct results_directory *d, const char *name,
				    const char *stream, uint32_t *number, FILE **out);
/* Returns a descriptor to read that file, or -1. Prints nothing. */
int results_directory_open_output(const struct results_directory *d, const char *name,
				  const char *stream, uint32_t number);
/* Call when nothing more will be written to an element's directory. */
void results_directory_finish(struct results_directory *d, const char *name);
/* Make the finished elements' directories durable, and then write the index and the table. */
int results_directory_save(struct results_directory *d, struct bytes entries);
