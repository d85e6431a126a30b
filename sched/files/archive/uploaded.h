/* The result files that came with a job's upload. Every element of an array has a copy of the
 * unchanged ones, which must not replace what another element wrote. For the changed ones, the
 * download needs the uploaded version's digest to notice a local edit. Files from `--input` are
 * recorded too, so that wildcards do not pass them on to the next job. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id_map.h"
#include "sched/files/archive/tree.h"
#include "sched/files/archive/verified_file.h"

struct uploaded_file {
	struct id digest;
	bool unchanged;
	bool is_unwritten; /* it is unchanged, except perhaps for its mode */
	bool is_input;
};

struct uploaded_files {
	struct id_map by_name; /* digest_name() to an index in `items` */
	struct uploaded_file *items;
	uint32_t count, capacity;
	bool has_inputs; /* they were compared */
};

void uploaded_files_init(struct uploaded_files *files);
/* Compare the current directory with the upload's entries that match the patterns. The upload is an
 * archive or a tree. Errors are printed. */
bool uploaded_files_compare(struct uploaded_files *files, struct verified_file *archive,
			    struct bytes patterns);
void uploaded_files_compare_tree(struct uploaded_files *files, const struct tree *tree,
				 struct bytes patterns);
/* Compare the file `name` with the reader's current entry, which is from an input. */
void uploaded_files_compare_input(struct uploaded_files *files, const char *name,
				  struct tar_reader *reader, const struct tar_entry *entry);
void uploaded_files_mark_changed(struct uploaded_files *files, const char *name);
/* Whether `name` is an input that the job left as it was, or a directory that holds inputs. */
bool uploaded_files_is_input(const struct uploaded_files *files, const char *name,
			     bool is_directory);
/* Whether `name` is from the upload or an input, and at most its mode has changed. */
bool uploaded_files_is_unwritten(const struct uploaded_files *files, const char *name);
/* NULL if there is none. */
const struct uploaded_file *uploaded_files_find(const struct uploaded_files *files,
						const char *name);
void uploaded_files_fini(struct uploaded_files *files);
