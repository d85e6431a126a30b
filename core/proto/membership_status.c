/* The codec of RPC_MEMBERS_WAIT. */
#include "core/proto/membership_status.h"

#include "core/base/codec.h"

CODEC(membership_status,
      FIELD_ID(node),
      FIELD_U64(boot),
      FIELD_U64(revision),
      FIELD_ID(director),
      FIELD_BOOL(incomplete),
      FIELD_U64(uptime_ms));
