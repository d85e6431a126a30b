/* Parsers and the codec for the HTTPS client's configuration. */
#include "net/rpc/remote_protocol.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <sodium.h>
#include <stdio.h>

#include "core/base/addr.h"
#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/text.h"

#define SEPARATORS         ", \t\r\n"
#define HOST_CHARACTERS    "abcdefghijklmnopqrstuvwxyz0123456789.-_"
#define HOST_LEN_MAX       253u
#define SCHEME             "https://"
#define FINGERPRINT_PREFIX "sha256:"
#define CONFIG_FIELDS      7u
#define FOLLOWING_FIELDS   2u
#define FORMER_KEPT_MAX    4u

/* --- addresses --- */

/* Split HOST, HOST:PORT, [IPV6], [IPV6]:PORT or IPV6 in place. Leaves *port alone if there is none. */
static const char *split_host(char *text, const char **port)
{
	char *colon = strrchr(text, ':');
	char *bracket = strchr(text, ']');

	if (text[0] == '[' && bracket && (!bracket[1] || bracket + 1 == colon)) {
		if (bracket[1])
			*port = bracket + 2;
		*bracket = '\0';
		return text + 1;
	}
	if (colon && colon == strchr(text, ':')) {
		*colon = '\0';
		*port = colon + 1;
	}
	return text;
}

static const char *parse_address(char *text, char out[REMOTE_ADDRESS_SIZE])
{
	const char *port_text = "8080";
	char canonical[INET6_ADDRSTRLEN];
	struct in6_addr ip;
	uint32_t port;

	if (text_has_prefix(text, SCHEME)) {
		text += strlen(SCHEME);
		port_text = "443";
	} else if (strstr(text, "://")) {
		return "only https:// URLs are supported";
	}
	char *extra = strpbrk(text, "/?#@");
	if (extra && strcmp(extra, "/") != 0)
		return "a URL cannot have a user, path, query or fragment";
	if (extra)
		*extra = '\0';

	const char *host = split_host(text, &port_text);
	if (text_to_u32(port_text, &port) != OK || port == 0 || port > UINT16_MAX)
		return "a port is a number from 1 to 65535";
	if (inet_pton(AF_INET6, host, &ip) == 1 &&
	    inet_ntop(AF_INET6, &ip, canonical, sizeof(canonical)))
		snprintf(out, REMOTE_ADDRESS_SIZE, "[%s]:%u", canonical, port);
	else if (host[0] && host[0] != '-' && !host[strspn(host, HOST_CHARACTERS)] &&
		 strlen(host) <= HOST_LEN_MAX)
		snprintf(out, REMOTE_ADDRESS_SIZE, "%.253s:%u", host, (uint16_t)port);
	else
		return "expected HOST, HOST:PORT, [IPV6]:PORT or an https:// URL";
	return NULL;
}

const char *remote_addresses_parse(const char *text, struct remote_addresses *out)
{
	out->count = 0;
	for (text += strspn(text, SEPARATORS); *text; text += strspn(text, SEPARATORS)) {
		char word[REMOTE_ADDRESS_SIZE + sizeof(SCHEME)] = "", address[REMOTE_ADDRESS_SIZE];
		const size_t len = strcspn(text, SEPARATORS);

		if (len >= sizeof(word))
			return "an address is too long";
		for (size_t i = 0; i < len; i++)
			word[i] = (char)tolower((unsigned char)*text++);
		const char *problem = parse_address(word, address);
		if (problem)
			return problem;
		if (remote_addresses_contain(out, address))
			continue;
		if (out->count == REMOTE_ADDRESSES_MAX)
			return "there are more than 32 addresses";
		strcpy(out->items[out->count++], address);
	}
	return out->count > 0 ? NULL : "the list of addresses is empty";
}

const char *remote_addresses_format(const struct remote_addresses *list, char out[REMOTE_LIST_SIZE])
{
	char *end = out;

	*end = '\0';
	for (uint32_t i = 0; i < list->count; i++)
		end = stpcpy(stpcpy(end, i > 0 ? "," : ""), list->items[i]);
	return out;
}

bool remote_addresses_contain(const struct remote_addresses *list, const char *address)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (!strcmp(list->items[i], address))
			return true;
	return false;
}

/* --- learned addresses --- */

static bool is_learned_address(const char *text)
{
	const char *at = strchr(text, '@');
	const size_t name_len = at ? (size_t)(at - text) : 0;
	const char *ip = at ? at + 1 : text;
	struct addr addr;

	if (at &&
	    (name_len == 0 || name_len > HOST_LEN_MAX || strspn(text, HOST_CHARACTERS) != name_len))
		return false;
	return addr_parse(ip, 0, &addr) == OK && addr.port != 0 && addr.scope == 0;
}

/* Returns whether it has added the address. */
static bool add_learned(struct learned_addresses *list, const char *address)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (!strcmp(list->items[i], address))
			return false;
	if (list->count == LEARNED_ADDRESSES_MAX)
		return false;
	strcpy(list->items[list->count++], address);
	return true;
}

