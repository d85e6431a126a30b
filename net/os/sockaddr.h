/* Between our addresses and the kernel's, and between the kernel's errors and ours. */
#ifndef NET_OS_SOCKADDR_H
#define NET_OS_SOCKADDR_H

#include <netinet/in.h>
#include <sys/socket.h>

#include "core/base/addr.h"
#include "core/base/err.h"

union sockaddr_any {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* Fills `out` and returns its length; 0 for ADDR_NONE. */
socklen_t sockaddr_from_addr(struct addr addr, union sockaddr_any *out);
/* ADDR_NONE for families we do not speak. A v4-mapped IPv6 address becomes the IPv4 one it is. */
struct addr sockaddr_to_addr(const struct sockaddr *from);
/* What a positive errno of a socket call means to a core. */
enum err err_from_socket_errno(int errnum);
/* What a positive errno of a file call means to a core. */
enum err err_from_file_errno(int errnum);

#endif
