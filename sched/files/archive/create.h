/* Writes files as a tar archive. Entries are sorted and have no owner, so that unchanged files give
 * the same hash. The archive ends with exactly two empty blocks. Errors are printed. */
#pragma once

#include "core/base/bytes.h"
#include "sched/files/archive/earlier_results.h"
#include "sched/files/archive/entry_writer.h"
#include "sched/files/archive/output_check.h"
#include "sched/files/archive/results_writer.h"
#include "sched/files/archive/upload_check.h"
#include "sched/files/archive/uploaded.h"
#include "sched/shared/proto/results/output_gaps.h"

/* In a workdir that steps share: empty while the upload is being unpacked. Never archived. */
#define UNPACK_MARKER ".witan-upload"

/* Archive the NULL-terminated `paths`, except what .witanignore lists, and the credentials below them,
 * which go to left_out.h. Closes `fd`. */
bool create_upload(int fd, char *const *paths);
/* `st` is NULL for an entry that would make create_upload() fail. An entry `is_named` if it is one of
 * the paths. */
typedef void upload_visitor(void *context, const char *path, const char *name,
			    const struct stat *st, bool is_named);
/* Walk the same files without reading them, and pass each to `check` and `visitor`. So they include the
 * credentials that only their content gives away, which whoever reads them must leave out. */
bool check_upload(char *const *paths, struct upload_check *check, upload_visitor *visitor,
		  void *context);

/* Which links to something else in the current directory are archived as a copy of that. */
enum link_copies { COPY_NO_LINKS, COPY_LINKED_FILES, COPY_LINKED_TREES /* and files */ };

struct result_sources {
	struct bytes patterns; /* see struct job_files */
	const struct uploaded_files *uploaded;
	struct earlier_results earlier;
	enum link_copies link_copies;
	struct bytes required; /* the patterns that are not optional */
	/* Nothing outside the job's directory may be read: the command saw other files there, as in a
	 * container, or a packing job runs on a worker that may be closed to its owner. */
	bool is_confined;
	struct write_evidence evidence;
	bool has_unfinished_files; /* a writer was killed, or is still running */
	bool notes_gaps;           /* UPGRADE_FROM(0.6.0): delete this; see gaps_note.h. */
};

struct results_summary {
	uint64_t changed_size; /* the unchanged files come last, after so many bytes */
	bool has_unreadable;   /* such files are reported and left out */
	struct pattern_set missing, unwritten; /* these three are as in struct output_gaps */
	bool is_incomplete;
};

/* The result borrows from `summary`. */
struct output_gaps results_summary_gaps(const struct results_summary *summary);

/* Archive whatever matches the patterns. */
bool create_results(struct results_writer *writer, const struct result_sources *sources,
		    struct results_summary *out);
/* For a checkpoint: the same without the unchanged files, and without those that match `excluded`. */
bool create_changed_results(struct results_writer *writer, const struct result_sources *sources,
			    struct bytes excluded);
/* Pass the files that match the patterns to `visitor`. Prints no errors. */
void list_results(struct bytes patterns, void (*visitor)(void *context, const struct stat *st),
		  void *context);
/* Likewise, but with only the targets of those links that are copied. */
void list_packed_results(struct bytes patterns, enum link_copies link_copies,
			 void (*visitor)(void *context, const struct stat *st), void *context);
/* The same for the names of files, directories and symbolic links. */
void list_result_names(struct bytes patterns, enum link_copies link_copies,
		       void (*visitor)(void *context, const char *name), void *context);
