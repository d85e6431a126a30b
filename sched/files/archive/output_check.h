/* Finds the required download patterns that the entries of an archive do not satisfy, while that is
 * written. */
#pragma once

#include "sched/files/archive/unmatched_patterns.h"
#include "sched/files/archive/uploaded.h"
#include "sched/shared/proto/files/tar_header.h"

/* How to tell the job's files from those that were there before it. */
struct write_evidence {
	const struct rewrites *rewrites; /* NULL if the job's directory began empty */
	bool missed_command;             /* this process has not seen the directory before it */
	/* For the work of a command that `rewrites` has not seen: a file counts unless it is as it was
	 * uploaded, apart from its mode. */
	bool counts_changed_files;
};

struct output_check {
	struct write_evidence evidence;
	const struct uploaded_files *uploaded;
	struct unmatched_patterns missing, unwritten;
	/* A file that is FILE_UNDECIDED, and so has not counted; or empty. */
	char undecided[PATH_MAX];
};

void output_check_init(struct output_check *check, struct bytes required,
		       struct write_evidence evidence, const struct uploaded_files *uploaded);
void output_check_fini(struct output_check *check);
void output_check_add(struct output_check *check, const struct tar_entry *entry);
/* After the last entry: say if a pattern is unwritten only for lack of evidence. */
void output_check_report(const struct output_check *check);
