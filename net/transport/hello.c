/* Codec for the handshake's hello message. */
#include "net/transport/hello.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "core/base/text.h"

/* A format that this release does not know counts as no certificate. */
static void unpack_certificate(struct unpack *u, struct certificate *out)
{
	if (certificate_decode(unpack_bin(u, CERTIFICATE_MAX), out) != OK)
		*out = (struct certificate){0};
}

static bool has_source(const void *message)
{
	const struct hello *hello = message;

	return !addr_is_none(hello->source);
}

static bool has_relay_fields(const void *message)
{
	const struct hello *hello = message;

	return hello->wants_relay || !id_is_none(hello->director) || has_source(hello);
}

static enum err check_hello(struct hello *hello)
{
	hello->id = id_from_key(hello->key);
	text_sanitize(hello->name, false);
	return hello->version_min <= hello->version_max ? OK : ERR_MALFORMED;
}

CODEC_TYPE(certificate, struct certificate, certificate_pack, unpack_certificate);

CODEC_TABLE(hello, hello,
	    FIELD_FIXED(key),
	    FIELD_CUSTOM(certificate, certificate),
	    FIELD_STR(cluster),
	    FIELD_U8(version_min),
	    FIELD_U8(version_max),
	    FIELD_ID(store),
	    FIELD_U64(epoch.generation),
	    FIELD_U64(epoch.term),
	    FIELD_U64(boot),
	    FIELD_U8(purpose),
	    FIELD_U8(roles),
	    FIELD_U16(port),
	    FIELDS_IF(has_relay_fields,
		      FIELD_BOOL(wants_relay),
		      FIELD_ID(director),
		      FIELD_ADDR(director_addr)),
	    FIELDS_IF(has_source,
		      FIELD_ADDR(source)),
	    FIELDS_IF_SET(FIELD_STR(name)));
CODEC_DECODER(hello, hello, check_hello);

enum err hello_encode(const struct hello *hello, struct buffer *out)
{
	must(hello->version_min <= hello->version_max);
	return codec_encode(hello_table(), hello, out);
}
