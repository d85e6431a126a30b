/* The flags of `run` and `submit` that say on which terms a job runs: --memory --cpu --processes --secret. Each sets its
 * part, or says what is wrong and returns the exit code. */
#ifndef CLI_JOB_LIMIT_FLAGS_H
#define CLI_JOB_LIMIT_FLAGS_H

#include "core/base/bytes.h"
#include "sched/proto/exec_options.h"

int set_memory(struct bounds *b, const char *value);
int set_cpu(struct bounds *b, const char *value);
int set_processes(struct bounds *b, const char *value);

/* `NAME=FILE`, or `NAME=-` for standard input: its bytes as they are, added to `values`, which is packed by
 * secrets_put. */
struct secrets {
	struct secret secret[SECRETS_MAX];
	uint32_t count;
	struct buffer values[SECRETS_MAX];
};
int add_secret(struct secrets *s, const char *value);
/* All of them as a task has them, appended; nothing when there are none. */
MUST_USE enum err secrets_put(const struct secrets *s, struct buffer *out);
/* Their bytes do not stay in memory. */
void secrets_wipe(struct secrets *s);

#endif
