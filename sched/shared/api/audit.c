/* The codec for RPC_AUDIT. */
#include "sched/shared/api/audit.h"

#include "core/base/codec.h"

CODEC(audit_request, FIELD_U32(limit), ALLOW_TRAILING_BYTES);
