/* After Ctrl-C, a copy of the agent finishes its jobs in the background.
 *
 * It holds a lock on the data directory's folder node/. That tells it from an agent in the foreground, needs
 * no disk space, and is inherited through fork(), so a new agent cannot miss it. */
#pragma once

#include <stdint.h>

#include "core/config/config.h"
#include "net/node/unfinished_jobs.h"

#define BACKGROUND_LOG_FILE "background.log"

/* Call while other threads are idle or gone. Returns true in the new process, whose standard output and
 * error go to BACKGROUND_LOG_FILE in `root`. That process must end by _exit(), because exit() would wait
 * for libuv's threads, which only its parent has.
 *
 * The parent returns false once the new node answers or has failed, and has then told the user. `flags`
 * is what a command needs to reach the node, or "". */
bool background_agent_fork(const struct config *c, const char *root, struct unfinished_jobs jobs,
			   const char *flags);
bool background_agent_runs(const char *data_dir);
/* Stop it, if there is one. Its jobs go on. Returns an exit code. */
int background_agent_replace(const char *data_dir, const char *socket);
