/* One command on many nodes, as a person reads it: every line with the name of the node that wrote it, and at the end one
 * sentence on all. */
#ifndef CLI_JOB_EXEC_OUTPUT_H
#define CLI_JOB_EXEC_OUTPUT_H

#include <stdint.h>
#include <stdio.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"

#define MANY_LINE_MAX (1u << 20) /* a longer line is broken; above what comes at once */

/* What came of it on one of them. */
struct many {
	char name[NAME_MAX_LEN + 1];
	int32_t code;  /* 0: good */
	char why[128]; /* what to say of a failure instead of its exit code; "": nothing */
};

/* Prints the lines that `more` completes; what is begun stays in `begun`, whose limit is MANY_LINE_MAX. */
void many_lines(const char *name, struct buffer *begun, struct bytes more, FILE *to);
/* Nothing more comes: a line without an end gets one. */
void many_last(const char *name, struct buffer *begun, FILE *to);

/* `5 nodes: 4 ok, 1 failed: c (exit 3)` */
void many_sum(const struct many *node, uint32_t count, FILE *to);

#endif
