/* The codec of invite requests. */
#include "sched/shared/api/invites.h"

#include "core/base/codec.h"

CODEC(invite_request,
      FIELD_STR(id.s),
      FIELD_FIXED(hash.b),
      FIELD_U8(roles),
      FIELD_U32_IN(uses, 0, INVITE_USES_MAX),
      FIELD_U32_IN(ttl_s, 0, INVITE_TTL_MAX_S),
      FIELD_ID(node),
      FIELDS_IF_SET(FIELD_STR(labels)),
      FIELDS_IF_SET(FIELD_TEXT(login_users, LOGIN_USERS_MAX_LEN)),
      FIELDS_IF_SET(FIELD_BOOL(or_spare)));
