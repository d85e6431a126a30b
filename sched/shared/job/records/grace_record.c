/* The codecs of the records `grace` and `served`. */
#include "sched/shared/job/records/grace_record.h"

#include "core/base/codec.h"

CODEC(grace_record,
      FIELD_U64(terms.horizon_us),
      FIELD_U32(terms.max_ms),
      FIELD_U64(generation));

CODEC_TABLE(unserved_worker, unserved_worker, FIELD_ID(id), FIELD_U64_IN(wall_us, 0, INT64_MAX));

CODEC(served_record,
      FIELD_U64_IN(wall_us, 0, INT64_MAX),
      FIELD_LIST(unserved, unserved_count, unserved_worker));
