/* One command on many nodes, as a person reads it: every line with the name of the node that wrote it, and at the end one
 * sentence on all. */
#ifndef CLI_JOB_EXEC_OUTPUT_H
#define CLI_JOB_EXEC_OUTPUT_H

#include <stdint.h>
#include <stdio.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"

#define EXEC_LINE_MAX (1u << 20) /* a longer line is broken; above what comes at once */

/* What came of it on one of them. */
struct exec_result {
	char name[NAME_MAX_LEN + 1];
	int32_t code;     /* 0: good */
	char reason[128]; /* what to say of a failure instead of its exit code; "": nothing */
};

/* Prints the lines that `more` completes; what is begun stays in `begun`, whose limit is EXEC_LINE_MAX. */
void exec_output_lines(const char *name, struct buffer *partial, struct bytes data, FILE *out);
/* Nothing more comes: a line without an end gets one. */
void exec_output_flush(const char *name, struct buffer *partial, FILE *out);

/* `5 nodes: 4 ok, 1 failed: c (exit 3)` */
void exec_output_summary(const struct exec_result *results, uint32_t count, FILE *out);

#endif
