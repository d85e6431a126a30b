/* The variables of a prolog or an epilog. The worker and the launcher both use this. */
#pragma once

#include "sched/shared/proto/messages/hook_order.h"

#define HOOK_ENVIRONMENT_MAX 16384u

/* Append NAME=value lines, and a NUL. `hook` is "prolog" or "epilog". */
void hook_environment_build(const struct hook_job *job, const char *hook, const char *node_name,
			    struct buffer *out);
