/* Where keys lie: the cluster's ring and the node's own. */
#ifndef CLI_SETUP_KEY_FILES_H
#define CLI_SETUP_KEY_FILES_H

#include "core/config/config.h"
#include "core/proto/identity.h"

#define KEYRING_FILE "/etc/witan/keyring"
#define FOUNDER_FILE                                                                               \
	"founder" /* in the data directory; never part of what is copied to other machines */

/* The ring of the data directory, else the one beside the configuration file, else the installed one. 0, or the exit
 * code after the sentence. */
int key_files_load_keyring_or_report(const struct config *c, const char *data_dir,
				     struct keyring *ring);
/* The same, the sentence left in `why`. */
int key_files_load_keyring(const struct config *c, const char *data_dir, struct keyring *ring,
			   char error[CONFIG_ERROR_MAX]);
/* node.key in the data directory; made at the first start. */
int key_files_load_identity(const char *data_dir, struct identity *identity);
/* Writes the ring, 0640, for `group` (-1: ours). */
int key_files_write_keyring(const char *path, const struct keyring *ring, unsigned group);

#endif
