/* Finds a scheduler, and exchanges an invite for credentials. */
#include "cli/setup/enrol.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/local.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "net/os/systemd.h"
#include "net/uv/discovery_check.h"

#define CONNECT_TIMEOUT_MS 3000
#define REQUEST_TIMEOUT_MS 10000
/* With the grace for DNS, this stays below the units' watchdog timeout. */
#define DISCOVERY_WAIT_MS  8000u
#define HOST_ADDRESSES_MAX 8u

/* Keeps the first error, which concerns the address that the user chose. */
__attribute__((format(printf, 2, 3))) static void set_error(struct enrol *e, const char *format,
							    ...)
{
	va_list arguments;

	if (e->error[0])
		return;
	va_start(arguments, format);
	vsnprintf(e->error, sizeof(e->error), format, arguments);
	va_end(arguments);
	text_sanitize(e->error, false);
}

static void clear_error(struct enrol *e)
{
	e->error[0] = '\0';
	e->failed_result = CONNECT_OK;
}

static bool open_link(struct enrol *e, const struct identity *identity, struct addr addr,
		      struct remote *remote)
{
	systemd_notify_watchdog();
	const enum connect_result result = remote_open_enrolment(
		remote, e->invite, identity, e->local_addr, addr, CONNECT_TIMEOUT_MS);

	if (result == CONNECT_HANDSHAKE_REJECTED) {
		set_error(e,
			  "%s is not a member of the cluster \"%s\" that issued the invite; check "
			  "the address",
			  addr_text(addr).s, e->invite->ring.cluster);
	} else if (result != CONNECT_OK && !e->error[0]) {
		set_error(e, "cannot connect to %s", addr_text(addr).s);
		e->failed_addr = addr;
		e->failed_result = result;
	}
	return result == CONNECT_OK;
}

/* --- Finding a scheduler --- */

/* Returns true, and selects it, if the member at `addr` is a scheduler. */
static bool ask_member(struct enrol *e, struct addr addr, struct enrol_info *info)
{
	bool is_scheduler = false;
	struct remote remote;
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	*info = (struct enrol_info){0};
	if (!open_link(e, NULL, addr, &remote))
		return false;
	if (remote_call(&remote, RPC_ENROL_INFO, id_none, RPC_NO_ARGUMENTS, CONNECT_TIMEOUT_MS,
			&body) != EXIT_OK) {
		set_error(e, "%s: %s", addr_text(addr).s, remote.error);
	} else if (enrol_info_decode(buffer_bytes(&body), info) != OK) {
		set_error(e, "cannot decode the response of %s", addr_text(addr).s);
	} else if (info->store[0] &&
		   (remote.channel.peer_hello.certificate.roles & ROLE_SCHEDULER)) {
		is_scheduler = true;
		/* A seed may name a gossip port. */
		e->scheduler = addr_with_port(addr, remote.channel.peer_hello.port);
		e->info = *info;
	} else if (info->addr_count == 0) {
		set_error(e, "the worker at %s knows no running scheduler", addr_text(addr).s);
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

static bool try_invite_addresses(struct enrol *e)
{
	char hosts[INVITE_TEXT_MAX], *rest = NULL;

	memcpy(hosts, e->invite->address, sizeof(hosts));
	for (const char *host = strtok_r(hosts, ",", &rest); host;
	     host = strtok_r(NULL, ",", &rest)) {
		struct addr addrs[HOST_ADDRESSES_MAX];
		const uint32_t count =
			remote_resolve(host, INVITE_DEFAULT_PORT, addrs, HOST_ADDRESSES_MAX);

		systemd_notify_watchdog();
		if (count == 0)
			set_error(e, "%s: no such host", host);
		for (uint32_t i = 0; i < count; i++)
			if (try_member(e, addrs[i]))
				return true;
	}
	return false;
}

static bool try_discovery(struct enrol *e)
{
	const struct discovery_check_options options = {.config = e->config,
							.keyring = &e->invite->ring,
							.addr = e->local_addr,
							.wait_ms = DISCOVERY_WAIT_MS,
							.accept = try_member,
							.context = e};
	struct discovery_check_result result = {0};

	systemd_notify_watchdog();
	if (config_discovery(e->config) != 0) {
		(void)!discovery_check_run(&options, &result);
		buffer_fini(&result.listing);
	}
	if (!result.accepted)
		set_error(e, "discovery found no node of cluster \"%s\": %s",
			  e->invite->ring.cluster,
			  result.warning[0] ? result.warning
					    : "use the whole invite, with its @address, or name a "
					      "member with --seeds");
	return result.accepted;
}

int enrol_find_scheduler(struct enrol *e)
{
	clear_error(e);
	e->used_discovery = !try_invite_addresses(e);
	return !e->used_discovery || try_discovery(e) ? EXIT_OK : EXIT_UNAVAILABLE;
}

/* --- Redeeming the invite --- */

static int exchange(struct enrol *e, struct remote *remote, uint8_t roles, struct credentials *out)
{
	struct credentials_request request = {
		.roles = roles, .invite = bytes_of(e->invite->secret, sizeof(e->invite->secret))};
	struct buffer arguments = BUFFER_INIT(CREDENTIALS_MAX);
	struct buffer grant = BUFFER_INIT(CREDENTIALS_MAX);

	memcpy(request.key, remote->identity.public_key, sizeof(request.key));
	must_ok(credentials_request_encode(&request, &arguments));
	int code = remote_call(remote, RPC_CREDENTIALS, id_none, buffer_bytes(&arguments),
			       REQUEST_TIMEOUT_MS, &grant);

	clear_error(e);
	if (code != EXIT_OK) {
		set_error(e, "%s", remote->error);
	} else if (credentials_grant_decode(buffer_bytes(&grant), e->invite->ca_key, request.key,
					    out) != OK) {
		set_error(e, "%s sent invalid credentials", addr_text(remote->addr).s);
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

	clear_error(e);
	/* The first scheduler may be cut off from the director. */
	for (uint32_t i = 0; i <= e->info.addr_count && client_is_retryable(code); i++) {
		struct remote remote;

		if (!open_link(e, identity, i == 0 ? e->scheduler : e->info.addrs[i - 1], &remote))
			continue;
		code = exchange(e, &remote, roles, out);
		remote_close(&remote);
	}
	return code;
}
