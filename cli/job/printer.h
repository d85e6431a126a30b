/* What a job wrote, on our own stdout and stderr: byte for byte, or with the time before each line, or the last lines only.
 *
 * For the last lines bytes are held until the caller says that the end was reached; what follows goes out at once. */
#ifndef CLI_JOB_PRINTER_H
#define CLI_JOB_PRINTER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "sched/proto/output_index.h"

#define PRINTER_HELD_MAX (256u << 20) /* of the last lines: beyond it the older ones are let go */

struct printer {
	bool timestamps;
	bool in_line[STREAMS];
	bool holds;
	bool broken;        /* nobody reads what we print any more */
	struct buffer held; /* [stream 1, wall 8, length 4, bytes], one after the other */
	uint64_t newlines;  /* in what is held */
	bool whole_line;    /* it ends with one */
};

void printer_init(struct printer *p, bool timestamps, bool holds);
void printer_fini(struct printer *p);
void printer_bytes(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes b);
/* A remark of ours, on stderr, where it belongs among them. */
void printer_cut(struct printer *p, uint32_t stream, uint64_t bytes);
/* Lines held that are surely whole at their beginning. */
uint64_t printer_lines(const struct printer *p);
/* Prints the last `lines` of what is held, and holds no more. */
void printer_release(struct printer *p, uint64_t lines);
/* Forgets what is held, and begins to hold again. */
void printer_again(struct printer *p);

#endif
