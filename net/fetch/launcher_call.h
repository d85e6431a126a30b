/* Has witan-launcher run a hook as root, in place of the command of a HOOK request. */
#pragma once

#include "core/proto/fetch.h"

/* For the child process. Blocks until the hook has ended, prints why it has failed, and returns an
 * exit code. The launcher kills the hook if this process exits first. */
int launcher_call(const struct fetch_request *request);
