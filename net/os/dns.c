#include "net/os/dns.h"

#include <netdb.h>
#include <resolv.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "net/os/dns_srv.h"
#include "net/os/sockaddr.h"

#define ANSWER_ROOM   65535 /* the longest DNS message */
#define SERVICE_ADDRS 16u   /* with so many, further targets are not asked for */

static enum err lookup_err(int status)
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

static void add(struct addr a, struct addr list[RESOLVED_MAX], uint32_t *count)
{
	if (a.family == ADDR_NONE || *count == RESOLVED_MAX)
		return;
	for (uint32_t i = 0; i < *count; i++)
		if (addr_same(list[i], a))
			return;
	list[(*count)++] = a;
}

static enum err addresses(const char *name, uint16_t port, struct addr list[RESOLVED_MAX],
			  uint32_t *count)
{
	const struct addrinfo want = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *found = NULL;
	enum err err = lookup_err(getaddrinfo(name, NULL, &want, &found));

	if (err != OK)
		return err;
	for (const struct addrinfo *i = found; i != NULL; i = i->ai_next)
		add(addr_with_port(sockaddr_get(i->ai_addr), port), list, count);
	freeaddrinfo(found);
	return *count > 0 ? OK : ERR_NOT_FOUND;
}

static enum err records(const char *name, struct srv list[SRV_MAX], uint32_t *count)
{
	struct __res_state state = {0};
	uint8_t *answer = malloc(ANSWER_ROOM);
	enum err err = ERR_UNREACHABLE;

	must(answer != NULL);
	if (res_ninit(&state) == 0) {
		int len = res_nsearch(&state, name, ns_c_in, ns_t_srv, answer, ANSWER_ROOM);

		if (len >= 0)
			err = len > ANSWER_ROOM
				      ? ERR_TOO_BIG
				      : srv_get(bytes_of(answer, (size_t)len), list, count);
		else if (state.res_h_errno == HOST_NOT_FOUND || state.res_h_errno == NO_DATA)
			err = ERR_NOT_FOUND;
		res_nclose(&state);
	}
	free(answer);
	return err;
}

static enum err service(const char *name, struct addr list[RESOLVED_MAX], uint32_t *count)
{
	struct srv found[SRV_MAX];
	uint32_t random[SRV_MAX], targets = 0;
	enum err err = records(name, found, &targets);

	if (err != OK)
		return err;
	randombytes_buf(random, sizeof random);
	srv_sort(found, targets, random);
	err = ERR_NOT_FOUND;
	for (uint32_t i = 0; i < targets && *count < SERVICE_ADDRS; i++)
		err = addresses(found[i].host, found[i].port, list, count);
	return *count > 0 ? OK : err;
}

enum err lookup(const char *name, uint16_t port, struct addr list[RESOLVED_MAX], uint32_t *count)
{
	*count = 0;
	return name[0] == '_' ? service(name, list, count) : addresses(name, port, list, count);
}
