/* Tells doctor how the running node was configured. The node writes DATA_DIR/node.settings
 * (settings_record.h), which counts only while that process has locked the data directory. */
#pragma once

#include "core/config/config.h"

/* Call with the data directory locked. A node must start on a full disk, so a failure is ignored. */
void node_settings_record(const struct config *config, const char *data_dir);

/* Replace `config` with the settings of the node that runs in `data_dir`, but keep its flags and
 * variables. `secret` is set to the name of a setting that only the node knows, if there is one.
 * Fails with ERR_NOT_FOUND if there is no record of a running node. Other errors have a message, and
 * ERR_DENIED means another user's node. A failure leaves `config` as it is. */
MUST_USE enum err node_settings_adopt(struct config *config, const char *data_dir,
				      const char **secret, char error[CONFIG_ERROR_MAX]);
