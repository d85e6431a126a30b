/* Installation of a node on this machine, for `witan init` and `witan join`: its configuration,
 * keyring, data directory, user and systemd unit.
 *
 * Functions that return int return an exit code, and print a message on failure. */
#pragma once

#include <limits.h>
#include <sys/types.h>

#include "core/config/config.h"
#include "core/proto/credentials.h"
#include "core/proto/invite.h"

struct install {
	char config_path[PATH_MAX];
	char keyring_path[PATH_MAX]; /* next to the configuration file */
	char data_dir[PATH_MAX];
	char founder_path[PATH_MAX]; /* FOUNDER_FILE in the data directory */
	uid_t user;                  /* witan if we are root and it exists, else the current user */
	gid_t group;
	bool has_systemd; /* we are root, systemd is running and the unit is installed */
};

/* Work out the paths and the owner, without changing anything. A NULL `role` means the configured
 * one. */
int install_locate(struct install *install, const struct config *c, const char *role);
/* Create the directories and the keyring, with their owners. An existing keyring is kept. With a
 * new keyring, `is_founder` allows this machine to bootstrap the store. */
int install_create_files(const struct install *install, const struct keyring *ring,
			 bool is_founder);
/* The same for secure mode, in two steps: the directories and the node's key, which is kept if it
 * exists, and then the credentials for that key. */
int install_create_identity(const struct install *install, struct identity *identity);
int install_save_credentials(const struct install *install, const struct credentials *credentials,
			     bool is_founder);
/* Whether the data directory has SPARE_FILE. */
bool install_is_spare(const struct install *install);
/* Whether it is a spare that starts as a scheduler. */
bool install_is_called_up(const struct install *install);
/* install_locate() for this machine's scheduler, which may be a spare that was called up. */
int install_locate_scheduler(struct install *install, const struct config *c);
/* Whether the data directory has a replica of the embedded store. */
bool install_has_replica(const struct install *install);
/* Make the node a spare that starts as a worker, or fix its role. Sets `changed` if it was not so
 * already. Call before the keys are saved: a worker that is no spare refuses a scheduler's. */
int install_set_spare(const struct install *install, bool is_spare, bool *changed);
/* Remove the key of a node that has not enrolled, and its data directory if that is then empty. */
void install_remove_identity(const struct install *install);
/* If this machine belongs to a cluster, in either role: the data directory with which to load its
 * keys. Otherwise NULL. */
const char *install_find_membership(const struct install *install, const struct config *c);
/* Create the data directory, and let the unit's user read the keys that root has copied in. Does
 * nothing to a data directory that belongs to another user. */
int install_prepare_restore(const struct install *install);
/* Write the role (unless NULL) and every setting given as a flag to the configuration
 * file. Sets `changed` if the file differs from before. */
int install_configure(const struct install *install, const struct config *c, const char *role,
		      bool *changed);
/* Enable and start the unit, and wait until the node responds. A running unit is left alone unless
 * `restart` is set. Without systemd, print the command to run. c->role must match `role`. */
int install_start(const struct install *install, const struct config *c, const char *role,
		  bool restart);
/* Fail if the unit of another role runs, and that of `role` is not enabled. */
int install_refuse_running_role(const struct install *install, const char *role);
/* Disable the unit of any other role. Otherwise both would start at the next boot, and only one would
 * get the port. */
int install_disable_former_role(const struct install *install, const char *role);
/* Call before a new node's files are written. If its port is taken, this fails where install_start()
 * would, and otherwise warns. */
int install_check_port(const struct install *install, struct addr addr, bool start);
/* Run `systemctl VERB UNIT`. Returns its exit code, or -1. */
int install_systemctl(const char *verb, const char *unit, bool show_errors);
/* True if systemd's units read this configuration file. */
bool install_is_used_by_units(const struct install *install);
/* Compares with what `systemctl show` prints. */
bool install_unit_has_property(const char *unit, const char *property, const char *value);
/* False if a drop-in gave the unit another User=. */
bool install_unit_runs_as_witan(const char *unit);
typedef bool status_test_fn(void *context, struct bytes status);
/* Poll the local node's status until `is_ready` accepts it, and print nothing. NULL accepts any status.
 * Returns EXIT_TIMEOUT if the node responds but is not ready after `wait_ms`. `error` says why the
 * last request has failed, and is "" if it was answered. */
int install_poll_status(const struct config *c, status_test_fn *is_ready, void *context,
			int64_t wait_ms, char error[CONFIG_ERROR_MAX]);
/* The same, but with a message if the node does not respond. */
int install_wait_for_status(const struct config *c, status_test_fn *is_ready, void *context,
			    int wait_ms);
/* Add this node's advertised address to an invite. */
int install_add_own_address(const struct config *c, struct invite *invite);
