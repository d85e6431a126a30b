/* The cache of verified certificate signatures. */
#include "net/transport/certificate_cache.h"

#include <sodium.h>
#include <string.h>

#include "core/base/must.h"

bool certificate_cache_verify(struct certificate_cache *cache,
			      const struct certificate *certificate, const uint8_t ca_key[32])
{
	uint8_t *slot = cache->digests[certificate->key[0]];
	uint8_t encoded[CERTIFICATE_LEN], digest[sizeof(cache->digests[0])];

	certificate_encode(certificate, encoded);
	must(!crypto_generichash(digest, sizeof(digest), encoded, sizeof(encoded), ca_key, 32));
	if (memcmp(slot, digest, sizeof(digest)) == 0)
		return true;
	if (!certificate_verify(certificate, ca_key))
		return false;
	memcpy(slot, digest, sizeof(digest));
	return true;
}
