/* The files by which the CLI and witan-files recognize a directory of a sweep's results. */
#pragma once

#define RESULTS_INDEX_FILE ".witan-results"
/* The results directory inside the folder of `run --to`. */
#define RESULTS_TREE_STATE  ".witan-sweep"
#define RESULTS_IGNORE_FILE ".witanignore"
/* An upload that names the directory, or a path in it, disregards this text. */
#define RESULTS_IGNORE_TEXT                                                                        \
	"# Keeps these results out of an upload of a parent directory.\n"                          \
	"# Delete this file to use them although they are not finished.\n*\n"
/* The same, in the directories that earlier releases have written. */
#define RESULTS_IGNORE_OLD_TEXT "# Delete this file to upload these results.\n*\n"
/* What an upload leaves out even without that file: these have outdated and partial results. */
#define RESULTS_OWN_FILES "/.witan*\n/.replaced\n"
