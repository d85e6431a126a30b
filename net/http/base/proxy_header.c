/* Decodes PROXY headers, and the list of peers that send them. */
#include "net/http/base/proxy_header.h"

#include "core/base/bytes_ops.h"

#define SIGNATURE "\r\n\r\n\0\r\nQUIT\n"

enum { COMMAND_AT = 12, FAMILY_AT = 13, LENGTH_AT = 14, ADDRESSES_AT = 16 };
enum { COMMAND_LOCAL = 0x20, COMMAND_PROXY = 0x21 };
enum { FAMILY_TCP4 = 0x11, FAMILY_TCP6 = 0x21 };

/* 0 if the header names no TCP client. */
static size_t ip_len(const uint8_t *header)
{
	if (header[COMMAND_AT] != COMMAND_PROXY)
		return 0;
	if (header[FAMILY_AT] == FAMILY_TCP4)
		return 4;
	return header[FAMILY_AT] == FAMILY_TCP6 ? 16 : 0;
}

size_t proxy_header_len(struct bytes start)
{
	if (start.len < ADDRESSES_AT)
		return ADDRESSES_AT;
	const uint8_t command = start.data[COMMAND_AT];
	const size_t rest = (size_t)start.data[LENGTH_AT] << 8 | start.data[LENGTH_AT + 1];

	if (memcmp(start.data, SIGNATURE, COMMAND_AT) != 0 ||
	    (command != COMMAND_LOCAL && command != COMMAND_PROXY) ||
	    rest < 2 * ip_len(start.data) || rest > PROXY_HEADER_MAX - ADDRESSES_AT)
		return 0;
	return ADDRESSES_AT + rest;
}

struct addr proxy_header_client(struct bytes header, struct addr proxy)
{
	const size_t len = ip_len(header.data);
	struct addr client = {.family = len == 4 ? ADDR_V4 : ADDR_V6};

	if (len == 0)
		return proxy;
	memcpy(client.ip, header.data + ADDRESSES_AT, len);
	return addr_unmapped(client);
}

static bool parse_range(struct bytes item, struct cidr *range)
{
	char text[ADDR_TEXT_LEN] = "";

	if (!bytes_to_string(item, text, sizeof(text)))
		return false;
	return cidr_parse(text, range) == OK;
}

bool proxy_list_contains(const char *list, struct addr peer)
{
	struct cidr range;

	for (struct bytes rest = bytes_str(list); rest.len > 0;)
		if (parse_range(bytes_split(rest, ',', &rest), &range) &&
		    cidr_contains(range, peer))
			return true;
	return false;
}

struct bytes proxy_list_find_invalid(const char *list)
{
	struct cidr range;

	for (struct bytes rest = bytes_str(list); rest.len > 0;) {
		struct bytes item = bytes_split(rest, ',', &rest);

		if (!parse_range(item, &range))
			return item;
	}
	return BYTES("");
}
