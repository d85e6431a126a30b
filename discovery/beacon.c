/* Multicast beacon codec. */
#include "discovery/beacon.h"

#include "core/base/must.h"
#include "core/base/pack.h"
#include "discovery/candidate.h"

enum err beacon_encode(const struct beacon *beacon, struct buffer *out)
{
	struct pack p;

	must(beacon->addr.port != 0);
	pack_init(&p, out);
	pack_array(&p, 4);
	pack_u64(&p, BEACON_FORMAT);
	pack_u64(&p, beacon->roles);
	pack_addr(&p, beacon->addr);
	pack_bool(&p, beacon->alone);
	return pack_err(&p);
}

enum err beacon_decode(struct bytes body, struct beacon *out)
{
	struct beacon beacon;
	struct unpack u;
	uint32_t fields;
	uint64_t format;

	unpack_init(&u, body);
	fields = unpack_array(&u, 1);
	format = unpack_u64(&u);
	if (unpack_err(&u) == OK && format != BEACON_FORMAT)
		return ERR_VERSION;
	if (fields < 4)
		unpack_fail(&u, ERR_MALFORMED);
	beacon.roles = unpack_u8(&u);
	beacon.addr = unpack_addr(&u);
	beacon.alone = unpack_bool(&u);
	enum err err = unpack_end(&u, fields - 4);
	if (err != OK)
		return err;
	if (!candidate_is_dialable(beacon.addr))
		return ERR_MALFORMED;
	*out = beacon;
	return OK;
}
