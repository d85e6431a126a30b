/* The codec of the grace record. */
#include "sched/job/records/grace_record.h"

#include "core/base/codec.h"

CODEC(grace_record,
      FIELD_U64(terms.horizon_us),
      FIELD_U32(terms.max_ms),
      FIELD_U64(generation));
