/* Finds the arguments of a command that are code, like the script in `sh -c SCRIPT`. It knows the
 * common shells and interpreters by name, also after a wrapper such as `env` or `timeout`. */
#pragma once

#include "core/base/bytes.h"

struct script_finder {
	const struct interpreter *interpreter; /* whose options are being read, or NULL */
	bool expects_script;                   /* as the next operand */
	bool expects_value;                    /* of an option such as -o */
};

/* `entrypoint` is the program that precedes the command in a container, or "". */
struct script_finder script_finder_start(const char *entrypoint);
/* Call it for each argument of the command. Returns whether this one holds a script. */
bool script_finder_next(struct script_finder *finder, struct bytes argument);
