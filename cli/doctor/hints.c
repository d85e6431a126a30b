/* Explanations and remedies for connection failures. */
#include "cli/doctor/hints.h"

#include <stdio.h>

#include "core/base/must.h"

struct firewall_hint hint_open_port(uint16_t port, const char *protocol)
{
	struct firewall_hint hint;

	snprintf(hint.s, sizeof(hint.s),
		 "sudo ufw allow %u/%s, or sudo firewall-cmd --add-port=%u/%s", port, protocol,
		 port, protocol);
	return hint;
}

struct connect_hint hint_for_connect_error(enum connect_result result, struct addr addr)
{
	struct connect_hint hint = {0};

	switch (result) {
	case CONNECT_NO_ROUTE:
		snprintf(hint.problem, sizeof(hint.problem),
			 "tcp: network is unreachable from this machine");
		snprintf(hint.fix, sizeof(hint.fix), "Here: ip route get %s", addr_ip_text(addr).s);
		return hint;
	case CONNECT_HOST_UNREACHABLE:
		snprintf(hint.problem, sizeof(hint.problem),
			 "tcp: no route to host: the machine is off, the address is wrong, or a "
			 "firewall rejects the connection");
		snprintf(hint.fix, sizeof(hint.fix), "There: %s",
			 hint_open_port(addr.port, "tcp").s);
		return hint;
	case CONNECT_REFUSED:
		snprintf(hint.problem, sizeof(hint.problem),
			 "tcp: connection refused: nothing is listening on that port, or a "
			 "firewall rejects the connection");
		snprintf(hint.fix, sizeof(hint.fix), "There: systemctl status scheduler worker; %s",
			 hint_open_port(addr.port, "tcp").s);
		return hint;
	case CONNECT_TIMEOUT:
		snprintf(hint.problem, sizeof(hint.problem),
			 "tcp: timeout, nothing came back: the machine is off, the address is "
			 "wrong, or a firewall drops the packets");
		snprintf(hint.fix, sizeof(hint.fix), "There: %s",
			 hint_open_port(addr.port, "tcp").s);
		return hint;
	case CONNECT_HANDSHAKE_TIMEOUT:
		snprintf(hint.problem, sizeof(hint.problem),
			 "tcp: connected, but got no response: the node is hung, or another "
			 "program has the port");
		snprintf(hint.fix, sizeof(hint.fix), "There: journalctl -u scheduler -u worker");
		return hint;
	case CONNECT_OK:
	case CONNECT_UNKNOWN_HOST:
	case CONNECT_HANDSHAKE_REJECTED:
		break;
	}
	never("not a network-level connection failure");
}
