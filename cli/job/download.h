/* Copies the result files of an ended job or array from its workers. */
#pragma once

#include "cli/client/local.h"
#include "core/base/id_map.h"
#include "sched/api/files.h"

/* Creates `directory` if necessary. Copies what it can, prints what it cannot, and returns the exit
 * code. */
int download_results(struct client *c, const char *job, const char *directory);

/* Downloads of one element at a time, which are confirmed together. Functions print their errors and
 * return the exit code. The client must catch interrupts. */
struct download_series {
	struct client *c;
	bool has_files; /* the job was given --download */
	struct results_release_request confirmation;
	struct id_map unreachable; /* workers not to wait for again */
	uint32_t report_count;     /* only the first messages are printed */
	bool may_lack_versions;
};

struct element_download {
	struct download_series *series;
	struct id job;
	const char *directory;
	bool has_succeeded; /* otherwise it need not have left a file for every path */
	bool lacks_path;    /* set if it succeeded, and left none for one */
	bool is_complete;   /* set if all that it saved is stored, even if that is nothing */
};

/* Fails unless the job has ended. Call download_series_fini() in either case. */
int download_series_begin(struct download_series *series, struct client *c, struct id job);
/* Does not sync the files. */
int download_element(struct element_download *element);
/* Call once the files of all elements are durable. */
void download_series_confirm(const struct download_series *series);
void download_series_fini(struct download_series *series);
