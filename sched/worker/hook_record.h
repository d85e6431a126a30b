/* The files in which a worker remembers that an attempt needs its epilog. hooks.h has the layout. */
#pragma once

#include "sched/shared/proto/messages/hook_order.h"

#define HOOKS_DIRECTORY  "hooks"
#define HOOK_RECORD_FILE "record"
#define HOOK_PASSED_FILE "passed"
#define HOOK_LOCK_FILE   "lock"
#define HOOK_RECORD_MAX  (HOOK_JOB_MAX + LAUNCH_TICKET_MAX + 64u)

struct hook_record {
	struct bytes job; /* an encoded struct hook_job */
	struct bytes ticket;
	bool as_root;
};

MUST_USE enum err hook_record_encode(const struct hook_record *record, struct buffer *out);
/* `out` borrows from `body`. Its `job` is valid. */
MUST_USE enum err hook_record_decode(struct bytes body, struct hook_record *out);

struct hook_path {
	char s[FILE_NAME_MAX + 1];
};

/* "hooks/JOB-STEP-NUMBER/name", or the directory itself if `name` is "". */
struct hook_path hook_path(struct attempt attempt, const char *name);
