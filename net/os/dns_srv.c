/* Parsing and ordering of DNS SRV records. */
#include "net/os/dns_srv.h"

#include <arpa/nameser.h>
#include <resolv.h>

/* Sizes of the message header, and of the fixed fields after the name in a question and a
 * record. */
#define HEADER_LEN         12u
#define QUESTION_FIXED_LEN 4u
#define RECORD_FIXED_LEN   10u
#define SRV_FIXED_LEN      6u /* priority, weight, port */

static uint16_t read_be16(const uint8_t *pos)
{
	return (uint16_t)(pos[0] << 8 | pos[1]);
}

/* Advance `pos` past a name and `fixed_len` more bytes. Returns false if they are not there. */
static bool skip_name(const uint8_t **pos, const uint8_t *end, size_t fixed_len)
{
	const int len = *pos < end ? dn_skipname(*pos, end) : -1;

	if (len <= 0 || (size_t)(end - *pos) < (size_t)len + fixed_len)
		return false;
	*pos += (size_t)len + fixed_len;
	return true;
}

static bool record_decode(struct bytes response, const uint8_t *data, size_t len,
			  struct dns_srv *out)
{
	if (len <= SRV_FIXED_LEN)
		return false;
	out->priority = read_be16(data);
	out->port = read_be16(data + 4);
	return dn_expand(response.data, response.data + response.len, data + SRV_FIXED_LEN,
			 out->host, sizeof out->host) > 0;
}

/* Append `record`. In a full list it replaces the least preferred record, if it is better. */
static void keep_record(struct dns_srv records[DNS_SRV_MAX], uint32_t *count,
			const struct dns_srv *record)
{
	struct dns_srv *worst = records;

	if (*count < DNS_SRV_MAX) {
		records[(*count)++] = *record;
		return;
	}
	for (uint32_t i = 1; i < DNS_SRV_MAX; i++)
		if (records[i].priority > worst->priority)
			worst = &records[i];
	if (record->priority < worst->priority)
		*worst = *record;
}

enum err dns_srv_decode(struct bytes response, struct dns_srv out[DNS_SRV_MAX], uint32_t *count)
{
	const uint8_t *pos = response.data + HEADER_LEN, *end = response.data + response.len;
	uint32_t kept = 0;
	struct dns_srv record;

	if (response.len < HEADER_LEN)
		return ERR_TRUNCATED;
	for (uint32_t remaining = read_be16(response.data + 4); remaining > 0; remaining--)
		if (!skip_name(&pos, end, QUESTION_FIXED_LEN))
			return ERR_MALFORMED;
	for (uint32_t remaining = read_be16(response.data + 6); remaining > 0; remaining--) {
		if (!skip_name(&pos, end, RECORD_FIXED_LEN))
			return ERR_MALFORMED;
		size_t len = read_be16(pos - 2);
		if ((size_t)(end - pos) < len)
			return ERR_TRUNCATED;
		if (read_be16(pos - RECORD_FIXED_LEN) == ns_t_srv) {
			if (!record_decode(response, pos, len, &record))
				return ERR_MALFORMED;
			if (record.port != 0 && record.host[0] != '\0')
				keep_record(out, &kept, &record);
		}
		pos += len;
	}
	*count = kept;
	return OK;
}

void dns_srv_sort(struct dns_srv *records, uint32_t count, const uint32_t *random)
{
	for (uint32_t i = count; i > 1; i--) {
		uint32_t k = random[i - 1] % i;
		struct dns_srv last = records[i - 1];

		records[i - 1] = records[k];
		records[k] = last;
	}
	for (uint32_t i = 1; i < count; i++)
		for (uint32_t k = i; k > 0 && records[k].priority < records[k - 1].priority; k--) {
			struct dns_srv swapped = records[k];

			records[k] = records[k - 1];
			records[k - 1] = swapped;
		}
}
