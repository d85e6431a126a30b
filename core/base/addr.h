/* IPv4 and IPv6 socket addresses as plain values, and CIDR ranges. */
#pragma once

#include <stdint.h>

#include "core/base/err.h"

#define ADDR_TEXT_LEN 64

enum { ADDR_NONE = 0, ADDR_V4 = 4, ADDR_V6 = 6 };

struct addr {
	uint8_t family; /* ADDR_NONE, ADDR_V4, ADDR_V6 */
	uint8_t ip[16]; /* network byte order; IPv4 uses the first 4 bytes, the rest are zero */
	uint16_t port;  /* host byte order */
	uint32_t scope; /* interface index of a link-local IPv6 address, else 0; never encoded */
};

struct cidr {
	struct addr base;
	uint8_t prefix_len;
};

struct addr_text {
	char s[ADDR_TEXT_LEN];
};

bool addr_equal(struct addr a, struct addr b); /* compares family, IP, scope and port */
bool addr_ip_equal(struct addr a, struct addr b);
int addr_cmp(struct addr a, struct addr b); /* IPv4 before IPv6, then by IP, port and scope */
bool addr_is_none(struct addr a);
bool addr_is_loopback(struct addr a);
bool addr_is_private(struct addr a); /* RFC 1918, RFC 6598, ULA */
struct addr addr_with_port(struct addr a, uint16_t port);
struct addr addr_v4(uint8_t a, uint8_t b, uint8_t c, uint8_t d, uint16_t port);

/* Convert an IPv4-mapped IPv6 address (::ffff:a.b.c.d) to IPv4. Others are returned unchanged. */
struct addr addr_unmapped(struct addr a);

/* Parse `10.0.0.1`, `10.0.0.1:8081`, `fd00::1`, `[fd00::1]:8081` or `fe80::1%2`. An explicit port
 * must be 1 to 65535. IPv4-mapped addresses become IPv4. Host names are ERR_MALFORMED. */
MUST_USE enum err addr_parse(const char *text, uint16_t default_port, struct addr *out);
/* `10.0.0.1:8081`, `[fd00::1]:8081` */
struct addr_text addr_text(struct addr a);
/* `10.0.0.1`, `fd00::1` */
struct addr_text addr_ip_text(struct addr a);
/* `[10.0.0.1]:10081`, with brackets for both families, as in the log's Members block. */
struct addr_text addr_member_text(struct addr a);

/* Parse `10.0.0.0/8` or `fd00::/8`. Without a prefix length the range is a single address. */
MUST_USE enum err cidr_parse(const char *text, struct cidr *out);
bool cidr_contains(struct cidr range, struct addr a);
