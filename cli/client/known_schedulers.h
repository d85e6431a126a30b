/* Remembers the schedulers that a remote cluster has named, in $XDG_CONFIG_HOME/witan/schedulers.
 *
 * The file has a line for each combination of given addresses and CA, newest first:
 *
 *     KEY SCHEDULER,... PREFERRED|- SECONDS
 *
 * The addresses are in the key because a cluster restored from a backup has the same CA. The file is
 * only a help, so no failure is reported, and a line that two writers lose is learned again. The
 * Python package shares it. */
#pragma once

#include "net/rpc/remote_protocol.h"

/* Make `remote` follow its cluster, beginning with what earlier commands have learned. */
void known_schedulers_load(struct remote_config *remote);
/* Update `remote`, and the file if anything has changed. */
void known_schedulers_learn(struct remote_config *remote, const struct remote_news *news);
