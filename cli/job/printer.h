/* What a job wrote, on our own stdout and stderr: byte for byte, or with the time before each line, or the last lines only.
 *
 * For the last lines bytes are held until the caller says that the end was reached; what follows goes out at once. */
#ifndef CLI_JOB_PRINTER_H
#define CLI_JOB_PRINTER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "sched/proto/output_index.h"

#define PRINTER_BUFFER_MAX (256u << 20) /* of the last lines: beyond it the older ones are let go */

struct printer {
	bool timestamps;
	bool mid_line[STREAM_COUNT];
	bool buffering;
	bool closed;            /* nobody reads what we print any more */
	struct buffer buffer;   /* [stream 1, wall 8, length 4, bytes], one after the other */
	uint64_t newlines;      /* in what is held */
	bool ends_with_newline; /* it ends with one */
};

void printer_init(struct printer *p, bool timestamps, bool buffering);
void printer_fini(struct printer *p);
void printer_write(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes data);
/* A remark of ours, on stderr, where it belongs among them. */
void printer_gap(struct printer *p, uint32_t stream, uint64_t bytes);
/* Lines held that are surely whole at their beginning. */
uint64_t printer_buffered_lines(const struct printer *p);
/* Prints the last `lines` of what is held, and holds no more. */
void printer_flush_tail(struct printer *p, uint64_t lines);
/* Forgets what is held, and begins to hold again. */
void printer_restart(struct printer *p);

#endif
