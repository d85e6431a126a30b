/* Decoding of keys, signatures and lists of them, which are encoded as one msgpack bin. */
#pragma once

#include "core/base/pack.h"

/* Copy `min` to `max` items of `size` bytes each to `out`, and return their number. */
static inline uint32_t unpack_items(struct unpack *u, void *out, size_t size, uint32_t min,
				    uint32_t max)
{
	const struct bytes bin = unpack_bin(u, size * max);

	if (bin.len % size != 0 || bin.len < size * min) {
		unpack_fail(u, ERR_MALFORMED);
		return 0;
	}
	if (bin.len > 0)
		memcpy(out, bin.data, bin.len);
	return (uint32_t)(bin.len / size);
}
