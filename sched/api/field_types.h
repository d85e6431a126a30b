/* Custom field types (see core/base/codec.h) that several messages use. */
#ifndef SCHED_API_FIELD_TYPES_H
#define SCHED_API_FIELD_TYPES_H

#include "core/base/codec.h"
#include "sched/job/fields.h"
#include "sched/job/spec.h"

/* An array of strings that stays encoded. */
CODEC_ADAPTERS(string_array, struct bytes, field_encode_array(p, *value),
	       *value = string_array_decode(u, 0));

#endif
