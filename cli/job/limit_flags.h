/* The flags of `run` and `submit` that say on which terms a job runs: --memory --cpu --processes --secret. Each sets its
 * part, or says what is wrong and returns the exit code. */
#ifndef CLI_JOB_LIMIT_FLAGS_H
#define CLI_JOB_LIMIT_FLAGS_H

#include "core/base/bytes.h"
#include "sched/proto/exec_options.h"

int limit_flag_memory(struct resource_limits *limits, const char *value);
int limit_flag_cpu(struct resource_limits *limits, const char *value);
int limit_flag_processes(struct resource_limits *limits, const char *value);

/* `NAME=FILE`, or `NAME=-` for standard input: its bytes as they are, added to `values`, which is packed by
 * secret_list_encode. */
struct secret_list {
	struct secret items[SECRETS_MAX];
	uint32_t count;
	struct buffer values[SECRETS_MAX];
};
int secret_list_add(struct secret_list *secrets, const char *value);
/* All of them as a task has them, appended; nothing when there are none. */
MUST_USE enum err secret_list_encode(const struct secret_list *secrets, struct buffer *out);
/* Their bytes do not stay in memory. */
void secret_list_wipe(struct secret_list *secrets);

#endif
