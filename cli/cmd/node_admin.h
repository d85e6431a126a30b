/* What is decided about a worker: `witan node drain|disable|enable|remove|restore|discard NODE`. The director is told; any
 * node passes it on. */
#ifndef CLI_CMD_NODE_ADMIN_H
#define CLI_CMD_NODE_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

#include "core/config/config.h"

/* `--deadline 10m`, or with a '='. */
struct deadline {
	bool is_set;
	uint64_t in_ms;
};
/* True when rest[*at] is that; what is no time is said, and its exit code set. */
bool deadline_flag(struct deadline *d, int *at, int count, char **rest, int *code);

bool worker_knows(const char *act);
/* `rest`: the act, and what stands behind it. The exit code. */
int worker_decide(const struct config *config, int count, char **rest);

#endif
