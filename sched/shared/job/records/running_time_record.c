/* The codec of the record `running`. */
#include "sched/shared/job/records/running_time_record.h"

#include "core/base/codec.h"

CODEC(running_time_record, FIELD_U64_IN(time_us, 0, INT64_MAX));
