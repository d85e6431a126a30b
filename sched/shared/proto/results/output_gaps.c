/* Sets of download patterns, and copies of them. */
#include "sched/shared/proto/results/output_gaps.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

static void trim(struct pattern_set *set)
{
	while (set->size > 0 && set->bitmap[set->size - 1] == 0)
		set->size--;
}

void pattern_set_assign(struct pattern_set *set, struct bytes bitmap)
{
	must(bitmap.len <= sizeof(set->bitmap));
	*set = (struct pattern_set){.size = (uint32_t)bitmap.len};
	if (bitmap.len > 0)
		memcpy(set->bitmap, bitmap.data, bitmap.len);
	trim(set);
}

void pattern_set_add(struct pattern_set *set, uint32_t index)
{
	const uint32_t position = index / 8;

	must(position < sizeof(set->bitmap));
	set->bitmap[position] |= (uint8_t)(1u << index % 8);
	if (position >= set->size)
		set->size = position + 1;
}

void pattern_set_intersect(struct pattern_set *set, struct bytes bitmap)
{
	for (uint32_t i = 0; i < set->size; i++)
		set->bitmap[i] &= i < bitmap.len ? bitmap.data[i] : 0;
	trim(set);
}

struct bytes pattern_set_bitmap(const struct pattern_set *set)
{
	return bytes_of(set->bitmap, set->size);
}

bool pattern_bitmap_has(struct bytes bitmap, uint32_t index)
{
	return index / 8 < bitmap.len && (bitmap.data[index / 8] & 1u << index % 8) != 0;
}

static struct bytes copy_to(uint8_t *storage, size_t offset, struct bytes bitmap)
{
	if (bitmap.len == 0)
		return (struct bytes){0};
	memcpy(storage + offset, bitmap.data, bitmap.len);
	return bytes_of(storage + offset, bitmap.len);
}

void owned_gaps_assign(struct owned_gaps *owned, struct output_gaps value)
{
	const size_t size = value.missing.len + value.unwritten.len;
	uint8_t *storage = size > 0 ? must_calloc(size, 1) : NULL;

	value.missing = copy_to(storage, 0, value.missing);
	value.unwritten = copy_to(storage, value.missing.len, value.unwritten);
	free(owned->storage);
	*owned = (struct owned_gaps){value, storage};
}

void owned_gaps_fini(struct owned_gaps *owned)
{
	free(owned->storage);
	*owned = (struct owned_gaps){0};
}
