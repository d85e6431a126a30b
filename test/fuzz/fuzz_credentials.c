/* Fuzzes the credentials file, the trust bundle and the requests about them. */
#include <sodium.h>

#include "core/base/must.h"
#include "core/proto/credentials.h"
#include "sched/shared/api/keys.h"

#define CHECKSUM_LEN 16u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The checksum is added here, so that mutations reach the fields. */
static void fuzz_file(struct bytes input)
{
	static struct credentials credentials;
	uint8_t checksum[CHECKSUM_LEN];
	struct buffer file;

	buffer_init(&file, CREDENTIALS_MAX);
	crypto_generichash(checksum, sizeof(checksum), input.data, input.len, NULL, 0);
	if (buffer_append(&file, input) == OK &&
	    buffer_append(&file, bytes_of(checksum, sizeof(checksum))) == OK &&
	    credentials_decode(buffer_bytes(&file), &credentials) == OK) {
		buffer_clear(&file);
		must(credentials_encode(&credentials, &file) == OK);
		must(credentials_decode(buffer_bytes(&file), &credentials) == OK);
	}
	must(credentials_grant_decode(input, NULL, (const uint8_t[32]){0}, &credentials) != OK);
	buffer_fini(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct trust_bundle bundle;
	const struct bytes input = bytes_of(data, size);
	const uint64_t digest = trust_bundle_peek_digest(input);
	struct credentials_request request;
	struct keys_request change;

	fuzz_file(input);
	if (trust_bundle_decode(input, &bundle) == OK) {
		must(trust_bundle_digest(&bundle) == digest);
		must(trust_bundle_covers(&bundle, &bundle));
		(void)trust_bundle_verify(&bundle, bundle.ca_key);
	}
	if (credentials_request_decode(input, &request) == OK)
		must(request.bundle.len <= TRUST_BUNDLE_MAX);
	if (keys_request_decode(input, &change) == OK)
		must(change.action < KEYS_ACTION_COUNT);
	return 0;
}
