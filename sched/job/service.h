/* A service: a job file that the cluster keeps under a name, for whoever wants to run it. It is kept as it was written, so
 * that it can be shown, changed and put back; it is read anew each time it runs.
 *
 *     service/ + name   [uid, wall clock, text]
 *
 * It belongs to whoever put it: only that user and root may change it. */
#ifndef SCHED_SERVICE_H
#define SCHED_SERVICE_H

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"

struct service_record {
	uint32_t uid;
	uint64_t updated_us;
	struct bytes text;
};

MUST_USE enum err service_record_encode(const struct service_record *service, struct buffer *out);
MUST_USE enum err service_record_decode(struct bytes record,
					struct service_record *out); /* borrows */

/* A name that stands in the state, for services and entries of the calendar: letters, digits, and . _ - between them. */
bool service_name_is_valid(const char *name);

/* Moved; include these directly. */
#include "sched/api/services.h"
#include "sched/job/codec.h"

#endif
