/* Codecs for the service RPCs. */
#include "sched/shared/api/services.h"

#include "core/base/codec.h"
#include "sched/shared/proto/protocol_fields.h"

static enum err check_request(const struct service_request *request)
{
	return service_name_is_valid(request->name) ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(service_request, check_request,
	      FIELD_STR(name),
	      FIELD_TEXT(text, JOB_TEXT_MAX));

static enum err check_submit_request(const struct service_submit_request *request)
{
	return service_name_is_valid(request->name) ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(service_submit_request, check_submit_request,
	      FIELD_STR(key),
	      FIELD_STR(name),
	      FIELD_CUSTOM(settings, string_array),
	      FIELD_U64(not_before_us),
	      FIELDS_IF_SET(FIELD_STR(input.session), FIELD_BOOL(input.is_withheld)),
	      FIELDS_IF_SET(FIELD_BOOL(allows_always)));
