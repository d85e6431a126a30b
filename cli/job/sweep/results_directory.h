/* The directory of `--results`, which belongs to one job at a time.
 *
 *     results.csv          a row for each element
 *     results.jsonl        the same, with exact values
 *     NAME/                an element's files, and its `stdout` and `stderr`
 *     .replaced/NAME.N/    what NAME held before its row changed or ran again; nothing is deleted
 *     .witan-results       the index (results_index.h)
 *     .witan-metrics       the rows' metrics (metric_log.h)
 *     .witan-outdated      exists while the index lacks the plan of a --resume
 *     .witanignore         keeps all of this out of an upload of a parent directory
 *
 * Functions print their errors and return the exit code. */
#pragma once

#include <limits.h>
#include <stdio.h>

#include "cli/job/sweep/results_index.h"
#include "cli/job/sweep/results_path.h"
#include "core/os/pending_syncs.h"

struct results_directory {
	const char *path;
	int fd; /* locked */
	struct results_header header;
	struct bytes entries;    /* as they were when it was opened */
	struct buffer content;   /* of the index, which both borrow from */
	struct buffer completed; /* or the entries from this, if some lack the later fields */
	struct pending_syncs unsynced;
	bool is_being_written; /* after results_directory_read() */
	bool has_unsynced_metrics;

	/* See results_tree.h. */
	bool is_tree;
	char label[PATH_MAX]; /* for messages: the path, or that of its tree */
	uint32_t waiting_count;
	char first_waiting[PATH_MAX + ELEMENT_NAME_MAX + 1];
	/* The first file that two rows have, or "", and those rows. */
	char shared_file[PATH_MAX];
	uint32_t sharing_rows[2];
};

/* What `witan run` knows of its job, for a directory that is new. */
struct results_start {
	struct result_origin origin;
	struct id secrets_key_id;
	uint64_t settings;
	struct bytes entries; /* may be empty */
};

/* Whether results_directory_open() would accept the arguments. Changes nothing. `job` is id_none for
 * one that is about to be submitted. */
int results_directory_check(const char *path, struct id job, const char *named_by);
int results_directory_find_job(const char *path, struct id *out);
/* The directory must be new, empty or this job's. A `named_by` of NULL keeps its names. Call
 * results_directory_close() in either case. */
int results_directory_open(struct results_directory *d, const char *path, struct id job,
			   const char *named_by);
/* Right after the submission, so that --resume finds the job. It leaves a directory that is in use for
 * results_directory_open() to report. */
void results_directory_record_job(const char *path, struct id job, const char *named_by,
				  const struct results_start *start);
/* The same for --resume: it may be any job's, and this waits for a command that is writing to it. A
 * new one gets its index only from results_directory_write_index(). */
int results_directory_open_any(struct results_directory *d, const char *path, const char *named_by);
/* Only to read it. This neither waits nor keeps a lock. Call results_directory_close() in either case. */
int results_directory_read(struct results_directory *d, const char *path);
/* Whether this can be the folder of --to: it must be new, empty, or such a folder already. */
int results_directory_check_tree(const char *tree);
/* So that the next stage refuses the directory if a plan cannot be recorded, as on a full disk. */
int results_directory_mark_outdated(const struct results_directory *d);
int results_directory_clear_outdated(const struct results_directory *d);
bool results_directory_is_outdated(const struct results_directory *d);
/* Read the index again. */
int results_directory_reload(struct results_directory *d);
/* Whether all but hidden files have been deleted, or were never there. That includes its tree. */
bool results_directory_is_empty(const struct results_directory *d);
void results_directory_close(struct results_directory *d);

bool results_directory_has(const struct results_directory *d, const char *name);
/* Move an element's directory to .replaced. `number` gets its number there, or 0 if it has none. */
int results_directory_set_aside(struct results_directory *d, const char *name, uint32_t *number);
/* The same, and create an empty one. */
int results_directory_add(struct results_directory *d, const char *name, uint32_t *replaced);
/* Undo either, if there was an earlier directory. */
void results_directory_put_back(struct results_directory *d, const char *name, uint32_t replaced);
/* Create the file for a stream in it, under another name if the job has left one of that name.
 * `number` tells which, as in struct results_entry. */
int results_directory_create_output(const struct results_directory *d, const char *name,
				    const char *stream, uint32_t *number, FILE **out);
/* Returns a descriptor to read that file, or -1. Prints nothing. */
int results_directory_open_output(const struct results_directory *d, const char *name,
				  const char *stream, uint32_t number);
/* Call when nothing more will be written to an element's directory. */
void results_directory_finish(struct results_directory *d, const char *name);
/* Whether the tables can be made from these entries. Changes nothing. */
int results_directory_check_tables(const struct results_directory *d, struct bytes entries);
/* Make the finished elements' directories durable, write the index and the tables, and deliver to
 * the tree. */
int results_directory_save(struct results_directory *d, struct bytes entries);
/* Its first three steps. */
int results_directory_sync(struct results_directory *d);
int results_directory_write_tables(const struct results_directory *d, struct bytes entries);
int results_directory_write_index(const struct results_directory *d, struct bytes entries);
