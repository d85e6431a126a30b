/* Codecs for the user, token and login RPCs. */
#include "sched/shared/api/access.h"

#include "core/base/codec.h"

CODEC(access_request,
      FIELD_STR(name),
      FIELD_ENUM(role, ACCESS_ADMIN + 1),
      FIELD_STR(password_hash),
      FIELD_FIXED(token.b),
      FIELD_U64(ttl_s),
      FIELDS_IF_SET(FIELD_STR(heir)));

CODEC(whoami_response,
      FIELD_U32(principal.uid),
      FIELD_STR(principal.name),
      FIELD_ENUM(principal.role, ACCESS_ADMIN + 1),
      FIELD_BOOL(is_session),
      FIELD_U64(expires_us),
      FIELDS_IF_SET(FIELD_STR(principal.account)));

enum token_status whoami_from_token(const struct kv *map, struct bytes token, uint64_t wall_us,
				    struct whoami_response *out)
{
	struct token_record record;
	enum token_status status = token_verify(map, token, wall_us, &out->principal, &record);

	if (status == TOKEN_VALID) {
		out->is_session = token_record_is_session(&record);
		out->expires_us = record.expires_us;
	}
	return status;
}

CODEC(authorize_request,
      FIELD_U8(method),
      FIELD_ID(job),
      FIELD_STR(event_name),
      FIELDS_IF_SET(FIELD_ID(login_node)));
