/* What only a person can know, and has to say yes to: `director confirm-loss`, `store retire`. `rest`: what stands behind it. */
#ifndef CLI_CMD_RECOVERY_H
#define CLI_CMD_RECOVERY_H

#include "cli/client/local.h"

int confirm_loss(struct client *c, int count, char **rest);
int retire_store(struct client *c, int count, char **rest);

#endif
