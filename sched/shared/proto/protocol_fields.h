/* Rows and field types that the scheduler's codec tables share. See core/base/codec.h. */
#pragma once

#include "core/base/codec.h"
#include "core/base/limits.h"
#include "sched/shared/proto/messages/self_test.h"
#include "sched/shared/proto/resources.h"

/* A `struct attempt` and a `struct fence` each take three consecutive fields. */
#define FIELDS_ATTEMPT(member)                                                                     \
	FIELD_ID(member.job), FIELD_U32(member.step), FIELD_U32_IN(member.number, 1, UINT32_MAX)
#define FIELDS_FENCE(member)                                                                       \
	FIELD_ID(member.store), FIELD_U64(member.epoch.generation), FIELD_U64(member.epoch.term)

/* Append an already encoded array, or an empty array if there are no bytes. */
static inline void field_encode_array(struct pack *p, struct bytes packed)
{
	if (packed.len)
		pack_raw(p, packed);
	else
		pack_array(p, 0);
}

/* An array of strings that stays encoded. */
CODEC_ADAPTERS(string_array, struct bytes, field_encode_array(p, *value),
	       *value = unpack_strings(u, 0, ARGV_MAX));
CODEC_TYPE(resources, struct resources, resources_encode, resources_decode);
CODEC_TYPE(self_test, struct self_test, self_test_encode, self_test_decode);
CODEC_ADAPTERS(device_masks, struct device_masks, device_masks_encode(p, value),
	       *value = device_masks_decode(u));
