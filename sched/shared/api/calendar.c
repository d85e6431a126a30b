/* Codecs for the calendar RPCs. */
#include "sched/shared/api/calendar.h"

#include "core/base/codec.h"
#include "sched/shared/job/file/service.h"

static enum err check_put_request(const struct calendar_put_request *request)
{
	return service_name_is_valid(request->name) ? OK : ERR_MALFORMED;
}

CODEC_TYPE(calendar_record, struct calendar_record, calendar_record_pack, calendar_record_unpack);

CODEC_CHECKED(calendar_put_request, check_put_request,
	      FIELD_STR(name),
	      FIELD_CUSTOM(record, calendar_record));

static enum err check_request(const struct calendar_request *request)
{
	return service_name_is_valid(request->name) ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(calendar_request, check_request,
	      FIELD_STR(name),
	      FIELD_BOOL(paused));
