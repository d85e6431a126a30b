/* The codecs and columns of owners' limits. */
#include "sched/shared/api/limits.h"

#include "core/base/codec.h"

const struct column quota_columns[] = {QUOTA_COLUMNS(COLUMN_ENTRY)};
const struct column_view quota_view = {VIEW_OF(quota_columns)};

CODEC_TYPE(limits, struct owner_limits, owner_limits_pack, owner_limits_unpack);

CODEC(limits_request,
      FIELD_STR(owner),
      FIELD_BOOL(for_caller));

CODEC(limit_set_request,
      FIELD_STR(owner),
      FIELD_BOOL(replace),
      FIELD_CUSTOM(change, limits));

CODEC(share_record,
      FIELD_U64(use_us),
      FIELD_U64(saved_us));
