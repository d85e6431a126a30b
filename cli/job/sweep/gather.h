/* `--results`: copies each element's files and output to its own directory, and writes a table of
 * them all. A job that is no array counts as the element 1. Functions print their errors and return
 * the exit code. */
#pragma once

#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/job/submit/submission.h"
#include "cli/job/sweep/results_directory.h"
#include "sched/shared/job/arrays/columns.h"

#define RESULTS_OPTION                                                                             \
	{                                                                                          \
		.name = "--results", .value = "DIRECTORY",                                         \
		.help = "Give each element a directory in this one, with its files and output, "   \
			"and list them all in results.csv and results.jsonl",                      \
		.kind = VALUE_FILE                                                                 \
	}
#define RESULTS_BY_OPTION                                                                          \
	{                                                                                          \
		.name = "--results-by", .value = "COLUMN",                                         \
		.help = "Name those directories by this column (default: by index)",               \
		.max_len = COLUMN_NAME_MAX                                                         \
	}

int gather_check_options(const struct command_line *line);
/* These two also fail as gather_results() would for the directory or the column, so that a mistake
 * shows before the job runs. */
int gather_check_submission(const struct command_line *line, const struct submission *submission);
int gather_check_job(const struct command_line *line, struct client *c, const char *job);
/* For a command that ends before all is gathered: says how to do it later, if --results was given. */
void gather_mention(const struct command_line *line, struct id job);

/* For a command that passes the job's output on. */
struct gather_output {
	bool label_ranks, shows_progress, skips_stdout;
	struct bytes other_entries; /* of the directory, whose stdout is printed in its place too */
	/* Set by gather_results(). */
	bool is_closed;     /* stdout cannot be written, so gathering has stopped */
	bool is_cut;        /* a worker has dropped some */
	bool is_incomplete; /* a file with some cannot be read from the directory */
	bool is_finished;   /* the cluster has nothing that the directory lacks */
};

/* All members are optional. */
struct gather_options {
	struct gather_output *output;        /* also print their output in index order */
	struct results_directory *directory; /* instead of opening it; reload it afterwards */
	/* For --resume, which runs again whatever is missing: report nothing of that, and do not
	 * restore an element's directory that the user has deleted. */
	bool is_catching_up;
};

/* Stores each element when it ends, until the job has ended. Leaves alone those that the directory
 * already has. */
int gather_results(const struct command_line *line, struct client *c, const char *job,
		   struct gather_options options);
/* Prints only output->other_entries, where no job runs. */
void gather_print_entries(struct results_directory *directory, struct client *c,
			  struct gather_output *output);
