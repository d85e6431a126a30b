/* Encoding and reading the records of certified labels. */
#include "sched/shared/auth/certified_record.h"

#include "core/base/codec.h"

CODEC(certified_record, FIELD_U64(certified_us), FIELD_STR(labels));

bool certified_record_read(const struct kv *map, struct id node, struct certified_record *out)
{
	struct bytes value;

	return state_find(map, state_key_certified(node), &value) &&
	       certified_record_decode(value, out) == OK;
}
