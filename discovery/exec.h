/* exec: whatever prints addresses. A program of the operator's is run for each look, and says who the others are: one
 * address a line, with a port or without. */
#ifndef DISCOVERY_EXEC_H
#define DISCOVERY_EXEC_H

#include "discovery/provider.h"

/* `command`: a program with its arguments, split at blanks; copied. */
struct discovery_provider exec_provider_open(const char *command);

#endif
