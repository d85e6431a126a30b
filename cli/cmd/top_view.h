/* Joins several listings into the summary and node table of `witan top`. A table that has not been
 * fetched yet has no rows. */
#pragma once

#include <stdio.h>

#include "cli/format/listing_reader.h"

struct top_view {
	struct table members;  /* RPC_MEMBERS */
	struct table director; /* RPC_DIRECTOR_STATUS */
	struct table workers;
	struct table store; /* RPC_STORE_STATUS, from the director */
};

/* Print two lines: the director, and the node, slot and job counts. */
void top_view_print_summary(const struct top_view *view, FILE *out);
/* Add the first `max` members to `listing`, with their role, state and slots. */
void top_view_list_nodes(const struct top_view *view, uint32_t max,
			 struct listing_builder *listing);
extern const char *const top_view_columns[]; /* for that listing */
