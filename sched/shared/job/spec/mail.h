/* The mail that a job asks for, in the words of Slurm's --mail-type. The director only marks the
 * job's events (sched/shared/api/job_events.h); a watcher's command sends the mail. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

#define MAIL_TYPE_MAX   63u
#define MAIL_USER_MAX   255u
#define MAIL_TYPE_NAMES "BEGIN, END, FAIL, REQUEUE, TIME_LIMIT, ALL or NONE"

enum mail_type {
	MAIL_BEGIN = 1,
	MAIL_END = 2,
	MAIL_FAIL = 4,
	MAIL_REQUEUE = 8,
	MAIL_TIME_LIMIT = 16,
};

/* Parse names that commas separate, in any case, into a set of enum mail_type. Returns false if one
 * is unknown; `types` then has the others. */
bool mail_types_parse(struct bytes text, uint32_t *types);
/* The text that parses to `types`; empty for none. */
void mail_types_format(uint32_t types, char out[MAIL_TYPE_MAX + 1]);
