/* All WITAN_ variables are reserved, except those that the director puts in an assignment. */
#include "sched/shared/proto/exec/reserved_variables.h"

#include "core/base/bytes_ops.h"

bool variable_is_reserved(struct bytes entry)
{
	static const char *const from_director[] = {
		"SCHEDULED=", "NUMBER=", "NODES=", "IPS=", "INDEX=", "ARRAY=", "LINE=", "CPUS="};

	if (!bytes_strip_prefix(&entry, BYTES("WITAN_")))
		return false;
	for (size_t i = 0; i < sizeof(from_director) / sizeof(*from_director); i++)
		if (bytes_has_prefix(entry, bytes_str(from_director[i])))
			return false;
	return true;
}
