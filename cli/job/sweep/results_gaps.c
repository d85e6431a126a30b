/* Counts the gaps by cause, and words the advice. */
#include "cli/job/sweep/results_gaps.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/base/shell_word.h"
#include "cli/job/files/job_sources.h"
#include "cli/job/follow/unprinted_output.h"

static const struct gap_text {
	const char *cause;
	const char *verb; /* of the `witan job` command that helps; NULL if none does */
	const char *advice;
} texts[GAP_COUNT] = {
	[GAP_NEVER_SAVED] = {"ended without saving files; results.csv and their stderr tell why",
			     "rerun", "runs the failed ones again"},
	[GAP_CANCELLED] = {"were cancelled before they saved files", "fetch", "adds it"},
	[GAP_REMOVED] = {"had files that their worker no longer has; those go after a "
			 "complete download, after `witan job delete-results`, or when they expire",
			 NULL,
			 "use an earlier copy, or submit those elements again, unless `witan job "
			 "show` says that their files stay unpacked"},
	[GAP_OUTPUT_REMOVED] =
		{"lack only output, which their worker no longer has; that goes once a "
		 "command has taken it, after `witan job delete-results`, or when it expires",
		 NULL, "use what that command printed or stored, or submit those elements again"},
	[GAP_FORGOTTEN] = {"left the job history before they were stored here", NULL,
			   "use an earlier copy, or submit those elements again with `witan run "
			   "--results --resume`, which stores each when it ends"},
	[GAP_UNREACHABLE] = {"are on a worker that does not answer", "fetch",
			     "adds them once it is back"},
	[GAP_WORKER_GONE] = {"are on a worker that was removed or lost", NULL,
			     "submit those elements again, unless you can start that worker and "
			     "fetch them"},
	[GAP_HELD_BACK] = {"wait to run again, and are not updated", "rerun", "runs them"},
	[GAP_CUT] = {"have a gap in their output", NULL,
		     "raise --max-output, and repeat `witan run` with --resume"},
	[GAP_OTHER] = {"could not be stored, for the reasons above", "fetch", "tries again"},
};

void results_gaps_add(struct results_gaps *gaps, const struct results_entry *entry,
		      enum results_gap gap)
{
	gaps->total++;
	gaps->may_lack_versions = gaps->may_lack_versions || entry->may_lack_versions;
	if (gap == GAP_NONE && entry->lacks_path && gaps->lacking_path++ == 0)
		gaps->first_lacking_index = entry->index;
	if (gaps->counts[gap]++ == 0)
		gaps->first_index[gap] = entry->index;
}

static void report_gap(const struct results_gaps *gaps, enum results_gap gap, struct id job,
		       const char *directory)
{
	const struct gap_text *text = &texts[gap];
	char elements[64];

	snprintf(elements, sizeof(elements), "%u of %u elements (%s %u)", gaps->counts[gap],
		 gaps->total, gaps->counts[gap] == 1 ? "index" : "first index",
		 gaps->first_index[gap]);
	if (gaps->is_cancelled && (gap == GAP_NEVER_SAVED || gap == GAP_HELD_BACK))
		print_notice("%s %s; the job was cancelled, so submit them again, by repeating "
			     "`witan run` "
			     "with --resume",
			     elements, text->cause);
	else if (gap == GAP_CANCELLED)
		print_notice(
			"%s %s; `witan job retry %.8s.%u` runs one again, and `witan job %s %.8s "
			"--results %s` %s",
			elements, text->cause, id_text(job).s, gaps->first_index[gap], text->verb,
			id_text(job).s, shell_word(directory).s, text->advice);
	else if ((gap == GAP_NEVER_SAVED || gap == GAP_HELD_BACK) &&
		 job_sources_have_row_uploads(job))
		print_notice("%s %s; `witan run` with --resume %s", elements, text->cause,
			     text->advice);
	else if (text->verb)
		print_notice("%s %s; `witan job %s %.8s --results %s` %s", elements, text->cause,
			     text->verb, id_text(job).s, shell_word(directory).s, text->advice);
	else
		print_notice("%s %s; %s", elements, text->cause, text->advice);
}

int results_gaps_report(const struct results_gaps *gaps, struct id job, const char *directory)
{
	for (enum results_gap gap = GAP_NONE + 1; gap < GAP_COUNT; gap++)
		if (gaps->counts[gap] > 0)
			report_gap(gaps, gap, job, directory);
	if (gaps->counts[GAP_OUTPUT_REMOVED] > 0)
		unprinted_output_mention(job);
	if (gaps->lacking_path > 0)
		return fail(EXIT_ERROR,
			    "%u of %u elements (%s %u) left no file for a --download path",
			    gaps->lacking_path, gaps->total,
			    gaps->lacking_path == 1 ? "index" : "first index",
			    gaps->first_lacking_index);
	return gaps->counts[GAP_NONE] == gaps->total ? EXIT_OK : EXIT_ERROR;
}
