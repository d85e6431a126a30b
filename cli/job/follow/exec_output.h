/* Text output of `witan exec`: lines prefixed with the node name, and a final summary. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"

/* Longer lines are split. Must be at least the size of one output chunk. */
#define EXEC_LINE_MAX (1u << 20)

/* The outcome on one node. */
struct exec_result {
	char name[NAME_MAX_LEN + 1];
	int32_t code;     /* exit code */
	char reason[128]; /* if not empty, shown instead of the exit code */
};

/* Print the lines that `data` completes and keep the rest in `partial`, whose limit must be
 * EXEC_LINE_MAX. */
void exec_output_lines(const char *name, struct buffer *partial, struct bytes data, FILE *out);
/* At the end of a stream, print the unterminated last line, if any. */
void exec_output_flush(const char *name, struct buffer *partial, FILE *out);

/* Print a line such as `5 nodes: 4 ok, 1 failed: c (exit 3)`. */
void exec_output_summary(const struct exec_result *results, uint32_t count, FILE *out);
