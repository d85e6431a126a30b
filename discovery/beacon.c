/* Multicast beacon codec. */
#include "discovery/beacon.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "discovery/candidate.h"

CODEC_TABLE(beacon, beacon,
	    FIELD_VERSION(BEACON_FORMAT),
	    FIELD_U8(roles),
	    FIELD_ADDR(addr),
	    FIELD_BOOL(alone),
	    FIELDS_IF_SET(FIELD_BOOL(searching)));

enum err beacon_encode(const struct beacon *beacon, struct buffer *out)
{
	must(beacon->addr.port != 0);
	return codec_encode(beacon_table(), beacon, out);
}

enum err beacon_decode(struct bytes body, struct beacon *out)
{
	struct beacon beacon;
	struct unpack u;

	/* Another format may have fewer fields. */
	(void)unpack_begin(&u, body, 1);
	if (unpack_u64(&u) != BEACON_FORMAT && unpack_err(&u) == OK)
		return ERR_VERSION;
	enum err err = codec_decode(beacon_table(), body, &beacon);
	if (err != OK)
		return err;
	if (!candidate_is_dialable(beacon.addr))
		return ERR_MALFORMED;
	*out = beacon;
	return OK;
}
