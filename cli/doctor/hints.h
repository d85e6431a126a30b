/* Explanations and remedies for connection failures, shared by `witan doctor` and `witan join`. */
#pragma once

#include "cli/client/remote.h"

#define HINT_TEXT_MAX 256u

struct connect_hint {
	char problem[HINT_TEXT_MAX]; /* printed after the address */
	char fix[HINT_TEXT_MAX];     /* the command to run, and on which machine */
};

/* For network-level failures only. The caller explains an unresolved name or a rejected key. */
struct connect_hint hint_for_connect_error(enum connect_result result, struct addr addr);

/* The commands that open a port: `sudo ufw allow 8081/tcp, or ...`. `protocol` is tcp or udp. */
struct firewall_hint {
	char s[128];
};
struct firewall_hint hint_open_port(uint16_t port, const char *protocol);
