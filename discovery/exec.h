/* Exec discovery provider: runs a command on each poll. The command prints one IP address per line,
 * with an optional port. */
#pragma once

#include "discovery/provider.h"

/* `command` is a program and its arguments, separated by spaces. It is copied. */
struct discovery_provider exec_provider_open(const char *command);
