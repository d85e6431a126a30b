/* Version 2 of the PROXY protocol, in which a load balancer names the client before TLS starts. */
#pragma once

#include "core/base/addr.h"
#include "core/base/bytes.h"

/* The addresses end within 52 bytes. The rest is for extensions, which are skipped. */
#define PROXY_HEADER_MAX 512u

/* The length of the header that begins with `start`, as far as that shows: the header is complete
 * when this equals `start.len`. Returns 0 if it is invalid or longer than PROXY_HEADER_MAX. */
size_t proxy_header_len(struct bytes start);
/* The client's IP in a complete header, or `proxy` if there is none, as in a health check. */
struct addr proxy_header_client(struct bytes header, struct addr proxy);

/* `list` is comma-separated CIDR ranges. Invalid ones match nothing. */
bool proxy_list_contains(const char *list, struct addr peer);
/* Returns the first invalid range, or nothing. */
struct bytes proxy_list_find_invalid(const char *list);
