/* Job file parameters. The file declares each with a type, a default and allowed values, and the
 * submitter sets them.
 *
 * A value is always data, never syntax. In a command, `${name}` expands within its word, which is
 * not split again. Where that word may be code, a value with syntax is refused. A shell step
 * reads the value from its environment.
 *
 * On failure the functions return ERR_USAGE and write a message to `error`. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

enum parameter_type { PARAMETER_TEXT, PARAMETER_NUMBER, PARAMETER_BOOL };

/* Borrows from the job file and the settings. */
struct parameter {
	char name[PARAMETER_NAME_MAX + 1]; /* lower case, so it cannot shadow PATH */
	enum parameter_type type;
	bool has_default;
	struct bytes default_value; /* without a default the parameter is required */
	struct bytes allowed;       /* `a, b, c`; empty allows any value of the type */
	struct bytes help;
	bool is_set;
	struct bytes value;
};

struct parameters {
	struct parameter *items;
	uint32_t count;
};

#define PARAMETER_ERROR_MAX 256u

void parameters_fini(struct parameters *params);
/* Declare a parameter. Returns NULL if the name is invalid or taken, or there are too many. The
 * pointer is valid until the next call. */
struct parameter *parameter_add(struct parameters *params, struct bytes name,
				char error[PARAMETER_ERROR_MAX]);
/* Check the default against the type and the allowed values. */
MUST_USE enum err parameter_validate(const struct parameter *param,
				     char error[PARAMETER_ERROR_MAX]);
/* Set the values from `settings`, an encoded array of `name=value` that may be empty, and from the
 * defaults. With `use_placeholders`, an unset required parameter gets a dummy value so that the
 * rest of the file can be validated. */
MUST_USE enum err parameters_bind(struct parameters *params, struct bytes settings,
				  bool use_placeholders, char error[PARAMETER_ERROR_MAX]);

/* Append `text` to `out`, replacing each `${name}` with its value. */
MUST_USE enum err parameters_expand(const struct parameters *params, struct bytes text,
				    struct buffer *out, char error[PARAMETER_ERROR_MAX]);
/* Split a command into words, with shell-style quotes and backslashes, and append them to `out` as
 * an encoded array. Syntax that needs a shell (pipes, globs, $VARIABLES) is rejected rather than
 * passed on literally. `entrypoint` is that of the job's image, or "". */
MUST_USE enum err parameters_split_command(const struct parameters *params, const char *entrypoint,
					   struct bytes text, struct buffer *out,
					   char error[PARAMETER_ERROR_MAX]);
