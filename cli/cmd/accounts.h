/* The commands that name Unix accounts. Errors are printed, and the exit code is returned. */
#pragma once

#include "cli/cmd/common.h"

/* Check a list of ACCOUNT[:UID], and add the uids that this machine knows, unless it is a remote
 * client. Initializes `out`, which the caller frees in any case. */
int accounts_parse(const struct command_context *ctx, const char *list, struct buffer *out);
/* `witan user link` and `witan user unlink` */
int accounts_run_link(struct command_context *ctx);
