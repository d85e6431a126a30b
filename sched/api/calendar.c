/* Codecs for the calendar RPCs. */
#include "sched/api/calendar.h"

#include "core/base/pack.h"
#include "sched/job/service.h"

enum { REQUEST_FIELDS = 2 };

static void decode_name(struct unpack *u, char name[NAME_MAX_LEN + 1])
{
	unpack_str(u, name, NAME_MAX_LEN + 1);
	if (unpack_err(u) == OK && !service_name_is_valid(name))
		unpack_fail(u, ERR_MALFORMED);
}

enum err calendar_put_request_encode(const char *name, const struct calendar_record *record,
				     struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_str(&p, name);
	calendar_record_pack(&p, record);
	return pack_end(&p);
}

enum err calendar_put_request_decode(struct bytes body, char name[NAME_MAX_LEN + 1],
				     struct calendar_record *out)
{
	struct unpack u;

	unpack_init(&u, body);
	const uint32_t n = unpack_array(&u, REQUEST_FIELDS);

	decode_name(&u, name);
	calendar_record_unpack(&u, out);
	return unpack_end(&u, n - REQUEST_FIELDS);
}

enum err calendar_request_encode(const char *name, bool paused, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, REQUEST_FIELDS);
	pack_str(&p, name);
	pack_bool(&p, paused);
	return pack_end(&p);
}

enum err calendar_request_decode(struct bytes body, char name[NAME_MAX_LEN + 1], bool *paused)
{
	struct unpack u;

	unpack_init(&u, body);
	const uint32_t n = unpack_array(&u, REQUEST_FIELDS);

	decode_name(&u, name);
	*paused = unpack_bool(&u);
	return unpack_end(&u, n - REQUEST_FIELDS);
}
