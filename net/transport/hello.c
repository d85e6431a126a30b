/* Codec for the handshake's hello message. */
#include "net/transport/hello.h"

#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"

#define HELLO_FIELDS 12u
#define RELAY_FIELDS 3u

enum err hello_encode(const struct hello *hello, struct buffer *out)
{
	const bool has_relay_fields = hello->wants_relay || !id_is_none(hello->director);
	struct pack p;

	must(hello->version_min <= hello->version_max);

	pack_init(&p, out);
	pack_array(&p, HELLO_FIELDS + (has_relay_fields ? RELAY_FIELDS : 0));
	pack_bin(&p, bytes_of(hello->key, sizeof(hello->key)));
	certificate_pack(&p, &hello->certificate);
	pack_str(&p, hello->cluster);
	pack_u64(&p, hello->version_min);
	pack_u64(&p, hello->version_max);
	pack_id(&p, hello->store);
	pack_u64(&p, hello->epoch.generation);
	pack_u64(&p, hello->epoch.term);
	pack_u64(&p, hello->boot);
	pack_u64(&p, hello->purpose);
	pack_u64(&p, hello->roles);
	pack_u64(&p, hello->port);
	if (has_relay_fields) {
		pack_bool(&p, hello->wants_relay);
		pack_id(&p, hello->director);
		pack_addr(&p, hello->director_addr);
	}
	return pack_err(&p);
}

enum err hello_decode(struct bytes encoded, struct hello *out)
{
	struct hello hello = {0};
	struct unpack u;

	unpack_init(&u, encoded);
	uint32_t field_count = unpack_array(&u, HELLO_FIELDS);
	struct bytes key = unpack_bin(&u, sizeof(hello.key));
	/* A format that this release does not know counts as no certificate. */
	if (certificate_decode(unpack_bin(&u, CERTIFICATE_MAX), &hello.certificate) != OK)
		hello.certificate = (struct certificate){0};
	unpack_str(&u, hello.cluster, sizeof(hello.cluster));
	hello.version_min = unpack_u8(&u);
	hello.version_max = unpack_u8(&u);
	hello.store = unpack_id(&u);
	hello.epoch.generation = unpack_u64(&u);
	hello.epoch.term = unpack_u64(&u);
	hello.boot = unpack_u64(&u);
	hello.purpose = unpack_u8(&u);
	hello.roles = unpack_u8(&u);
	hello.port = unpack_u16(&u);
	if (field_count >= HELLO_FIELDS + RELAY_FIELDS) {
		hello.wants_relay = unpack_bool(&u);
		hello.director = unpack_id(&u);
		hello.director_addr = unpack_addr(&u);
		field_count -= RELAY_FIELDS;
	}
	enum err err = unpack_end(&u, field_count - HELLO_FIELDS);
	if (err)
		return err;
	if (key.len != sizeof(hello.key) || hello.version_min > hello.version_max)
		return ERR_MALFORMED;

	memcpy(hello.key, key.data, sizeof(hello.key));
	hello.id = id_from_key(hello.key);
	*out = hello;
	return OK;
}
