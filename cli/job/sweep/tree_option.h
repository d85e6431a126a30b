/* `witan run --to`, which stands for `--resume` with the results directory of a tree (results_tree.h).
 * Functions print their errors and return the exit code. */
#pragma once

#include "cli/base/options.h"
#include "cli/job/submit/submission.h"
#include "sched/shared/proto/files/results_markers.h"

#define TREE_OPTION                                                                                \
	{                                                                                          \
		.name = "--to", .value = "DIRECTORY",                                              \
		.help = "Put the --download files of a sweep together in this directory, and "     \
			"run only the rows that are new, changed or failed",                       \
		.kind = VALUE_FILE                                                                 \
	}

/* A command line with the options that --to stands for. */
struct tree_line {
	struct command_line line;
	char results[PATH_MAX];
};

/* `run_options` is the table that has those options. Call tree_line_fini() in either case. */
int tree_line_init(struct tree_line *out, const struct command_line *line,
		   const struct command_option *run_options);
void tree_line_fini(struct tree_line *line);
/* Once the submission has its download paths. */
int tree_check_submission(const struct command_line *line, const struct submission *submission);
