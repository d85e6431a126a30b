/* Generates the table of job attributes in conf/guide/job-attributes.md. */
#pragma once

#include <stdio.h>

#include "cli/base/command.h"

void attribute_reference_print(const struct command_topic *topics, FILE *out);
