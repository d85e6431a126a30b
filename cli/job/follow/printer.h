/* Writes job output to stdout and stderr, verbatim or with a timestamp on each line.
 *
 * For --tail, output is buffered until printer_flush_tail(); after that it is written at once. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "core/base/bytes.h"
#include "sched/shared/proto/exec/output_index.h"

/* When the --tail buffer is full, its contents are dropped. */
#define PRINTER_BUFFER_MAX (256u << 20)

struct printer {
	bool timestamps;
	FILE *files[STREAM_COUNT]; /* optional: instead of stdout and stderr */
	FILE *notices;             /* optional: gets the notices of gaps instead of stderr */
	const char *label;         /* starts every line; may be NULL */
	bool mid_line[STREAM_COUNT];
	bool whole_lines; /* keep an unfinished line back, because other printers are active */
	struct buffer unfinished[STREAM_COUNT];
	bool buffering;
	bool closed;          /* the output can no longer be written */
	struct buffer buffer; /* records: stream (1 byte), wall_us (8), length (4), data */
	uint64_t newlines;    /* in the buffered data */
	bool ends_with_newline;
	bool has_overflowed; /* the buffer has dropped its older contents */
	bool has_gap;        /* the notice of one was printed */
};

void printer_init(struct printer *p, bool timestamps, bool buffering);
void printer_fini(struct printer *p);
void printer_write(struct printer *p, uint32_t stream, uint64_t wall_us, struct bytes data);
/* Say on stderr, in sequence with the output, that a part of `stream` is missing, or of both if that is
 * STREAM_COUNT. --tail leaves out the notice if the stream has gone on before its lines begin. */
void printer_gap(struct printer *p, uint32_t stream, const char *notice);
/* The number of buffered lines whose beginning is known to be in the buffer. */
uint64_t printer_buffered_lines(const struct printer *p);
/* Print the last `lines` lines of the buffer and stop buffering. */
void printer_flush_tail(struct printer *p, uint64_t lines);
/* Discard the buffer and start buffering again. */
void printer_restart(struct printer *p);
