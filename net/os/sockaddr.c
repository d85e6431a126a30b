/* Conversion of socket addresses and errno values. */
#include "net/os/sockaddr.h"

#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"

socklen_t sockaddr_from_addr(struct addr addr, union sockaddr_any *out)
{
	memset(out, 0, sizeof *out);
	if (addr.family == ADDR_V4) {
		out->v4.sin_family = AF_INET;
		out->v4.sin_port = htons(addr.port);
		memcpy(&out->v4.sin_addr, addr.ip, 4);
		return sizeof out->v4;
	}
	if (addr.family == ADDR_V6) {
		out->v6.sin6_family = AF_INET6;
		out->v6.sin6_port = htons(addr.port);
		out->v6.sin6_scope_id = addr.scope;
		memcpy(&out->v6.sin6_addr, addr.ip, 16);
		return sizeof out->v6;
	}
	must(addr.family == ADDR_NONE);
	return 0;
}

static struct addr from_v6(const struct sockaddr_in6 *v6)
{
	struct addr addr = {.family = ADDR_V6, .port = ntohs(v6->sin6_port)};

	memcpy(addr.ip, &v6->sin6_addr, 16);
	if (IN6_IS_ADDR_LINKLOCAL(&v6->sin6_addr))
		addr.scope = v6->sin6_scope_id;
	return addr_unmapped(addr);
}

struct addr sockaddr_to_addr(const struct sockaddr *from)
{
	struct addr addr = {.family = ADDR_NONE};

	if (from == NULL)
		return addr;
	if (from->sa_family == AF_INET) {
		struct sockaddr_in v4;

		memcpy(&v4, from, sizeof v4);
		addr.family = ADDR_V4;
		addr.port = ntohs(v4.sin_port);
		memcpy(addr.ip, &v4.sin_addr, 4);
	} else if (from->sa_family == AF_INET6) {
		struct sockaddr_in6 v6;

		memcpy(&v6, from, sizeof v6);
		addr = from_v6(&v6);
	}
	return addr;
}

enum err err_from_socket_errno(int errnum)
{
	must(errnum >= 0);

	switch (errnum) {
	case 0:
		return OK;
	case ECONNREFUSED:
		return ERR_REFUSED;
	case ETIMEDOUT:
		return ERR_TIMEOUT;
	case ECONNRESET:
	case EPIPE:
	case ECANCELED:
		return ERR_CLOSED;
	case ENOBUFS:
		return ERR_FULL;
	case EACCES:
	case EPERM:
		return ERR_DENIED;
	case EADDRINUSE:
		return ERR_EXISTS;
	case ENOENT:
		return ERR_NOT_FOUND;
	default:
		return ERR_UNREACHABLE;
	}
}

enum err err_from_dial_errno(int errnum)
{
	switch (errnum) {
	case EMFILE:
	case ENFILE:
	case ENOMEM:
	case EAGAIN:
		return ERR_FULL;
	case ENETUNREACH:
	case EHOSTUNREACH: /* an `unreachable` route */
	case EINVAL:       /* a `blackhole` route */
	case EADDRNOTAVAIL:
	case EAFNOSUPPORT:
		return ERR_NOT_FOUND;
	default:
		return err_from_socket_errno(errnum);
	}
}

enum err err_from_file_errno(int errnum)
{
	must(errnum >= 0);

	switch (errnum) {
	case 0:
		return OK;
	case ENOENT:
		return ERR_NOT_FOUND;
	case ENOSPC:
	case EDQUOT:
	case EFBIG:
		return ERR_NO_SPACE;
	case EACCES:
	case EPERM:
	case EROFS:
		return ERR_DENIED;
	default:
		return ERR_IO;
	}
}

/* Selection sampling (Knuth's Algorithm S) for each family. */
uint32_t sockaddr_sample(const struct addrinfo *found, uint16_t port, struct addr *out,
			 uint32_t max)
{
	struct family_sample {
		uint32_t unseen, room;
	} v4 = {0}, v6 = {0};
	uint32_t count = 0;

	for (const struct addrinfo *ai = found; ai != NULL; ai = ai->ai_next) {
		if (ai->ai_family == AF_INET6)
			v6.unseen++;
		else
			v4.unseen++;
	}
	/* Each family gets half of `max`, and whatever the other leaves. */
	const uint32_t kept_for_v6 = MIN(v6.unseen, max / 2);

	v4.room = MIN(v4.unseen, max - kept_for_v6);
	v6.room = max - v4.room;
	for (const struct addrinfo *ai = found; ai != NULL; ai = ai->ai_next) {
		struct family_sample *family = ai->ai_family == AF_INET6 ? &v6 : &v4;

		if (randombytes_uniform(family->unseen) < family->room) {
			family->room--;
			out[count++] = addr_with_port(sockaddr_to_addr(ai->ai_addr), port);
		}
		family->unseen--;
	}
	return count;
}
