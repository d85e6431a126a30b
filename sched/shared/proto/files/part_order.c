/* Finds the parts that a root's trailer names. */
#include "sched/shared/proto/files/part_order.h"

void part_order(const struct blob_parts *parts, uint16_t *out)
{
	const struct bytes trailer = parts->trailer;
	bool has_manifest[BLOB_PARTS_MAX + 1] = {
		false}; /* one more for a name that is not listed */
	uint32_t count = 0;

	for (size_t i = 0; i < trailer.len / TRAILER_RECORD_SIZE; i++) {
		const struct bytes key =
			bytes_of(trailer.data + i * TRAILER_RECORD_SIZE, TRAILER_KEY_SIZE);

		has_manifest[blob_parts_find(parts, key)] = true;
	}
	for (uint32_t i = 0; i < parts->count; i++)
		if (has_manifest[i])
			out[count++] = (uint16_t)i;
	for (uint32_t i = 0; i < parts->count; i++)
		if (!has_manifest[i])
			out[count++] = (uint16_t)i;
}
