/* Copies the result files of an ended job or array from its workers. */
#pragma once

#include "cli/job/files/download_stage.h"
#include "cli/job/sweep/series_unpacker.h"
#include "sched/shared/api/files.h"

/* Creates `directory` if necessary. Copies what it can, prints what it cannot, and returns the exit
 * code. It takes what it can from the array's stage, and removes that after a complete copy. */
int download_results(struct client *c, const char *job, const char *directory);

/* The same, but if the results could not be packed, it only sets `is_unpacked`. */
int download_unless_unpacked(struct client *c, const char *job, const char *directory,
			     bool *is_unpacked);

/* What the packing job of `job fetch ID PATH` has saved. */
struct packed_paths {
	const char *job; /* the one whose directories it has packed, as the user has named it */
	struct id packing_job;
	struct packing_plan plan;
	/* For each directory in the plan. The caller reports those that were not packed. */
	bool is_packed[STEPS_MAX];
	uint32_t packed_count;
};

/* The files are those of a job that has failed, so local files are kept. */
int download_packed_paths(struct client *c, const struct packed_paths *packed,
			  const char *directory);

/* --- Element by element. The client must catch interrupts. --- */

struct download_series {
	struct client *c;
	struct series_unpacker unpacker;
	struct archive_fetcher fetcher;
	struct download_stage stage; /* the caller may open it */
	uint32_t report_count;       /* only the first messages are printed */
};

/* What has become of an element's files. */
enum download_outcome {
	DOWNLOAD_STORED,
	DOWNLOAD_NEVER_SAVED, /* all that it did save is stored */
	DOWNLOAD_REMOVED,     /* from the worker */
	DOWNLOAD_UNREACHABLE,
	DOWNLOAD_WORKER_GONE, /* it was removed, or lost with the attempt */
	DOWNLOAD_NO_ROOM,     /* in the directory */
	DOWNLOAD_FAILED,      /* for a reason that has been printed */
};

struct element_download {
	uint32_t index; /* in its array */
	struct id job;
	const char *directory;
	bool has_succeeded; /* otherwise its failure explains a path without a file */

	enum download_outcome outcome;
	bool lacks_path; /* it left no file for a required path */
	bool may_lack_versions;
	uint64_t receipt;
};

void download_series_init(struct download_series *series, struct client *c);
void download_series_fini(struct download_series *series);
/* Does not sync the files. Returns the exit code of a failure that any element would have. */
int download_element(struct download_series *series, struct element_download *element);

/* The files are here, so a failure only warns. */
void download_confirm(struct client *c, const struct results_release_request *confirmation);
void download_warn_unconfirmed(const char *job, const char *advice);
