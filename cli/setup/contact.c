/* Finds a node of an invite's cluster, or says why there is none. */
#include "cli/setup/contact.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cli/setup/address.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "net/os/interfaces.h"
#include "net/os/systemd.h"
#include "net/uv/discovery_check.h"

#define CONNECT_TIMEOUT_MS 3000
#define HOST_ADDRESSES_MAX 8u

void contact_set_error(struct contact_search *search, const char *format, ...)
{
	va_list arguments;

	if (search->error[0])
		return;
	va_start(arguments, format);
	vsnprintf(search->error, sizeof(search->error), format, arguments);
	va_end(arguments);
	text_sanitize(search->error, false);
}

/* --- one address --- */

/* `from` is our source address, and `note` any warning about its choice. */
static void explain_failure(struct contact_search *search, enum connect_result result,
			    struct addr addr, struct addr from, const char *note)
{
	const char *cluster = search->invite->ring.cluster;
	const struct addr source = interfaces_route_source(addr);
	const bool is_local = addr_ip_equal(source, addr);
	/* Any answer shows that our own address is not the cause. */
	const bool is_unanswered = result == CONNECT_NO_ROUTE ||
				   result == CONNECT_HOST_UNREACHABLE || result == CONNECT_TIMEOUT;

	if (result == CONNECT_HANDSHAKE_REJECTED && search->invite->is_secure)
		contact_set_error(
			search,
			"%s is not a member of the cluster \"%s\" that issued the invite; "
			"check the address",
			addr_text(addr).s, cluster);
	else if (result == CONNECT_HANDSHAKE_REJECTED)
		contact_set_error(
			search,
			"%s does not know the invite's key: it is not a member of cluster "
			"\"%s\", or the key has changed; get a new invite",
			addr_text(addr).s, cluster);
	else if (result == CONNECT_REFUSED && is_local && !addr_is_loopback(addr))
		contact_set_error(
			search,
			"%s is this machine's own address, and no node listens there. If the other "
			"machine has it too, as VMs and containers behind NAT do, set "
			"private_ip_selector there to a network that both are on, and get a new "
			"invite",
			addr_text(addr).s);
	else if (!is_unanswered)
		contact_set_error(search, "%s", hint_describe_failure(result, addr).s);
	else if (search->config->private_ip_selector[0] && from.family == addr.family &&
		 !addr_is_none(source) && !addr_ip_equal(from, source))
		contact_set_error(search, "%s. Here: check private_ip_selector, which selects %s",
				  hint_describe_failure(result, addr).s, addr_ip_text(from).s);
	else
		contact_set_error(search, "%s%s%s", hint_describe_failure(result, addr).s,
				  note[0] ? ". Here: " : "", note);
}

bool contact_open(struct contact_search *search, const struct identity *identity, struct addr addr,
		  struct remote *remote)
{
	char note[PRIVATE_ADDRESS_TEXT_MAX] = "";
	struct interface own = {.addr = search->fixed_addr};
	enum connect_result result;

	systemd_notify_watchdog();
	if (addr_is_none(own.addr) &&
	    address_select_for_peer(search->config, addr, &own, note) != OK)
		own.addr = (struct addr){0};
	if (search->invite->is_secure)
		result = remote_open_enrolment(remote, search->invite, identity, own.addr, addr,
					       CONNECT_TIMEOUT_MS);
	else
		result = remote_open(remote, &search->invite->ring, own.addr, addr,
				     CONNECT_TIMEOUT_MS);
	search->was_answered |= result == CONNECT_OK || result == CONNECT_HANDSHAKE_REJECTED;
	if (result != CONNECT_OK)
		explain_failure(search, result, addr, own.addr, note);
	return result == CONNECT_OK;
}

/* --- the sources of addresses --- */

static bool try_invite_addresses(struct contact_search *search,
				 const struct discovery_check_options *options)
{
	const char *hosts = search->invite->address;
	char host[INVITE_TEXT_MAX];

	for (struct bytes item; config_next_item(&hosts, &item);) {
		struct addr addrs[HOST_ADDRESSES_MAX];

		bytes_to_string(item, host, sizeof(host));
		const uint32_t count =
			remote_resolve(host, INVITE_DEFAULT_PORT, addrs, HOST_ADDRESSES_MAX);

		systemd_notify_watchdog();
		if (count == 0)
			contact_set_error(search, "%s: no such host", host);
		for (uint32_t i = 0; i < count; i++)
			if (options->accept(options->context, addrs[i]))
				return true;
	}
	return false;
}

