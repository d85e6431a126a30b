/* Parses the values of numeric job flags and of --secret. Functions that return an exit code
 * print their errors. */
#pragma once

#include "sched/shared/job/spec/attribute.h"
#include "sched/shared/job/spec/secret_list.h"
#include "sched/shared/proto/exec/exec_options.h"

int limit_flag_parse(const struct job_attribute *attribute, const char *value, uint64_t *out);
int limit_flag_timeout(uint64_t *timeout_ms, const char *value);

/* Takes `NAME=FILE`, or `NAME=-` for stdin, and reads the value verbatim. */
int secret_list_add(struct secret_list *secrets, const char *value);
