/* The value of `--on` for jobs and groups. */
#pragma once

/* Prints an error and returns false if the value is no constraint. */
bool constraint_option_check(const char *value);
