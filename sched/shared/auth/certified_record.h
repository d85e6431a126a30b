/* The replicated record of a node's certified labels (sched/shared/job/spec/certified_label.h).
 *
 *     certified/ID   [certified_us, labels]
 *
 * The id is derived from the key in the node's certificate, and only the director writes the record.
 * So it binds as firmly as a field of the certificate. It outlives
 * the worker's registration, and no renewal or rotation touches it. */
#pragma once

#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/spec/certified_label.h"

struct certified_record {
	uint64_t certified_us;
	char labels[CERTIFIED_LABELS_MAX_LEN + 1];
};

MUST_USE enum err certified_record_encode(const struct certified_record *record,
					  struct buffer *out);
MUST_USE enum err certified_record_decode(struct bytes value, struct certified_record *out);
bool certified_record_read(const struct kv *map, struct id node, struct certified_record *out);
