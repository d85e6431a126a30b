/* Parses the values of numeric job flags and of --secret. Functions that return an exit code
 * print their errors. */
#pragma once

#include "core/base/bytes.h"
#include "sched/job/attribute.h"
#include "sched/proto/exec_options.h"

int limit_flag_parse(const struct job_attribute *attribute, const char *value, uint64_t *out);
int limit_flag_timeout(uint64_t *timeout_ms, const char *value);

/* secret_list_add() takes `NAME=FILE`, or `NAME=-` for stdin, and reads the value verbatim. */
struct secret_list {
	struct secret items[SECRETS_MAX];
	uint32_t count;
	struct buffer values[SECRETS_MAX];
};
int secret_list_add(struct secret_list *secrets, const char *value);
/* Append the encoding for exec_options.secrets; nothing if the list is empty. */
MUST_USE enum err secret_list_encode(const struct secret_list *secrets, struct buffer *out);
/* Zero and free the values. */
void secret_list_wipe(struct secret_list *secrets);
