/* Parser for the SRV records (RFC 2782) in a DNS response. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

#define DNS_SRV_MAX 64u /* of a larger response, the lowest priorities are kept */

struct dns_srv {
	uint16_t priority;
	uint16_t port;
	char host[256];
};

/* Extract the SRV records. A malformed message is rejected as a whole. Records of other types, with
 * port 0 or with the target "." (service unavailable) are skipped, so `count` may be 0. */
MUST_USE enum err dns_srv_decode(struct bytes response, struct dns_srv out[DNS_SRV_MAX],
				 uint32_t *count);
/* Sort by ascending priority, shuffling equal priorities. `random` holds `count` random numbers.
 * Weights are ignored. */
void dns_srv_sort(struct dns_srv *records, uint32_t count, const uint32_t *random);
