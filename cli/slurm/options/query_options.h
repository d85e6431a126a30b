/* Options that the commands which select jobs or nodes share, and their environment variables. */
#pragma once

#include "cli/slurm/listings/format.h"
#include "cli/slurm/options/options.h"

struct query_variable {
	const char *name;          /* NULL ends a table */
	const char *option;        /* that it stands for; NULL if that is not supported */
	const char *overridden_by; /* other options, with spaces between them */
	/* A filter counts even if it is empty, and is refused if it is not supported, because
	 * ignoring it would select too much. Any other variable that is not supported gets a warning. */
	bool is_filter;
};

/* Set the options that the command line has left unset. Exits if a variable is refused. */
void query_variables_read(struct slurm_options *options, const struct query_variable *variables);

/* The clusters in `option`, or else in SLURM_CLUSTERS, unless this cluster is among them. */
const char *query_other_clusters(const char *option);
void query_warn_of_other_clusters(const char *option);

/* For sacct and sacctmgr: apply --parsable and --parsable2, and print the header unless --noheader
 * is set. `delimiter` may be NULL. */
void query_begin_report(const struct slurm_options *options, struct slurm_format *format,
			const char *delimiter);
