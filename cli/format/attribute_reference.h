/* Generates the table of job attributes in conf/guide/job-attributes.md. */
#ifndef CLI_FORMAT_ATTRIBUTE_REFERENCE_H
#define CLI_FORMAT_ATTRIBUTE_REFERENCE_H

#include <stdio.h>

#include "cli/base/command.h"

void attribute_reference_print(const struct command_topic *topics, FILE *out);

#endif
