/* The protocol between the CLI and its HTTPS client (net/https_client), and the syntax of its addresses.
 *
 * They exchange the frames of the local socket. Request id REMOTE_SESSION_ID stands for the session:
 * the CLI first sends a remote_config under it, and the HTTPS client responds once it has chosen a
 * scheduler. An error under that id, then or later, ends the session. The body of a response under
 * REMOTE_NEWS_ID is a remote_news. */
#pragma once

#include <linux/limits.h>

#include "core/base/limits.h"
#include "core/proto/rpc.h"

#define HTTPS_CLIENT_ARGUMENT "relay" /* argv[1] of witan-fetch */
#define REMOTE_SESSION_ID     0u
#define REMOTE_NEWS_ID        UINT64_MAX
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

/* A scheduler that the cluster has named: IP:PORT, or NAME@IP:PORT if its certificate must be checked
 * for that name. */
#define LEARNED_ADDRESS_SIZE 320u
/* More than vote in any cluster, with the former ones that are kept. */
#define LEARNED_ADDRESSES_MAX 16u
#define LEARNED_LIST_SIZE     (LEARNED_ADDRESSES_MAX * LEARNED_ADDRESS_SIZE)

struct learned_addresses {
	char items[LEARNED_ADDRESSES_MAX][LEARNED_ADDRESS_SIZE];
	uint32_t count;
};

/* The HTTPS client's report of the header Witan-Schedulers. */
struct remote_news {
	char schedulers[LEARNED_LIST_SIZE];
	char answering[LEARNED_ADDRESS_SIZE]; /* the session's address, given or learned */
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
	/* If set, send remote_news, and fall back on `learned`. */
	bool follows;
	struct learned_addresses learned;
	/* One of either list that is tried first, so that not every command waits for dead ones. */
	char preferred[LEARNED_ADDRESS_SIZE];
	uint64_t preferred_since_s; /* wall time; not sent */
};

/* Parse hosts, HOST:PORT pairs and https URLs, separated by commas or white space. The default port
 * is 8080, but 443 in a URL. Returns NULL, or a static description of the problem. */
const char *remote_addresses_parse(const char *text, struct remote_addresses *out);
const char *remote_addresses_format(const struct remote_addresses *list,
				    char out[REMOTE_LIST_SIZE]);
bool remote_addresses_contain(const struct remote_addresses *list, const char *address);

/* Parse a comma-separated list. Skips what is no learned address, and whatever does not fit. */
void learned_addresses_parse(const char *text, struct learned_addresses *out);
const char *learned_addresses_format(const struct learned_addresses *list,
				     char out[LEARNED_LIST_SIZE]);
/* Put the `current` schedulers first, and keep a few of the others: one may only be restarting.
 * Returns whether the list has changed. */
bool learned_addresses_update(struct learned_addresses *list, const char *current);

/* Normalize a SHA-256 digest in hex, with or without the `sha256:` prefix and colons. */
bool remote_fingerprint_parse(const char *text, char out[REMOTE_FINGERPRINT_SIZE]);
void remote_fingerprint_compute(struct bytes der, char out[REMOTE_FINGERPRINT_SIZE]);

/* Whether the token fits, and is safe in an HTTP header. */
bool remote_token_is_valid(const char *token);

MUST_USE enum err remote_config_encode(const struct remote_config *config, struct buffer *out);
MUST_USE enum err remote_config_decode(struct bytes body, struct remote_config *out);
MUST_USE enum err remote_news_encode(const struct remote_news *news, struct buffer *out);
MUST_USE enum err remote_news_decode(struct bytes body, struct remote_news *out);
