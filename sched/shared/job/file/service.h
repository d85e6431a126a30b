/* Services: job files stored in the cluster under a name, which any user can run. The text is
 * stored verbatim so that it can be shown and edited, and is parsed for each run.
 *
 *     service/NAME   [uid, updated_us, text, optional owner, optional account]
 *
 * Only root, admins and the user who stored a service may change it. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"

struct service_record {
	uint32_t uid;
	uint64_t updated_us;
	struct bytes text;
	char owner[NAME_MAX_LEN + 1];   /* a user or token; empty for a local user */
	char account[NAME_MAX_LEN + 1]; /* see sched/shared/auth/owner.h */
};

MUST_USE enum err service_record_encode(const struct service_record *service, struct buffer *out);
/* `out` borrows from `record`. */
MUST_USE enum err service_record_decode(struct bytes record, struct service_record *out);

/* Names of services and calendar entries consist of letters, digits and `._-`, and start with a
 * letter or digit. */
bool service_name_is_valid(const char *name);
