/* Finds a scheduler, and exchanges an invite for credentials. */
#include "cli/setup/enrol.h"

#include <string.h>

#include "cli/client/local.h"
#include "core/base/must.h"

#define INFO_TIMEOUT_MS    3000
#define REQUEST_TIMEOUT_MS 10000

/* --- Finding a scheduler --- */

/* Returns true, and selects it, if the member at `addr` is a scheduler. */
static bool ask_member(struct enrol *e, struct addr addr, struct enrol_info *info)
{
	bool is_scheduler = false;
	struct remote remote;
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	*info = (struct enrol_info){0};
	if (!contact_open(e->search, NULL, addr, &remote))
		return false;
	if (remote_call(&remote, RPC_ENROL_INFO, id_none, RPC_NO_ARGUMENTS, INFO_TIMEOUT_MS,
			&body) != EXIT_OK) {
		contact_set_error(e->search, "%s: %s", addr_text(addr).s, remote.error);
	} else if (enrol_info_decode(buffer_bytes(&body), info) != OK) {
		contact_set_error(e->search, "cannot decode the response of %s", addr_text(addr).s);
	} else if (info->store[0] &&
		   (remote.channel.peer_hello.certificate.roles & ROLE_SCHEDULER)) {
		is_scheduler = true;
		/* A seed may name a gossip port. */
		e->scheduler = addr_with_port(addr, remote.channel.peer_hello.port);
		e->info = *info;
		e->source = remote.channel.peer_hello.source;
	} else if (info->addr_count == 0) {
		contact_set_error(e->search, "the worker at %s knows no running scheduler",
				  addr_text(addr).s);
	}
	remote_close(&remote);
	return is_scheduler;
}

static bool try_member(void *context, struct addr addr)
{
	struct enrol *e = context;
	struct enrol_info referral, unused;

	if (ask_member(e, addr, &referral))
		return true;
	for (uint32_t i = 0; i < referral.addr_count; i++)
		if (ask_member(e, referral.addrs[i], &unused))
			return true;
	return false;
}

bool enrol_find_scheduler(struct enrol *e, uint32_t discovery_ms)
{
	return contact_search_run(e->search, discovery_ms, try_member, e);
}

bool enrol_scheduler_at(const struct enrol *e, uint32_t index, struct addr *out)
{
	if (index > e->info.addr_count)
		return false;
	*out = index == 0 ? e->scheduler : e->info.addrs[index - 1];
	return true;
}

/* --- Redeeming the invite --- */

static int exchange(struct enrol *e, struct remote *remote, uint8_t roles, struct credentials *out)
{
	struct credentials_request request = {
		.roles = roles,
		.or_spare = e->or_spare,
		.invite = bytes_of(e->search->invite->secret, sizeof(e->search->invite->secret))};
	struct buffer arguments = BUFFER_INIT(CREDENTIALS_MAX);
	struct buffer grant = BUFFER_INIT(CREDENTIALS_MAX);

	memcpy(request.key, remote->identity.public_key, sizeof(request.key));
	must_ok(credentials_request_encode(&request, &arguments));
	int code = remote_call(remote, RPC_CREDENTIALS, id_none, buffer_bytes(&arguments),
			       REQUEST_TIMEOUT_MS, &grant);

	e->search->error[0] = '\0';
	if (code != EXIT_OK) {
		contact_set_error(e->search, "%s", remote->error);
	} else if (credentials_grant_decode(buffer_bytes(&grant), e->search->invite->ca_key,
					    request.key, out) != OK) {
		contact_set_error(e->search, "%s sent invalid credentials",
				  addr_text(remote->addr).s);
		code = EXIT_ERROR;
	}
	credentials_buffer_fini(&arguments);
	credentials_buffer_fini(&grant);
	return code;
}

int enrol_request(struct enrol *e, const struct identity *identity, uint8_t roles,
		  struct credentials *out)
{
	int code = EXIT_UNAVAILABLE;
	struct addr addr;

	e->search->error[0] = '\0';
	/* The first scheduler may be cut off from the director. */
	for (uint32_t i = 0; client_is_retryable(code) && enrol_scheduler_at(e, i, &addr); i++) {
		struct remote remote;

		if (!contact_open(e->search, identity, addr, &remote))
			continue;
		code = exchange(e, &remote, roles, out);
		remote_close(&remote);
		if (code == EXIT_OK)
			e->scheduler = addr;
	}
	return code;
}
