/* Expands --to, and checks that a job can fill a tree. */
#include "cli/job/sweep/tree_option.h"

#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/job/sweep/download_paths.h"
#include "cli/job/sweep/results_directory.h"
#include "core/base/must.h"
#include "sched/shared/job/spec/submit_request.h"

#define ADDED_OPTIONS_MAX 3u

static void add_option(struct command_line *line, const struct command_option *table,
		       const char *name, const char *value)
{
	while (strcmp(table->name, name) != 0)
		table++;
	if (!option_is_set(line, name))
		line->options[line->option_count++] =
			(struct option_use){.option = table, .value = value};
}

int tree_line_init(struct tree_line *out, const struct command_line *line,
		   const struct command_option *run_options)
{
	const char *tree = option_value(line, "--to");

	out->line = *line;
	out->line.options =
		must_calloc(line->option_count + ADDED_OPTIONS_MAX, sizeof(*line->options));
	for (uint32_t i = 0; i < line->option_count; i++)
		out->line.options[i] = line->options[i];
	if (!tree)
		return EXIT_OK;
	if (option_is_set(line, "--results"))
		return fail(EXIT_USAGE, "--to merges the elements' files and --results keeps them "
					"apart; choose one");
	size_t len = strlen(tree);

	if (len == 0 || len + sizeof("/" RESULTS_TREE_STATE) > sizeof(out->results))
		return fail(EXIT_USAGE, "--to takes the path of a directory");
	while (len > 0 && tree[len - 1] == '/')
		len--;
	snprintf(out->results, sizeof(out->results), "%.*s/" RESULTS_TREE_STATE, (int)len, tree);
	add_option(&out->line, run_options, "--results", out->results);
	add_option(&out->line, run_options, "--resume", "");
	if (option_is_set(line, "--each-file"))
		add_option(&out->line, run_options, "--results-by", "path");
	return results_directory_check_tree(tree);
}

void tree_line_fini(struct tree_line *line)
{
	free(line->line.options);
}

int tree_check_submission(const struct command_line *line, const struct submission *submission)
{
	struct submit_request job;

	if (!option_is_set(line, "--to"))
		return EXIT_OK;
	if (submission->line_file.columns.len == 0)
		return fail(EXIT_USAGE,
			    "--to needs --each-file, --each-row or --each; the files of "
			    "another job go to the current directory");
	must_ok(submit_request_decode(buffer_bytes(&submission->request), &job));
	if (job.spec.directory[0])
		return fail(
			EXIT_USAGE,
			"--to is for jobs that get a directory of their own; leave out --here or "
			"--directory, or let the command write to its place and use --results "
			"with --resume");
	if (job.spec.exec_options.files.download.len == 0)
		return fail(EXIT_USAGE, "--to needs the path that each element writes, as in "
					"--download '{dir}/{stem}.png'");
	return download_paths_check(&job.spec, &submission->line_file, true);
}