void learned_addresses_parse(const char *text, struct learned_addresses *out)
{
	char address[LEARNED_ADDRESS_SIZE];

	out->count = 0;
	for (struct bytes rest = bytes_str(text); rest.len > 0;) {
		const struct bytes item = bytes_trim(bytes_split(rest, ',', &rest), SEPARATORS);

		if (!bytes_to_string(item, address, sizeof(address)))
			continue;
		for (char *c = address; *c; c++)
			*c = (char)tolower((unsigned char)*c);
		if (is_learned_address(address))
			(void)add_learned(out, address);
	}
}

const char *learned_addresses_format(const struct learned_addresses *list,
				     char out[LEARNED_LIST_SIZE])
{
	out[0] = '\0';
	for (uint32_t i = 0; i < list->count; i++)
		text_append_item(out, LEARNED_LIST_SIZE, ",", list->items[i]);
	return out;
}

bool learned_addresses_update(struct learned_addresses *list, const char *current)
{
	char before[LEARNED_LIST_SIZE], after[LEARNED_LIST_SIZE];
	struct learned_addresses updated;
	uint32_t former_count = 0;

	learned_addresses_parse(current, &updated);
	if (updated.count == 0)
		return false;
	for (uint32_t i = 0; i < list->count && former_count < FORMER_KEPT_MAX; i++)
		former_count += add_learned(&updated, list->items[i]);
	(void)learned_addresses_format(list, before);
	*list = updated;
	return strcmp(before, learned_addresses_format(list, after)) != 0;
}

/* --- credentials --- */

static void format_digest(const uint8_t digest[crypto_hash_sha256_BYTES],
			  char out[REMOTE_FINGERPRINT_SIZE])
{
	sodium_bin2hex(stpcpy(out, FINGERPRINT_PREFIX), 2 * crypto_hash_sha256_BYTES + 1, digest,
		       crypto_hash_sha256_BYTES);
}

bool remote_fingerprint_parse(const char *text, char out[REMOTE_FINGERPRINT_SIZE])
{
	uint8_t digest[crypto_hash_sha256_BYTES];
	size_t len;

	if (!strncasecmp(text, FINGERPRINT_PREFIX, strlen(FINGERPRINT_PREFIX)))
		text += strlen(FINGERPRINT_PREFIX);
	if (sodium_hex2bin(digest, sizeof(digest), text, strlen(text), ":", &len, NULL) != 0 ||
	    len != sizeof(digest))
		return false;
	format_digest(digest, out);
	return true;
}

void remote_fingerprint_compute(struct bytes der, char out[REMOTE_FINGERPRINT_SIZE])
{
	uint8_t digest[crypto_hash_sha256_BYTES];

	crypto_hash_sha256(digest, der.data, der.len);
	format_digest(digest, out);
}

bool remote_token_is_valid(const char *token)
{
	for (const char *p = token; *p; p++)
		if (*p <= ' ' || *p > '~')
			return false;
	return strlen(token) < REMOTE_TOKEN_SIZE;
}

/* --- configuration --- */

enum err remote_config_encode(const struct remote_config *config, struct buffer *out)
{
	char addresses[REMOTE_LIST_SIZE];
	char learned[LEARNED_LIST_SIZE];
	struct pack p = pack_message(out, CONFIG_FIELDS + (config->follows ? FOLLOWING_FIELDS : 0));

	pack_str(&p, remote_addresses_format(&config->addresses, addresses));
	pack_str(&p, config->token);
	pack_str(&p, config->ca_file);
	pack_str(&p, config->fingerprint);
	pack_bool(&p, config->inspect);
	pack_str(&p, config->user);
	pack_str(&p, config->password);
	if (config->follows) {
		pack_str(&p, learned_addresses_format(&config->learned, learned));
		pack_str(&p, config->preferred);
	}
	return pack_end(&p);
}

enum err remote_config_decode(struct bytes body, struct remote_config *out)
{
	char addresses[REMOTE_LIST_SIZE], learned[LEARNED_LIST_SIZE] = "";
	struct unpack u;

	uint32_t n = unpack_begin(&u, body, CONFIG_FIELDS);
	unpack_str(&u, addresses, sizeof(addresses));
	unpack_str(&u, out->token, sizeof(out->token));
	unpack_str(&u, out->ca_file, sizeof(out->ca_file));
	unpack_str(&u, out->fingerprint, sizeof(out->fingerprint));
	out->inspect = unpack_bool(&u);
	unpack_str(&u, out->user, sizeof(out->user));
	unpack_str(&u, out->password, sizeof(out->password));
	out->follows = n >= CONFIG_FIELDS + FOLLOWING_FIELDS;
	out->preferred[0] = '\0';
	if (out->follows) {
		unpack_str(&u, learned, sizeof(learned));
		unpack_str(&u, out->preferred, sizeof(out->preferred));
		n -= FOLLOWING_FIELDS;
	}
	learned_addresses_parse(learned, &out->learned);
	if (remote_addresses_parse(addresses, &out->addresses) ||
	    !remote_token_is_valid(out->token))
		unpack_fail(&u, ERR_MALFORMED);
	return unpack_end(&u, n - CONFIG_FIELDS);
}

CODEC(remote_news, FIELD_STR(schedulers), FIELD_STR(answering));
