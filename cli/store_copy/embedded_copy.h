/* The copy of the cluster state in this machine's embedded store. */
#pragma once

#include "cli/setup/install.h"
#include "cli/store_copy/copy.h"

/* Lock the data directory, and create files as its owner from now on. A missing directory is an
 * empty copy. Borrows both arguments. Returns the exit code; the caller closes `*out` even after a
 * failure. */
int embedded_copy_open(const struct install *install, const struct keyring *keyring,
		       struct store_copy **out);
