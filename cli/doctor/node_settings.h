/* Tells doctor how the running node was configured. The node writes DATA_DIR/node.settings:
 *
 *     PID
 *     CONFIGURATION FILE    an empty line if it has none
 *     NAME=VALUE            its role, and each flag or variable that is not a secret
 *
 * The record counts only while that process has locked the data directory. */
#pragma once

#include "core/config/config.h"

/* A node must start on a full disk, so a failure is ignored. */
void node_settings_record(const struct config *config, const char *data_dir);

/* Replace `config` with the settings of the node that runs in `data_dir`, but keep its flags and
 * variables. Fails with ERR_NOT_FOUND if there is no record of a running node. Other errors have a
 * message, and ERR_DENIED means another user's node. A failure leaves `config` as it is. */
MUST_USE enum err node_settings_adopt(struct config *config, const char *data_dir,
				      char error[CONFIG_ERROR_MAX]);
