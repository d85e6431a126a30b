/* Where a node lives on this machine: its configuration, keys, data, user and unit; and putting them there. */
#ifndef CLI_SETUP_INSTALL_H
#define CLI_SETUP_INSTALL_H

#include <limits.h>
#include <sys/types.h>

#include "core/config/config.h"
#include "core/proto/identity.h"
#include "core/proto/invite.h"

struct install {
	char config_path[PATH_MAX];  /* the file */
	char keyring_path[PATH_MAX]; /* keyring beside it */
	char data_dir[PATH_MAX];     /* of the role */
	char founder_path[PATH_MAX]; /* the mark in it */
	uid_t user;                  /* witan, or ours where there is none */
	gid_t group;
	bool has_systemd; /* it is PID 1, and the units are installed */
};

/* All exit codes: 0, or after the sentence was said. `role` NULL: the configured one. */
int install_locate(struct install *install, const struct config *c, const char *role);
/* Directories and the ring, with their owners; a ring that is there is left as it is. `founds`: with a new ring this machine
 * may bear the cluster's store. */
int install_create_files(const struct install *install, const struct keyring *ring,
			 bool is_founder);
/* Writes what was asked for into the configuration file: role, seeds (NULL: unchanged), and each setting given as a flag.
 * `changed`: it is not what it was. */
int install_configure(const struct install *install, const struct config *c, const char *role,
		      const char *seeds, bool *changed);
/* Enables and starts the unit (one that runs is left alone unless `anew`), and waits until the node answers; without
 * systemd prints the command that starts it. `c` has its role. */
int install_start(const struct install *install, const struct config *c, const char *role,
		  bool restart);
/* False where a drop-in gave the unit another User=. */
bool install_unit_runs_as_witan(bool scheduler);
/* Asks the local node for its STATUS until `enough` says so, or wait_ms is over; the answer is in `body` then. 0,
 * EXIT_TIMEOUT with the last answer in `body` (nothing said), or another exit code after the sentence. */
int install_wait_for_status(const struct config *c,
			    bool (*is_ready)(void *context, struct bytes status), void *context,
			    int wait_ms, struct buffer *body);
/* What admits another machine, with our address. */
int install_format_invite(const struct config *c, const struct keyring *ring,
			  char out[INVITE_TEXT_MAX]);

#endif
