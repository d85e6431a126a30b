/* Explanations and remedies for connection failures, for the agent, `doctor` and `join`. */
#pragma once

#include "core/base/addr.h"
#include "core/base/err.h"

#define HINT_TEXT_MAX 256u

/* How far a connection attempt got. Each result calls for different advice. */
enum connect_result {
	CONNECT_OK,
	CONNECT_NO_ROUTE,
	CONNECT_DENIED,             /* by this machine */
	CONNECT_NO_RESOURCES,       /* on this machine */
	CONNECT_HOST_UNREACHABLE,   /* the host is down, or a firewall rejects */
	CONNECT_REFUSED,            /* nothing listens, or a firewall rejects */
	CONNECT_TIMEOUT,            /* the host is down, or a firewall drops */
	CONNECT_HANDSHAKE_TIMEOUT,  /* connected, but the peer sent nothing */
	CONNECT_HANDSHAKE_REJECTED, /* the peer does not accept our key */
	CONNECT_OTHER_PROTOCOL,     /* the peer's response is no handshake that we know */
};

/* Why a TCP connection was not established. See err_from_dial_errno() for the local errors. */
enum connect_result connect_result_of_dial(enum err err);
/* Why a handshake failed. `channel_err` is OK if the peer closed the connection without a response. */
enum connect_result connect_result_of_handshake(enum err channel_err);

struct connect_hint {
	char problem[HINT_TEXT_MAX]; /* printed after the address */
	char fix[HINT_TEXT_MAX];     /* the command to run, and on which machine */
};

struct connect_hint hint_for_connect_error(enum connect_result result, struct addr addr);

/* The commands that open a port: `sudo ufw allow 8081/tcp, or ...`. `protocol` is tcp or udp. */
struct firewall_hint {
	char s[128];
};
struct firewall_hint hint_open_port(uint16_t port, const char *protocol);

struct hint_text {
	char s[3 * HINT_TEXT_MAX];
};

/* The address, the problem and its remedies in one line, for a node that wants to join `addr`. */
struct hint_text hint_describe_failure(enum connect_result result, struct addr addr);
/* Whether NAT has changed our address `own` to `source`. Either may be unknown. */
bool hint_is_translated(struct addr own, struct addr source);
struct hint_text hint_describe_nat(struct addr peer, struct addr own, struct addr source);
