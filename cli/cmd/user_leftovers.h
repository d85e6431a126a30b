/* Finds what a removed user has left active, where the director has not ended it. */
#pragma once

#include "cli/client/local.h"

/* UPGRADE_FROM(0.6.0): delete this module; only its director removes nothing but the user.
 * Prints each with the command that ends it. Returns the exit code, which is an error if there is any. */
int user_leftovers_report(struct client *client, const char *user);
