/* Writes the root-owned file that tells witan-launcher its cluster and node. The functions do
 * nothing unless a setting needs the launcher. They return an exit code, and print a message on
 * failure. */
#pragma once

#include "cli/setup/install.h"

/* Refuse such a setting in shared-key mode, before anything is written. */
int launcher_trust_check_mode(const struct config *c, bool is_secure);
/* `ca_key` comes from a new cluster or an invite, and replaces the file. With NULL, an existing file
 * is kept, and a new one takes the key from the node's credentials, which the node's user can change.
 * Sets `changed` if it writes. */
int launcher_trust_install(const struct install *install, const struct config *c,
			   const uint8_t *ca_key, bool *changed);
