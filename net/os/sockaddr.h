/* Conversions between struct addr and struct sockaddr, and from errno to enum err. */
#pragma once

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "core/base/addr.h"
#include "core/base/err.h"

union sockaddr_any {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* Fill `out` and return its length, or 0 for ADDR_NONE. */
socklen_t sockaddr_from_addr(struct addr addr, union sockaddr_any *out);
/* Returns ADDR_NONE for NULL or an unsupported family. An IPv4-mapped address becomes IPv4. */
struct addr sockaddr_to_addr(const struct sockaddr *from);
/* `errnum` must not be negative. Unrecognized values map to ERR_UNREACHABLE. */
enum err err_from_socket_errno(int errnum);
/* For a failure of socket() or connect() itself, before any packet was sent. ERR_FULL means a lack of
 * descriptors, memory or ports, and ERR_NOT_FOUND that this machine has no route. */
enum err err_from_dial_errno(int errnum);
/* `errnum` must not be negative. Unrecognized values map to ERR_IO. */
enum err err_from_file_errno(int errnum);
/* Store the addresses of a DNS answer, in order, and return their number. Of more than `max`, each
 * call takes a new sample. Neither family crowds out the other, since a node reaches only one. */
uint32_t sockaddr_sample(const struct addrinfo *found, uint16_t port, struct addr *out,
			 uint32_t max);
