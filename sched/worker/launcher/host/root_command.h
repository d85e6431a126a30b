/* Finds out whether somebody other than root could change what one of root's shell commands runs.
 *
 * No reading of a shell command can be complete. This one knows the programs that it names, and the
 * scripts that it passes to the usual interpreters. It does not know what those run in turn. */
#pragma once

#include <limits.h>

/* Root's commands start in /, with these. */
#define ROOT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define ROOT_HOME "/root"

struct exposed_file {
	char path[PATH_MAX]; /* "": none was found */
	/* It is the command's first program, and the command itself says where that is. */
	bool is_own_program;
};

/* The first such file. One that is missing counts if others could create it. */
void root_command_find_exposed(const char *command, struct exposed_file *out);
/* Whether there is one with `is_own_program`. Looks at no other word. */
bool root_command_program_is_exposed(const char *command);
