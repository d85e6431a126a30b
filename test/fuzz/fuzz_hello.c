/* A link's hello. Whatever decodes keeps its optional fields when it is encoded again. */
#include "core/base/must.h"
#include "net/transport/channel.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct hello hello, copy;
	struct buffer encoded;

	if (hello_decode(bytes_of(data, size), &hello) != OK)
		return 0;
	buffer_init(&encoded, CHANNEL_HANDSHAKE_MAX);
	must(hello_encode(&hello, &encoded) == OK);
	must(hello_decode(buffer_bytes(&encoded), &copy) == OK);
	must(id_equal(copy.id, hello.id));
	must(copy.wants_relay == hello.wants_relay);
	must(id_equal(copy.director, hello.director));
	must(id_is_none(hello.director) || addr_equal(copy.director_addr, hello.director_addr));
	must(addr_is_none(hello.source) || addr_equal(copy.source, hello.source));
	buffer_fini(&encoded);
	return 0;
}
