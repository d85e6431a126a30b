/* Prints the records of `scontrol show`. */
#pragma once

#include "cli/slurm/strings.h"

const char *scontrol_line_separator(bool one_line);
void scontrol_print_record(const struct words *lines, bool one_line);
