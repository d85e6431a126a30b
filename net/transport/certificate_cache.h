/* A direct-mapped cache of verified certificate signatures. A peer opens several links, and gossip
 * links come and go; only the first pays for the signature check. */
#ifndef NET_TRANSPORT_CERTIFICATE_CACHE_H
#define NET_TRANSPORT_CERTIFICATE_CACHE_H

#include "core/proto/certificate.h"

/* Zero-initialized. Indexed by the first byte of the node's key. */
struct certificate_cache {
	uint8_t digests[UINT8_MAX + 1][16];
};

/* Same result as certificate_verify(). */
bool certificate_cache_verify(struct certificate_cache *cache,
			      const struct certificate *certificate, const uint8_t ca_key[32]);

#endif
