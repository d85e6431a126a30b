/* Joins the archives of a job's elements, steps and tasks into one stream in which no file replaces
 * another. The first archive that has written a name keeps it. A later archive's file is left out if it
 * is the same, and otherwise gets a suffix that names its origin, as in `r.element-2` or `r.step-1`.
 * That archive's links to the file follow it.
 *
 * The first archive passes unchanged, and so does one in a format that witan no longer writes. */
#pragma once

#include "sched/shared/proto/results/result_losses.h"

#define ORIGIN_NONE UINT32_MAX
/* For its unpacker, the CLI puts an empty file of such a name between two archives. It tells whether
 * the job or element of the following entries has succeeded, which is assumed at the start. */
#define RESULTS_FAILED_MARK    "/failed"
#define RESULTS_SUCCEEDED_MARK "/succeeded"
/* This one follows the last archive if others were fetched earlier, perhaps into the same directory. */
#define RESULTS_PARTIAL_MARK "/partial"

#define MERGE_ERROR_PREFIX   "cannot merge the files of the elements, steps or tasks: "

/* What tells an archive from the others of a download. Either may be ORIGIN_NONE. */
struct result_origin {
	uint32_t element;
	uint32_t step; /* from 0; a task's is its rank */
};

struct result_merger_config {
	uint32_t names_max; /* at about 100 bytes of memory each */
	/* A file is held in memory while it may equal the first of its name. A larger one gets the
	 * suffix in any case. */
	size_t held_size_max;
	const char *repeated_name; /* optional: every entry of this name passes unchanged */
	/* Gets LOSS_KEPT_APART, and LOSS_LOST for an archive of another format. */
	void (*report)(void *context, const struct result_loss *loss);
	void *context;
};

struct result_merger;

struct result_merger *result_merger_open(const struct result_merger_config *config);
void result_merger_close(struct result_merger *merger); /* accepts NULL */
/* `changed_size` is as for result_losses_begin_archive(). A result replaces an unchanged file. */
void result_merger_begin_archive(struct result_merger *merger, struct result_origin origin,
				 uint64_t changed_size);
/* Returns the stream's next bytes, which may be none. They are valid until the next call. */
struct bytes result_merger_pass(struct result_merger *merger, struct bytes data);
/* NULL, or why files can no longer be kept apart. The stream then has no more bytes, and the download
 * must fail. Accepts NULL. */
const char *result_merger_error(const struct result_merger *merger);
/* After the last archive. */
void result_merger_finish(struct result_merger *merger);

/* The length of a suffix such as `.element-2` that starts there and ends a component, or 0. */
size_t result_suffix_len(const char *name, size_t start);
/* Whether the entry matches a download pattern, or did before it was kept apart. */
bool result_entry_matches(struct bytes patterns, const struct tar_entry *entry);
