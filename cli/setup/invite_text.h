/* Reading invites that users supply. Messages never repeat the invite. Functions return an exit
 * code, and set `error` on failure. */
#pragma once

#include "core/config/config.h"
#include "core/proto/invite.h"

/* Ignores white space and quotes, which mail and templates add. */
int invite_text_parse(struct bytes text, struct invite *out, char error[CONFIG_ERROR_MAX]);
/* Read a secure invite. EXIT_UNAVAILABLE if the file is missing or empty. */
int invite_text_load(const char *path, struct invite *out, char error[CONFIG_ERROR_MAX]);