static void explain_no_candidate(struct contact_search *search, struct addr own,
				 const struct discovery_check_result *result)
{
	const struct config *c = search->config;
	char reason[LOG_LINE_MAX] = "";

	if (result->warning[0])
		text_append(reason, sizeof(reason), "%s; ", result->warning);
	else if (result->rejected_err == ERR_WRONG_KEY && !search->invite->is_secure)
		text_append(
			reason, sizeof(reason),
			"%s has that cluster name but another key, so get a new invite there; or ",
			addr_ip_text(result->rejected_addr).s);
	else if (config_discovery(c) & DISCOVER_STORE)
		text_append(reason, sizeof(reason),
			    "no other node is registered in the database; the schedulers need "
			    "discovery = store too, or ");
	else if (config_discovery(c) & DISCOVER_MULTICAST)
		text_append(reason, sizeof(reason),
			    "nobody answered multicast from %s, which VPNs, clouds and NAT do not "
			    "carry; on a LAN, run on both machines: %s; elsewhere, ",
			    addr_ip_text(own).s,
			    hint_open_port((uint16_t)c->multicast_port, "udp").s);
	contact_set_error(search,
			  "discovery found no node of cluster \"%s\": %suse the whole invite, with "
			  "its @address, or name a member with --seeds",
			  search->invite->ring.cluster, reason);
}

static bool try_discovery(struct contact_search *search, struct discovery_check_options *options)
{
	char text[PRIVATE_ADDRESS_TEXT_MAX];
	struct discovery_check_result result = {0};

	systemd_notify_watchdog();
	options->addr = search->fixed_addr;
	if (addr_is_none(options->addr) &&
	    address_select(search->config, &options->addr, text) != OK) {
		contact_set_error(search, "%s", text);
		return false;
	}
	if (config_discovery(search->config) & ~(uint32_t)DISCOVER_NONE) {
		(void)!discovery_check_run(options, &result);
		buffer_fini(&result.listing);
	}
	if (!result.accepted)
		explain_no_candidate(search, options->addr, &result);
	return result.accepted;
}

void contact_warn_unused_settings(const struct config *c)
{
	static const struct {
		enum setting_id setting;
		enum config_discovery mechanism;
		const char *name;
	} selectors[] = {
		{SETTING_discovery_exec, DISCOVER_EXEC, "exec"},
		{SETTING_aws_tags, DISCOVER_AWS, "aws"},
		{SETTING_aws_service, DISCOVER_AWS, "aws"},
		{SETTING_gcp_labels, DISCOVER_GCP, "gcp"},
		{SETTING_azure_tags, DISCOVER_AZURE, "azure"},
		{SETTING_azure_scale_set, DISCOVER_AZURE, "azure"},
		{SETTING_kubernetes_service, DISCOVER_KUBERNETES, "kubernetes"},
		{SETTING_kubernetes_pods, DISCOVER_KUBERNETES, "kubernetes"},
	};

	for (size_t i = 0; i < sizeof(selectors) / sizeof(*selectors); i++)
		if (c->origin[selectors[i].setting] != ORIGIN_DEFAULT &&
		    !(c->discovery & selectors[i].mechanism))
			fprintf(stderr, "witan: warning: %s has no effect without --discovery=%s\n",
				config_setting(selectors[i].setting)->name, selectors[i].name);
}

bool contact_search_run(struct contact_search *search, uint32_t discovery_ms,
			bool (*accept)(void *context, struct addr addr), void *context)
{
	struct discovery_check_options options = {.config = search->config,
						  .keyring = &search->invite->ring,
						  .wait_ms = discovery_ms,
						  .accept = accept,
						  .context = context};

	search->error[0] = '\0';
	search->used_discovery = false;
	search->was_answered = false;
	if (try_invite_addresses(search, &options))
		return true;
	search->used_discovery = true;
	if (try_discovery(search, &options))
		return true;
	if (search->invite->address[0] && !search->was_answered)
		text_append(search->error, sizeof(search->error),
			    ". If the invite's machines have been replaced, name a current member "
			    "with --seeds");
	return false;
}
