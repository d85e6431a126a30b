#include "cli/doctor/hints.h"

#include <stdio.h>

#include "core/base/must.h"

struct firewall_text firewall_open(uint16_t port, const char *kind)
{
	struct firewall_text t;

	snprintf(t.s, sizeof(t.s), "sudo ufw allow %u/%s, or sudo firewall-cmd --add-port=%u/%s",
		 port, kind, port, kind);
	return t;
}

struct reach_text reach_explain(enum reach reach, struct addr at)
{
	struct reach_text t = {0};

	switch (reach) {
	case REACH_ROUTE:
		snprintf(t.what, sizeof(t.what), "tcp: this machine's network knows no way there");
		snprintf(t.fix, sizeof(t.fix), "Here: ip route get %s", addr_ip_text(at).s);
		return t;
	case REACH_HOST:
		snprintf(
			t.what, sizeof(t.what),
			"tcp: no route to host: the machine is off, the address is not its own, or "
			"its firewall rejects");
		snprintf(t.fix, sizeof(t.fix), "There: %s", firewall_open(at.port, "tcp").s);
		return t;
	case REACH_REFUSED:
		snprintf(t.what, sizeof(t.what),
			 "tcp: connection refused: the machine answers, but nothing listens there, "
			 "or its firewall rejects");
		snprintf(t.fix, sizeof(t.fix), "There: systemctl status scheduler worker; %s",
			 firewall_open(at.port, "tcp").s);
		return t;
	case REACH_SILENT:
		snprintf(t.what, sizeof(t.what),
			 "tcp: timeout, nothing came back: the machine is off, the address is not "
			 "its own, or a firewall drops");
		snprintf(t.fix, sizeof(t.fix), "There: %s", firewall_open(at.port, "tcp").s);
		return t;
	case REACH_MUTE:
		snprintf(t.what, sizeof(t.what),
			 "tcp: connected, but nothing was answered: the node hangs, or it is none");
		snprintf(t.fix, sizeof(t.fix), "There: journalctl -u scheduler -u worker");
		return t;
	case REACH_GOOD:
	case REACH_NAME:
	case REACH_SHUT:
		break;
	}
	never("the caller knows more");
}
