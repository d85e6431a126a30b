/* The value of `--on` for jobs and groups. */
#ifndef CLI_JOB_CONSTRAINT_OPTION_H
#define CLI_JOB_CONSTRAINT_OPTION_H

#include <stdbool.h>

/* Prints an error and returns false if the value is no constraint. */
bool constraint_option_check(const char *value);

#endif
