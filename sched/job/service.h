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
#include "sched/job/codec.h"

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

/* --- SERVICE_PUT: [name, text]; SERVICE, SERVICE_REMOVE: [name, ""] --- */
struct service_request {
	char name[NAME_MAX_LEN + 1];
	struct bytes text;
};
MUST_USE enum err service_request_encode(const struct service_request *request, struct buffer *out);
MUST_USE enum err service_request_decode(struct bytes body,
					 struct service_request *out); /* borrows */

/* --- SERVICE_SUBMIT: [key, name, settings, not before] -> as SUBMIT --- */
struct service_submit_request {
	char key[JOB_KEY_MAX + 1];
	char name[NAME_MAX_LEN + 1];
	struct bytes settings;  /* msgpack array of `name=value` */
	uint64_t not_before_us; /* 0: as the file says */
};
MUST_USE enum err service_submit_request_encode(const struct service_submit_request *request,
						struct buffer *out);
MUST_USE enum err service_submit_request_decode(struct bytes body,
						struct service_submit_request *out);

#endif
