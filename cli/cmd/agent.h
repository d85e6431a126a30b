/* What `witan agent` shares with `witan store restore`. */
#pragma once

#include "core/config/config.h"
#include "core/proto/credentials.h"

/* Read a key file, and make the directory that `witan agent` uses for that key the default data_dir.
 * Reports an error, and returns an exit code. */
int agent_select_cluster(struct config *config, const char *key_file, struct credentials *out);
