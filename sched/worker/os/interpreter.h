/* Explains why a program that exists cannot be executed. execve reports a fault of the program's
 * `#!` interpreter or ELF loader as if it were the program's own. */
#pragma once

#include <limits.h>

#define INTERPRETER_PATH_MAX 256u /* as much as the kernel reads of a `#!` line */

struct interpreter_fault {
	int errnum; /* 0: none */
	char path[INTERPRETER_PATH_MAX];
};

struct interpreter_message {
	char s[INTERPRETER_PATH_MAX + 128];
};

/* The next path at which to look for `program`, or NULL. `*rest` starts as the value of PATH. Safe
 * between vfork and exec. */
const char *search_path_next(const char **rest, const char *program, char buffer[PATH_MAX]);
/* Whether `program`, which is looked up in `search_path` unless it has a slash, needs an interpreter
 * that is missing or not executable. Safe between vfork and exec. */
bool interpreter_find_fault(const char *program, const char *search_path,
			    struct interpreter_fault *out);
/* "interpreter PATH: REASON" */
struct interpreter_message interpreter_describe(const struct interpreter_fault *fault);
