/* Restarts a node with a changed configuration file, and undoes the change if the node then does not
 * work. Only the node can tell: it has its own account, sandbox and view of the network.
 *
 * Functions that return int return an exit code, and print a message on failure. */
#pragma once

#include <signal.h>

#include "cli/setup/install.h"

struct config_change {
	const struct install *install;
	int lock_fd;
	struct buffer previous; /* the file's text before the change */
	sigset_t previous_mask;
	bool has_reported_save, has_asked_for_restart; /* a change may have two parts */
};

/* Wait for other changes to end, and remember the file. Call config_change_end() in either case.
 * Ctrl-C now ends the command, and says that nothing was changed. */
int config_change_begin(struct config_change *change, const struct install *install);
/* Call before the first write. Ctrl-C and a hangup then wait for config_change_end(), so that they leave
 * neither half of a change nor a stopped node. */
void config_change_defer_signals(void);
/* Whether such a signal waits. The command should then finish the change without waiting for others. */
bool config_change_is_interrupted(void);
/* Restart the running units. Without systemd, or for a file that they do not read, ask the user to. */
int config_change_restart(struct config_change *change);
void config_change_end(struct config_change *change);
