/* Restarts a node with a changed configuration file, and undoes the change if the node then does not
 * work. Only the node can tell: it has its own account, sandbox and view of the network.
 *
 * Functions that return int return an exit code, and print a message on failure. */
#pragma once

#include "cli/setup/install.h"

struct config_change {
	const struct install *install;
	int lock_fd;
	struct buffer previous; /* the file's text before the change */
};

/* Wait for other changes to end, and remember the file. Call config_change_end() in either case. */
int config_change_begin(struct config_change *change, const struct install *install);
/* Restart the running units. Without systemd, or for a file that they do not read, ask the user to. */
int config_change_restart(const struct config_change *change);
void config_change_end(struct config_change *change);
