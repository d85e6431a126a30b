/* The files that hold a node's credentials or keyring, and its own key. All functions return an exit
 * code, and print a message on failure unless noted. */
#pragma once

#include "core/config/config.h"
#include "core/proto/credentials.h"

#define KEYRING_FILE  "/etc/witan/keyring"
#define NODE_KEY_FILE "node.key"
/* Marks the data directory of the node that may bootstrap the store. It is kept apart from the
 * configuration and keyring, which are copied to other machines. */
#define FOUNDER_FILE "founder"
/* In the data directory of a worker that may be called up as a scheduler. */
#define SPARE_FILE "spare"
/* In the data directory of each node of `witan dev`. */
#define DEV_MARKER_FILE "dev-node"

/* Call before handling a key or an invite. Loading credentials does it too. */
void key_files_forbid_core_dumps(void);

bool key_files_has_credentials(const char *data_dir);
/* Load the data directory's credentials file. Without one, use the first keyring found: in the data
 * directory, next to the configuration file, or at KEYRING_FILE. */
int key_files_load_credentials_or_report(const struct config *c, const char *data_dir,
					 struct credentials *out);
/* The same, but prints nothing. On failure, sets `error` and points `fix` at a remedy or "". */
int key_files_load_credentials(const struct config *c, const char *data_dir,
			       struct credentials *out, char error[CONFIG_ERROR_MAX],
			       const char **fix);
/* Refuse to run a worker with a scheduler's credentials. Reports the error; returns the exit code. */
int key_files_refuse_demotion(const struct credentials *credentials, uint32_t roles,
			      const char *data_dir);
/* Load node.key from the data directory, creating it on the first start. */
int key_files_load_identity(const char *data_dir, struct identity *identity);
/* Write the keyring with mode 0640. A `group` of -1 keeps the process's group. */
int key_files_write_keyring(const char *path, const struct keyring *ring, unsigned group);
/* The same with mode 0600. */
int key_files_write_private_keyring(const char *path, const struct keyring *ring);
/* Create the data directory of a `witan agent`, with a private keyring in it. */
int key_files_create_agent_dir(const char *data_dir, const struct keyring *ring);
/* Check the value of --cluster, which may be NULL. */
int key_files_check_cluster_name(const char *cluster);
/* Make a random key. A NULL `cluster` becomes the host name with a random suffix. */
void key_files_generate_keyring(const char *cluster, struct keyring *out);
int key_files_write_credentials(const char *data_dir, const struct credentials *credentials);

typedef void key_files_report(void *context, const char *problem, const char *fix);
/* Report each file with a secret that other users can read or replace. */
void key_files_check_modes(const struct config *c, const char *data_dir, key_files_report *report,
			   void *context);
