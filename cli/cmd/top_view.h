/* What `top` shows, made of the listings. */
#ifndef CLI_CMD_TOP_VIEW_H
#define CLI_CMD_TOP_VIEW_H

#include <stdio.h>

#include "cli/format/listing_reader.h"

struct glance {
	struct grid members;  /* of CALL_MEMBERS, and so on */
	struct grid director; /* rows 0: nobody could say yet, as in all of them */
	struct grid workers;
	struct grid store; /* the director's */
};

/* Two lines: who directs, and how much there is of all. */
void glance_head(const struct glance *g, FILE *to);
/* A row for each of the first `most` nodes: its part in the cluster, whether it lives, and its slots. */
void glance_nodes(const struct glance *g, uint32_t most, struct sheet *s);
extern const char *const glance_columns[]; /* of that sheet */

#endif
