/* The generated part of conf/completion/witan. */
#pragma once

#include <stdio.h>

#include "cli/base/command.h"

/* Print the bash function _witan_describe. The script documents the variables that it sets. */
void completion_print(const struct command_topic *topics, FILE *out);
