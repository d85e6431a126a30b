/* Granting certified labels (sched/shared/auth/certified_record.h). */
#pragma once

#include "sched/director/control/reply.h"

/* Autoscaled machines never return and are rarely revoked. At this limit, a new record replaces the
 * oldest one of a node that is neither registered nor online. */
#define CERTIFIED_NODES_MAX 32768u

/* Why the cluster cannot use certified labels, with the exit code in `code`, or NULL. */
const char *certified_labels_check_available(const struct director *d, uint8_t *code);
/* Call after access_records_begin(). Stage the node's labels, unless there are none. Responds and
 * returns false if the node has other labels, or if the state is full. */
bool certified_labels_grant(struct director *d, struct id node, const char *labels,
			    const struct reply_target *reply);
