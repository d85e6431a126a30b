/* The messages between a node and witan-http. The node sends its settings at start and on SIGHUP, and
 * the schedulers whenever they change. witan-http replies to the settings with its status, which is
 * also the response to RPC_HTTPS_STATUS. */
#pragma once

#include "core/base/limits.h"
#include "core/base/pack.h"

/* What witan-http inherits: a SOCK_SEQPACKET socket for these messages, and the TCP listener. */
enum { HTTPS_CONTROL_FD = 0, HTTPS_LISTENER_FD = 3 };

/* Each write to its stderr is logged as a warning, unless it starts with this. */
#define HTTPS_INFO_PREFIX "<6>"

/* A message of this length is a ping from the scheduler, which witan-http echoes. */
#define HTTPS_PING_LEN 1

/* This byte precedes an https_schedulers. No other message begins with it. */
#define HTTPS_SCHEDULERS_TAG 1

/* Any message, encoded. */
#define HTTPS_MESSAGE_MAX      16384u

#define HTTPS_FINGERPRINT_SIZE 72u
#define HTTPS_CA_PEM_SIZE      1024u
#define HTTPS_DNS_NAME_SIZE    254u
#define HTTPS_RELAY_KEY_SIZE   32u
/* More than vote in any cluster. */
#define HTTPS_SCHEDULERS_MAX 12u

struct https_settings {
	uint8_t ca_seed[32]; /* secret */
	char socket[CONFIG_SOCKET_MAX + 1];
	char name[NAME_MAX_LEN + 1];
	char names[4096 + 256]; /* comma-separated: the node's addresses, then public_names */
	char cert_file[CONFIG_PATH_MAX + 1];
	char key_file[CONFIG_PATH_MAX + 1];
	char proxies[1024 + 1]; /* public_proxies */
	/* Secret. See core/proto/https_relay.h. */
	uint8_t relay_key[HTTPS_RELAY_KEY_SIZE];
	bool is_relay; /* pass connections on to the schedulers; there is no `ca_seed` then */
};

/* Wire format. */
enum https_state { HTTPS_DISABLED, HTTPS_STARTING, HTTPS_LISTENING, HTTPS_FAILED };

struct https_status {
	enum https_state state;
	char url[ADDR_TEXT_LEN + 8];
	/* The cluster's CA; both are empty while public_cert_file is in use. The fingerprint is
	 * `sha256:` and the hash of the DER encoding in hex. */
	char fingerprint[HTTPS_FINGERPRINT_SIZE];
	char ca_pem[HTTPS_CA_PEM_SIZE];
	uint64_t expires_us; /* of the certificate in use */
	/* Why the listener failed or, if it is listening, why a setting was not applied. */
	char error[800];
	/* It could not start, but public_port is not set, so nobody may have wanted it. */
	bool failure_is_warning;
	/* A host name that public_cert_file is valid for. A generated certificate has the IP address. */
	char certified_name[HTTPS_DNS_NAME_SIZE];
	uint64_t relay_key_id; /* of the key whose relays it accepts, or 0 */
	bool is_relay;         /* not sent; a relay that works counts as HTTPS_DISABLED */
};

/* The arguments of RPC_HTTPS_STATUS, which may be left out. */
struct https_status_request {
	bool sender_has_changed; /* so its status is worth asking for again */
};

/* A scheduler that serves HTTPS. */
struct https_scheduler {
	struct addr addr;
	char certified_name[HTTPS_DNS_NAME_SIZE];
};

struct https_schedulers {
	struct https_scheduler items[HTTPS_SCHEDULERS_MAX];
	uint32_t count;
	uint64_t revision; /* not sent; increases with each change */
};

static inline bool https_status_expires_soon(const struct https_status *status, uint64_t wall_us)
{
	return status->expires_us < wall_us + UINT64_C(1000000) * 86400 * 7;
}

MUST_USE enum err https_settings_encode(const struct https_settings *settings, struct buffer *out);
MUST_USE enum err https_settings_decode(struct bytes body, struct https_settings *out);
MUST_USE enum err https_status_encode(const struct https_status *status, struct buffer *out);
MUST_USE enum err https_status_decode(struct bytes body, struct https_status *out);
MUST_USE enum err https_status_request_encode(const struct https_status_request *request,
					      struct buffer *out);
MUST_USE enum err https_status_request_decode(struct bytes body, struct https_status_request *out);
MUST_USE enum err https_schedulers_encode(const struct https_schedulers *list, struct buffer *out);
MUST_USE enum err https_schedulers_decode(struct bytes body, struct https_schedulers *out);
