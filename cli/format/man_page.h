/* The generated part of conf/man/witan.1. */
#pragma once

#include <stdio.h>

#include "cli/base/command.h"

/* Print a roff section for each topic, and one for the connection options. */
void man_page_print(const struct command_topic *topics, FILE *out);
