#include "net/os/dns_srv.h"

#include <arpa/nameser.h>
#include <resolv.h>
#include <string.h>

/* Fixed parts: the message's head; what follows a question's name; what follows a record's. */
#define HEAD     12u
#define QUESTION 4u
#define RECORD   10u
#define SERVICE  6u /* priority, weight, port */

static uint16_t big_u16(const uint8_t *at)
{
	return (uint16_t)(at[0] << 8 | at[1]);
}

/* A name's length where it stands; 0: it is none. */
static size_t name_len(const uint8_t *at, const uint8_t *end)
{
	int len = at < end ? dn_skipname(at, end) : -1;

	return len > 0 ? (size_t)len : 0;
}

/* Moves `at` behind a name and `more` bytes. */
static bool skip(const uint8_t **at, const uint8_t *end, size_t more)
{
	size_t name = name_len(*at, end);

	if (name == 0 || (size_t)(end - *at) < name + more)
		return false;
	*at += name + more;
	return true;
}

static bool record_get(struct bytes answer, const uint8_t *data, size_t len, struct srv *out)
{
	if (len <= SERVICE)
		return false;
	out->priority = big_u16(data);
	out->port = big_u16(data + 4);
	return dn_expand(answer.at, answer.at + answer.len, data + SERVICE, out->host,
			 sizeof out->host) > 0;
}

enum err srv_get(struct bytes answer, struct srv out[SRV_MAX], uint32_t *count)
{
	const uint8_t *at = answer.at + HEAD, *end = answer.at + answer.len;
	uint32_t kept = 0;
	struct srv one;

	if (answer.len < HEAD)
		return ERR_SHORT;
	for (uint32_t left = big_u16(answer.at + 4); left > 0; left--)
		if (!skip(&at, end, QUESTION))
			return ERR_MALFORMED;
	for (uint32_t left = big_u16(answer.at + 6); left > 0; left--) {
		if (!skip(&at, end, RECORD))
			return ERR_MALFORMED;
		size_t len = big_u16(at - 2);
		if ((size_t)(end - at) < len)
			return ERR_SHORT;
		if (big_u16(at - RECORD) == ns_t_srv) {
			if (!record_get(answer, at, len, &one))
				return ERR_MALFORMED;
			if (kept < SRV_MAX && one.port != 0 && one.host[0] != '\0')
				out[kept++] = one;
		}
		at += len;
	}
	*count = kept;
	return OK;
}

void srv_sort(struct srv *list, uint32_t count, const uint32_t *random)
{
	for (uint32_t i = count; i > 1; i--) {
		uint32_t k = random[i - 1] % i;
		struct srv last = list[i - 1];

		list[i - 1] = list[k];
		list[k] = last;
	}
	for (uint32_t i = 1; i < count; i++)
		for (uint32_t k = i; k > 0 && list[k].priority < list[k - 1].priority; k--) {
			struct srv up = list[k];

			list[k] = list[k - 1];
			list[k - 1] = up;
		}
}
