/* Explanations and remedies for connection failures. */
#include "net/transport/connect_hint.h"

#include <stdio.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/view.h"

enum connect_result connect_result_of_dial(enum err err)
{
	if (err == OK)
		return CONNECT_OK;
	if (err == ERR_NOT_FOUND)
		return CONNECT_NO_ROUTE;
	if (err == ERR_DENIED)
		return CONNECT_DENIED;
	if (err == ERR_FULL)
		return CONNECT_NO_RESOURCES;
	if (err == ERR_REFUSED)
		return CONNECT_REFUSED;
	return err == ERR_TIMEOUT ? CONNECT_TIMEOUT : CONNECT_HOST_UNREACHABLE;
}

enum connect_result connect_result_of_handshake(enum err channel_err)
{
	const bool is_rejection =
		channel_err == OK || channel_err == ERR_DENIED || channel_err == ERR_WRONG_CLUSTER;

	return is_rejection ? CONNECT_HANDSHAKE_REJECTED : CONNECT_OTHER_PROTOCOL;
}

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
	case CONNECT_DENIED:
		snprintf(hint.problem, sizeof(hint.problem),
			 "tcp: this machine does not permit the connection");
		snprintf(hint.fix, sizeof(hint.fix),
			 "Here: check the firewall, SELinux or AppArmor, and ip route get %s",
			 addr_ip_text(addr).s);
		return hint;
	case CONNECT_NO_RESOURCES:
		snprintf(hint.problem, sizeof(hint.problem),
			 "tcp: this machine has no file descriptor or memory for the connection");
		snprintf(hint.fix, sizeof(hint.fix),
			 "Here: raise LimitNOFILE in the systemd unit, or ulimit -n");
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
		snprintf(hint.fix, sizeof(hint.fix), "There: witan doctor; %s",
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
		snprintf(hint.fix, sizeof(hint.fix), "There: witan doctor");
		return hint;
	case CONNECT_HANDSHAKE_REJECTED:
		snprintf(hint.problem, sizeof(hint.problem),
			 "rejects this node's key: it has another key or cluster name, or is not "
			 "witan");
		snprintf(hint.fix, sizeof(hint.fix),
			 "Check the address, and give all nodes the same key");
		return hint;
	case CONNECT_OTHER_PROTOCOL:
		snprintf(
			hint.problem, sizeof(hint.problem),
			"tcp: answers in another protocol: it is not a node's private_port, or the "
			"versions are incompatible");
		snprintf(hint.fix, sizeof(hint.fix),
			 "There: `witan status` shows the address and port to use");
		return hint;
	case CONNECT_OK:
		break;
	}
	never("not a connection failure");
}

/* The default networks of Docker, Podman, libvirt, and of the NAT of VirtualBox and QEMU. */
static bool is_usually_behind_nat(struct addr addr)
{
	const struct cidr networks[] = {{addr_v4(172, 17, 0, 0, 0), 16},
					{addr_v4(10, 88, 0, 0, 0), 16},
					{addr_v4(192, 168, 122, 0, 0), 24},
					{addr_v4(10, 0, 2, 0, 0), 24}};

	for (size_t i = 0; i < sizeof(networks) / sizeof(networks[0]); i++)
		if (cidr_contains(networks[i], addr))
			return true;
	return false;
}

struct hint_text hint_describe_failure(enum connect_result result, struct addr addr)
{
	const struct connect_hint hint = hint_for_connect_error(result, addr);
	const bool is_silent = result == CONNECT_NO_ROUTE || result == CONNECT_HOST_UNREACHABLE ||
			       result == CONNECT_TIMEOUT;
	struct hint_text text = {""};

	if (addr_is_loopback(addr) && result == CONNECT_REFUSED) {
		text_append(text.s, sizeof(text.s),
			    "%s is this machine, and no node listens there. If you named another "
			    "machine, correct its line in /etc/hosts, or give its address",
			    addr_text(addr).s);
		return text;
	}
	text_append(text.s, sizeof(text.s), "%s %s. %s", addr_text(addr).s, hint.problem, hint.fix);
	/* The kernel reports a rule for outgoing packets like one on the other machine. */
	if (result == CONNECT_HOST_UNREACHABLE || result == CONNECT_TIMEOUT ||
	    result == CONNECT_REFUSED)
		text_append(text.s, sizeof(text.s), ". The firewall may also be this machine's");
	if (result == CONNECT_REFUSED)
		text_append(text.s, sizeof(text.s),
			    ". A node listens only where its `witan status` says; "
			    "private_ip_selector moves it to another network");
	if (is_silent && is_usually_behind_nat(addr))
		text_append(text.s, sizeof(text.s),
			    ". Such an address is usual for a container or VM behind NAT: forward "
			    "that node's ports, and set its advertise_ip to its host's address");
	return text;
}

bool hint_is_translated(struct addr own, struct addr source)
{
	return !addr_is_none(own) && own.family == source.family && !addr_ip_equal(own, source);
}

struct hint_text hint_describe_nat(struct addr peer, struct addr own, struct addr source)
{
	struct hint_text text = {""};

	text_append(
		text.s, sizeof(text.s),
		"this node is behind NAT: it is at %s, but %s sees it as %s. Unless the other "
		"nodes can reach %s, forward TCP ports %u, %u and %u and UDP ports %u and %u to "
		"it, and add --advertise_ip=%s; or use the host's network (docker run "
		"--network=host, a bridged VM, WSL's networkingMode=mirrored) or a VPN",
		addr_ip_text(own).s, addr_ip_text(peer).s, addr_ip_text(source).s,
		addr_ip_text(own).s, own.port, own.port + VIEW_PORT_STEP,
		own.port + 2 * VIEW_PORT_STEP, own.port + VIEW_PORT_STEP,
		own.port + 2 * VIEW_PORT_STEP, addr_ip_text(source).s);
	return text;
}
