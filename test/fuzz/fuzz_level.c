/* The level's row: whatever it holds, it is a level, and one that is written back is the same. */
#include "core/base/must.h"
#include "sched/shared/state/schema_version.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint32_t n = schema_version_decode(bytes_of(data, size));
	struct buffer row;

	buffer_init(&row, 16);
	must(n > 0);
	must(schema_version_encode(n, &row) == OK);
	must(schema_version_decode(buffer_bytes(&row)) == n);
	buffer_fini(&row);
	return 0;
}
