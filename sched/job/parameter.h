/* What a job file leaves open: named parameters, declared with their type, default and allowed values, and set by whoever
 * runs it.
 *
 * A value is data wherever it goes. In a command `${name}` stands for it within its word, which is never split again; a
 * step that is a shell's script finds it in its environment. */
#ifndef SCHED_PARAMETER_H
#define SCHED_PARAMETER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

enum parameter_type { PARAMETER_TEXT, PARAMETER_NUMBER, PARAMETER_BOOL };

/* Bytes borrow from the job file, and from what it was set with. */
struct parameter {
	char name[PARAMETER_NAME_MAX + 1]; /* lower case: no parameter takes the place of PATH */
	enum parameter_type type;
	bool has_default;
	struct bytes default_value; /* what it is when it is not set; without one it must be */
	struct bytes allowed;       /* `a, b, c`; empty: whatever is of its type */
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
/* A new one; NULL with a sentence when the name is none, or is taken, or there are too many. */
struct parameter *parameter_add(struct parameters *params, struct bytes name,
				char error[PARAMETER_ERROR_MAX]);
/* Whether what was declared fits together: the default is one of the allowed values. */
MUST_USE enum err parameter_validate(const struct parameter *param,
				     char error[PARAMETER_ERROR_MAX]);
/* Takes `settings`, a msgpack array of `name=value` or nothing, and the defaults for the rest. `prober`: what must be set
 * and is not gets some value of its type, so that the file can be checked. */
MUST_USE enum err parameters_bind(struct parameters *params, struct bytes settings,
				  bool use_placeholders, char error[PARAMETER_ERROR_MAX]);

/* `text` with the values in the place of each `${name}`, appended to `out`. */
MUST_USE enum err parameters_expand(const struct parameters *params, struct bytes text,
				    struct buffer *out, char error[PARAMETER_ERROR_MAX]);
/* A command as a shell's user writes it: words apart by blanks; '…', "…" and \ keep what they hold together. Becomes a
 * msgpack array of text, appended to `out`. What only a shell could do (pipes, globs, $VARIABLES) is refused and not passed on
 * as if it were a word. */
MUST_USE enum err parameters_split_command(const struct parameters *params, struct bytes text,
					   struct buffer *out, char error[PARAMETER_ERROR_MAX]);

#endif
