/* Service names and the codec for service records. */
#include "sched/job/service.h"

#include <string.h>

#include "core/base/pack.h"

enum { RECORD_FIELDS = 3 };

bool service_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && !strchr("._-", name[0]) &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
		       len;
}

enum err service_record_encode(const struct service_record *service, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, RECORD_FIELDS + (service->owner[0] != '\0'));
	pack_u64(&p, service->uid);
	pack_u64(&p, service->updated_us);
	pack_text(&p, service->text);
	if (service->owner[0])
		pack_str(&p, service->owner);
	return pack_end(&p);
}

enum err service_record_decode(struct bytes record, struct service_record *out)
{
	struct service_record service = {0};
	struct unpack u;
	uint32_t n;

	unpack_init(&u, record);
	n = unpack_array(&u, RECORD_FIELDS);
	service.uid = unpack_u32(&u);
	service.updated_us = unpack_u64(&u);
	service.text = unpack_text(&u, JOB_TEXT_MAX);
	if (n > RECORD_FIELDS) {
		unpack_str(&u, service.owner, sizeof(service.owner));
		n--;
	}
	if (unpack_end(&u, n - RECORD_FIELDS) != OK)
		return unpack_err(&u);
	*out = service;
	return OK;
}
