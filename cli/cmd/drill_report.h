/* What became of the jobs of one listing, by a later one: for who rehearses a loss and wants to know what it cost. */
#ifndef CLI_CMD_DRILL_REPORT_H
#define CLI_CMD_DRILL_REPORT_H

#include <stdint.h>

#include "core/base/bytes.h"

struct drill_report {
	uint32_t survived;  /* ran before; run still, or have ended, in the same attempt */
	uint32_t lost;      /* nobody knows them any more, or they were given up */
	uint32_t restarted; /* ran before; begun again */
	uint32_t unknown;   /* ran before; their worker can not be reached yet */
};

/* Both are sheets of RPC_JOBS: what had not ended before, and everything after. A listing has only so many rows: what is
 * not in the second is asked for with `look`, whose sheet of one row lasts until the next; empty: nobody knows it. */
struct drill_report drill_report_build(struct bytes before, struct bytes after,
				       struct bytes (*fetch_job)(void *context, const char *id),
				       void *context);

#endif
