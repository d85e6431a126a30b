/* The codec of the record `fence`. */
#include "sched/shared/job/records/fence_record.h"

#include "core/base/codec.h"

CODEC(fence_record, FIELD_U64_IN(highest, 0, INT64_MAX));
