/* The files that hold the cluster keyring and the node's own key. All functions return an exit
 * code, and print a message on failure unless noted. */
#ifndef CLI_SETUP_KEY_FILES_H
#define CLI_SETUP_KEY_FILES_H

#include "core/config/config.h"
#include "core/proto/identity.h"

#define KEYRING_FILE "/etc/witan/keyring"
/* Marks the data directory of the node that may bootstrap the store. It is kept apart from the
 * configuration and keyring, which are copied to other machines. */
#define FOUNDER_FILE "founder"

/* Load the first keyring found: in the data directory, next to the configuration file, or at
 * KEYRING_FILE. */
int key_files_load_keyring_or_report(const struct config *c, const char *data_dir,
				     struct keyring *ring);
/* The same, but prints nothing. On failure, sets `error` and points `fix` at a remedy or "". */
int key_files_load_keyring(const struct config *c, const char *data_dir, struct keyring *ring,
			   char error[CONFIG_ERROR_MAX], const char **fix);
/* Load node.key from the data directory, creating it on the first start. */
int key_files_load_identity(const char *data_dir, struct identity *identity);
/* Write the keyring with mode 0640. A `group` of -1 keeps the process's group. */
int key_files_write_keyring(const char *path, const struct keyring *ring, unsigned group);

#endif
