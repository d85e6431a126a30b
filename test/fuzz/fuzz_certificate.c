/* Certificates, and the messages that carry one or a signature. None may verify under a key that
 * never signed it. */
#include <sodium.h>

#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "core/proto/user_event.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct identity signer;

static void check_certificate(const struct certificate *certificate)
{
	uint8_t encoded[CERTIFICATE_LEN] = {0};
	struct certificate again;

	must(!certificate_verify(certificate, signer.public_key));
	if (!certificate_is_present(certificate))
		return;
	certificate_encode(certificate, encoded);
	must(certificate_decode(bytes_of(encoded, sizeof(encoded)), &again) == OK);
	must(certificate_equal(certificate, &again));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct certificate certificate;
	struct query_response response;
	struct user_event event;
	struct node_info info;
	struct unpack u;

	if (id_is_none(signer.id)) {
		must(sodium_init() >= 0);
		identity_from_seed(&signer, (const uint8_t[32]){1});
	}
	if (certificate_decode(input, &certificate) == OK)
		check_certificate(&certificate);
	if (node_info_decode(input, &info) == OK) {
		check_certificate(&info.certificate);
		(void)node_info_digest(&info);
	}
	unpack_init(&u, input);
	user_event_decode(&u, &event);
	must(unpack_err(&u) || !user_event_verify(&event, BYTES("fuzz"), signer.public_key));
	unpack_init(&u, input);
	query_response_decode(&u, &response);
	must(unpack_err(&u) || !query_response_verify(&response, BYTES("fuzz"), signer.public_key));
	return 0;
}
