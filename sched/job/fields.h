/* Field codecs shared by job records and the director API. */
#ifndef SCHED_JOB_FIELDS_H
#define SCHED_JOB_FIELDS_H

#include <stdint.h>

#include "core/base/pack.h"

static inline int32_t field_decode_i32(struct unpack *u)
{
	int64_t value = unpack_i64(u);

	if (value < INT32_MIN || value > INT32_MAX)
		unpack_fail(u, ERR_TOO_BIG);
	return unpack_err(u) == OK ? (int32_t)value : 0;
}

/* A value of `bound` or more fails the cursor and yields 0. */
static inline uint32_t field_decode_enum(struct unpack *u, uint32_t bound)
{
	uint32_t value = unpack_u32(u);

	if (value >= bound)
		unpack_fail(u, ERR_MALFORMED);
	return value < bound ? value : 0;
}

/* Append an already encoded array, or an empty array if there are no bytes. */
static inline void field_encode_array(struct pack *p, struct bytes packed)
{
	if (packed.len)
		pack_raw(p, packed);
	else
		pack_array(p, 0);
}

#endif
