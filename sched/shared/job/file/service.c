/* Service names and the codec for service records. */
#include "sched/shared/job/file/service.h"

#include <string.h>

#include "core/base/codec.h"

bool service_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && !strchr("._-", name[0]) &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
		       len;
}

CODEC(service_record,
      FIELD_U32(uid),
      FIELD_U64(updated_us),
      FIELD_TEXT(text, JOB_TEXT_MAX),
      FIELDS_IF_SET(FIELD_STR(owner)),
      FIELDS_IF_SET(FIELD_STR(account)));
