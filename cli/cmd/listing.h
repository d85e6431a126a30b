/* The options and the output that the commands for paged listings share. */
#pragma once

#include "cli/client/pages.h"
#include "cli/cmd/common.h"

/* For options_apply() on a `struct pages`: --limit alone, or with --user, --since and --until. */
extern const struct command_option limit_options[];
extern const struct command_option history_filter_options[];

/* Apply those options. Prints any error and returns the exit code, as do the others. */
int command_parse_query(struct command_context *ctx, struct pages *pages);
/* Print the listing, or watch it with --watch. The first `header_columns` columns are as for
 * render_with_header(). A shortened table is reported on stderr; machine-readable output that lacks
 * rows without --limit is an error. */
int command_show_pages(struct command_context *ctx, struct pages *pages, uint32_t header_columns);
/* Print likewise what pages_read_all() has returned. */
int command_show_read_pages(struct command_context *ctx, const struct pages *pages,
			    struct bytes listing);

struct printed_listing {
	enum rpc_method method;
	struct bytes encoded;
	uint32_t header_columns;
	bool is_cut; /* so a count of its rows would mislead */
};

/* As a view if the method has one and a person reads it, and otherwise in the chosen format. */
int command_print_listing(struct command_context *ctx, struct printed_listing listing);
