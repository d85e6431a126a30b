/* Variables are read after the command line, because one may yield to several options. */
#include "cli/slurm/options/query_options.h"

#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/slurm/options/request.h"

static bool is_overridden(const struct slurm_options *options,
			  const struct query_variable *variable)
{
	const struct words others = words_split(variable->overridden_by, " ");

	for (uint32_t i = 0; i < others.count; i++)
		if (slurm_option(options, others.items[i]))
			return true;
	return slurm_option(options, variable->option) != NULL;
}

void query_variables_read(struct slurm_options *options, const struct query_variable *variables)
{
	for (const struct query_variable *variable = variables; variable->name; variable++) {
		const char *value = getenv(variable->name);

		if (!value || (!value[0] && !variable->is_filter))
			continue;
		if (!variable->option && variable->is_filter)
			exit(slurm_fail("the filter %s is not supported; unset it",
					variable->name));
		if (!variable->option)
			print_warning("ignoring %s, which is not supported", variable->name);
		else if (!is_overridden(options, variable))
			slurm_option_set(options, variable->option, value);
	}
}

const char *query_other_clusters(const char *option)
{
	const char *list = option ? option : getenv("SLURM_CLUSTERS");
	const struct words names = words_split(list, ",");

	if (names.count == 0 || words_contain(&names, SLURM_CLUSTER_NAME) ||
	    words_contain(&names, "all") || words_contain(&names, "-1"))
		return NULL;
	return list;
}

void query_warn_of_other_clusters(const char *option)
{
	const char *list = query_other_clusters(option);

	if (list)
		print_warning("ignoring %s=%s: the only cluster is " SLURM_CLUSTER_NAME,
			      option ? "--clusters" : "SLURM_CLUSTERS", list);
}

void query_begin_report(const struct slurm_options *options, struct slurm_format *format,
			const char *delimiter)
{
	const bool is_parsable =
		slurm_option(options, "parsable") || slurm_option(options, "parsable2");

	if (is_parsable)
		slurm_format_delimit(format, delimiter ? delimiter : "|",
				     slurm_option_follows(options, "parsable", "parsable2"));
	if (slurm_option(options, "noheader"))
		return;
	slurm_format_print(format, NULL);
	if (!is_parsable)
		slurm_format_print_rule(format);
}
