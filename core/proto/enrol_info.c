/* The codec of enrol_info. */
#include "core/proto/enrol_info.h"

#define FIELDS 3u

enum err enrol_info_encode(const struct enrol_info *info, struct buffer *out)
{
	struct pack p = pack_message(out, FIELDS + 1);

	pack_u64(&p, info->scheduler_count);
	pack_str(&p, info->store);
	pack_array(&p, info->addr_count);
	for (uint32_t i = 0; i < info->addr_count; i++)
		pack_addr(&p, info->addrs[i]);
	pack_bool(&p, info->takes_spares);
	return pack_end(&p);
}

enum err enrol_info_decode(struct bytes body, struct enrol_info *out)
{
	struct unpack u;

	*out = (struct enrol_info){0};
	const uint32_t fields = unpack_begin(&u, body, FIELDS);

	out->scheduler_count = unpack_u32(&u);
	unpack_str(&u, out->store, sizeof(out->store));
	for (uint32_t left = unpack_array(&u, 0); left > 0; left--) {
		const struct addr addr = unpack_addr(&u);

		if (!addr_is_none(addr) && out->addr_count < ENROL_INFO_ADDRS_MAX)
			out->addrs[out->addr_count++] = addr;
	}
	if (fields <= FIELDS)
		return unpack_end(&u, 0);
	out->takes_spares = unpack_bool(&u);
	return unpack_end(&u, fields - FIELDS - 1);
}
