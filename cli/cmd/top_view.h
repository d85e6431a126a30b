/* What `top` shows, made of the listings. */
#ifndef CLI_CMD_TOP_VIEW_H
#define CLI_CMD_TOP_VIEW_H

#include <stdio.h>

#include "cli/format/listing_reader.h"

struct top_view {
	struct table members;  /* of RPC_MEMBERS, and so on */
	struct table director; /* rows 0: nobody could say yet, as in all of them */
	struct table workers;
	struct table store; /* the director's */
};

/* Two lines: who directs, and how much there is of all. */
void top_view_print_summary(const struct top_view *view, FILE *out);
/* A row for each of the first `most` nodes: its part in the cluster, whether it lives, and its slots. */
void top_view_list_nodes(const struct top_view *view, uint32_t max,
			 struct listing_builder *listing);
extern const char *const top_view_columns[]; /* of that sheet */

#endif
