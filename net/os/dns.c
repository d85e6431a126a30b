/* Blocking host name and SRV resolution. */
#include "net/os/dns.h"

#include <netdb.h>
#include <resolv.h>
#include <sodium.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "net/os/dns_srv.h"
#include "net/os/sockaddr.h"

#define DNS_MESSAGE_MAX  65535
#define SRV_ADDRS_ENOUGH 16u /* stop resolving SRV targets at this many addresses */

static enum err getaddrinfo_err(int status)
{
	switch (status) {
	case 0:
		return OK;
	case EAI_NONAME:
	case EAI_NODATA:
	case EAI_ADDRFAMILY:
		return ERR_NOT_FOUND;
	default:
		return ERR_UNREACHABLE;
	}
}

static void add_unique(struct addr addr, struct addr addrs[RESOLVED_ADDRS_MAX], uint32_t *count)
{
	if (addr.family == ADDR_NONE || *count == RESOLVED_ADDRS_MAX)
		return;
	for (uint32_t i = 0; i < *count; i++)
		if (addr_equal(addrs[i], addr))
			return;
	addrs[(*count)++] = addr;
}

static enum err resolve_host(const char *name, uint16_t port, struct addr addrs[RESOLVED_ADDRS_MAX],
			     uint32_t *count)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found = NULL;
	enum err err = getaddrinfo_err(getaddrinfo(name, NULL, &hints, &found));

	if (err != OK)
		return err;
	for (const struct addrinfo *ai = found; ai != NULL; ai = ai->ai_next)
		add_unique(addr_with_port(sockaddr_to_addr(ai->ai_addr), port), addrs, count);
	freeaddrinfo(found);
	return *count > 0 ? OK : ERR_NOT_FOUND;
}

static enum err query_srv(const char *name, struct dns_srv records[DNS_SRV_MAX], uint32_t *count)
{
	struct __res_state state = {0};
	uint8_t *response = malloc(DNS_MESSAGE_MAX);
	enum err err = ERR_UNREACHABLE;

	must(response != NULL);
	if (res_ninit(&state) == 0) {
		int len = res_nsearch(&state, name, ns_c_in, ns_t_srv, response, DNS_MESSAGE_MAX);

		if (len >= 0)
			err = len > DNS_MESSAGE_MAX
				      ? ERR_TOO_BIG
				      : dns_srv_decode(bytes_of(response, (size_t)len), records,
						       count);
		else if (state.res_h_errno == HOST_NOT_FOUND || state.res_h_errno == NO_DATA)
			err = ERR_NOT_FOUND;
		res_nclose(&state);
	}
	free(response);
	return err;
}

static enum err resolve_service(const char *name, struct addr addrs[RESOLVED_ADDRS_MAX],
				uint32_t *count)
{
	struct dns_srv records[DNS_SRV_MAX];
	uint32_t random[DNS_SRV_MAX], record_count = 0;
	enum err err = query_srv(name, records, &record_count);

	if (err != OK)
		return err;
	randombytes_buf(random, sizeof random);
	dns_srv_sort(records, record_count, random);
	err = ERR_NOT_FOUND;
	for (uint32_t i = 0; i < record_count && *count < SRV_ADDRS_ENOUGH; i++)
		err = resolve_host(records[i].host, records[i].port, addrs, count);
	return *count > 0 ? OK : err;
}

enum err dns_resolve(const char *name, uint16_t port, struct addr addrs[RESOLVED_ADDRS_MAX],
		     uint32_t *count)
{
	*count = 0;
	return name[0] == '_' ? resolve_service(name, addrs, count)
			      : resolve_host(name, port, addrs, count);
}
