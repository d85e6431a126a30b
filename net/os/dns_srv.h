/* What a name server answers for a service: SRV records (RFC 2782) out of a DNS message. */
#ifndef NET_OS_DNS_SRV_H
#define NET_OS_DNS_SRV_H

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

#define DNS_SRV_MAX 64u /* records kept of one answer */

struct dns_srv {
	uint16_t priority;
	uint16_t port;
	char host[256];
};

/* Refuses whole what is not of the form. Records of other types, of port 0, and of the host "." (the service is not
 * there) are passed over; `count` may become 0. */
MUST_USE enum err dns_srv_decode(struct bytes response, struct dns_srv out[DNS_SRV_MAX],
				 uint32_t *count);
/* The smaller priority first, those of one priority in the order drawn with `random`, a number for each. */
void dns_srv_sort(struct dns_srv *records, uint32_t count, const uint32_t *random);

#endif
