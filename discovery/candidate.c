/* Candidate address checks and NOTIFY_CANDIDATE. */
#include "discovery/candidate.h"

#include <sodium.h>

#include "core/base/must.h"
#include "core/proto/node_info.h"

bool candidate_is_self(const struct discovery_config *config, struct addr addr)
{
	uint32_t port_offset = (uint32_t)addr.port - config->self.port;

	return addr_ip_equal(addr, config->self) &&
	       (port_offset == 0 || port_offset == VIEW_PORT_STEP ||
		port_offset == 2 * VIEW_PORT_STEP);
}

bool candidate_is_dialable(struct addr addr)
{
	if (addr.port == 0 || addr_is_none(addr))
		return false;
	if (addr.family == ADDR_V4)
		return addr.ip[0] != 0 && addr.ip[0] < 224;
	return !sodium_is_zero(addr.ip, sizeof(addr.ip)) && addr.ip[0] != 0xff;
}

void candidate_emit(const struct discovery_config *config, struct addr addr, uint8_t roles,
		    struct outbox *outbox)
{
	struct notification notification = {.kind = NOTIFY_CANDIDATE,
					    .candidate = {.view = VIEW_ALL, .addr = addr}};

	must(!candidate_is_self(config, addr));
	must(addr.port != 0);

	outbox_notify(outbox, &notification);
	if (!(config->roles & roles & ROLE_SCHEDULER))
		return;
	notification.candidate.view = VIEW_SCHEDULERS;
	outbox_notify(outbox, &notification);
}
