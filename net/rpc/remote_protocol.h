/* The protocol between the CLI and its HTTPS client (net/https_client), and the syntax of its addresses.
 *
 * They exchange the frames of the local socket. Request id REMOTE_SESSION_ID stands for the session:
 * the CLI first sends a remote_config under it, and the HTTPS client responds once it has chosen a
 * scheduler. An error under that id, then or later, ends the session. */
#pragma once

#include <linux/limits.h>

#include "core/base/limits.h"
#include "core/proto/rpc.h"

#define HTTPS_CLIENT_ARGUMENT "relay" /* argv[1] of witan-fetch */
#define REMOTE_SESSION_ID     0u
/* Twice the schedulers that `witan dev` can start; real clusters have three or five. */
#define REMOTE_ADDRESSES_MAX 32u
/* The longest DNS name, a port and the NUL. */
#define REMOTE_ADDRESS_SIZE 260u
#define REMOTE_LIST_SIZE    (REMOTE_ADDRESSES_MAX * REMOTE_ADDRESS_SIZE)
/* Several times the length of the tokens that witan issues. */
#define REMOTE_TOKEN_SIZE 512u
/* The longest password, a carriage return and the NUL. */
#define REMOTE_PASSWORD_SIZE 1026u
/* `sha256:`, 64 hex digits and the NUL. */
#define REMOTE_FINGERPRINT_SIZE 72u

/* Each item is a lower-case HOST:PORT or [IPV6]:PORT. There are no duplicates. */
struct remote_addresses {
	char items[REMOTE_ADDRESSES_MAX][REMOTE_ADDRESS_SIZE];
	uint32_t count;
};

/* At most one of `ca_file` and `fingerprint` is set. With neither, the system's CAs are trusted. */
struct remote_config {
	struct remote_addresses addresses;
	char token[REMOTE_TOKEN_SIZE];
	char ca_file[PATH_MAX];
	char fingerprint[REMOTE_FINGERPRINT_SIZE];
	/* Carry no RPCs; respond with the fingerprint of whichever CA the server presents. */
	bool inspect;
	/* If set, carry no RPCs; log in, and respond with the new token. */
	char user[NAME_MAX_LEN + 1];
	char password[REMOTE_PASSWORD_SIZE];
};

/* Parse hosts, HOST:PORT pairs and https URLs, separated by commas or white space. The default port
 * is 8080, but 443 in a URL. Returns NULL, or a static description of the problem. */
const char *remote_addresses_parse(const char *text, struct remote_addresses *out);
const char *remote_addresses_format(const struct remote_addresses *list,
				    char out[REMOTE_LIST_SIZE]);
bool remote_addresses_contain(const struct remote_addresses *list, const char *address);

/* Normalize a SHA-256 digest in hex, with or without the `sha256:` prefix and colons. */
bool remote_fingerprint_parse(const char *text, char out[REMOTE_FINGERPRINT_SIZE]);
void remote_fingerprint_compute(struct bytes der, char out[REMOTE_FINGERPRINT_SIZE]);

/* Whether the token fits, and is safe in an HTTP header. */
bool remote_token_is_valid(const char *token);

MUST_USE enum err remote_config_encode(const struct remote_config *config, struct buffer *out);
MUST_USE enum err remote_config_decode(struct bytes body, struct remote_config *out);
