/* The protocol between the CLI and its HTTPS relay (net/relay), and the syntax of its addresses.
 *
 * They exchange the frames of the local socket. Request id RELAY_SESSION_ID stands for the session:
 * the CLI first sends a relay_config under it, and the relay responds once it has chosen a
 * scheduler. An error under that id, then or later, ends the session. */
#ifndef NET_RPC_RELAY_PROTOCOL_H
#define NET_RPC_RELAY_PROTOCOL_H

#include <linux/limits.h>

#include "core/base/limits.h"
#include "core/proto/rpc.h"

#define RELAY_ARGUMENT   "relay" /* argv[1] of witan-fetch */
#define RELAY_SESSION_ID 0u
/* Twice the schedulers that `witan dev` can start; real clusters have three or five. */
#define RELAY_ADDRESSES_MAX 32u
/* The longest DNS name, a port and the NUL. */
#define RELAY_ADDRESS_SIZE 260u
#define RELAY_LIST_SIZE    (RELAY_ADDRESSES_MAX * RELAY_ADDRESS_SIZE)
/* Several times the length of the tokens that witan issues. */
#define RELAY_TOKEN_SIZE 512u
/* The longest password, a carriage return and the NUL. */
#define RELAY_PASSWORD_SIZE 1026u
/* `sha256:`, 64 hex digits and the NUL. */
#define RELAY_FINGERPRINT_SIZE 72u

/* Each item is a lower-case HOST:PORT or [IPV6]:PORT. There are no duplicates. */
struct relay_addresses {
	char items[RELAY_ADDRESSES_MAX][RELAY_ADDRESS_SIZE];
	uint32_t count;
};

/* At most one of `ca_file` and `fingerprint` is set. With neither, the system's CAs are trusted. */
struct relay_config {
	struct relay_addresses addresses;
	char token[RELAY_TOKEN_SIZE];
	char ca_file[PATH_MAX];
	char fingerprint[RELAY_FINGERPRINT_SIZE];
	/* Relay nothing; respond with the fingerprint of whichever CA the server presents. */
	bool inspect;
	/* If set, relay nothing; log in, and respond with the new token. */
	char user[NAME_MAX_LEN + 1];
	char password[RELAY_PASSWORD_SIZE];
};

/* Parse hosts, HOST:PORT pairs and https URLs, separated by commas or white space. The default port
 * is 8080, but 443 in a URL. Returns NULL, or a static description of the problem. */
const char *relay_addresses_parse(const char *text, struct relay_addresses *out);
const char *relay_addresses_format(const struct relay_addresses *list, char out[RELAY_LIST_SIZE]);
bool relay_addresses_contain(const struct relay_addresses *list, const char *address);

/* Normalize a SHA-256 digest in hex, with or without the `sha256:` prefix and colons. */
bool relay_fingerprint_parse(const char *text, char out[RELAY_FINGERPRINT_SIZE]);
void relay_fingerprint_compute(struct bytes der, char out[RELAY_FINGERPRINT_SIZE]);

/* Whether the token fits, and is safe in an HTTP header. */
bool relay_token_is_valid(const char *token);

/* Whether the method only reads, so that it may be sent again, to any scheduler. */
bool relay_method_is_repeatable(enum rpc_method method);

MUST_USE enum err relay_config_encode(const struct relay_config *config, struct buffer *out);
MUST_USE enum err relay_config_decode(struct bytes body, struct relay_config *out);

#endif
