/* Applies private_ip_selector to this machine's interfaces. */
#include "cli/setup/address.h"

#include <stdio.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "core/proto/rpc.h"
#include "net/os/interfaces.h"

static enum err select_interface(const struct config *c, const struct interface *lost,
				 struct interface *out, char text[PRIVATE_ADDRESS_TEXT_MAX])
{
	struct interface *interfaces;
	const uint32_t interface_count = interfaces_list(&interfaces);
	struct cidr ranges[CIDRS_MAX];
	struct private_address_input selection = {.interfaces = interfaces,
						  .ranges = ranges,
						  .lost = lost,
						  .interface_count = interface_count};
	struct bytes item;

	for (const char *cursor = c->private_ip_selector;
	     config_next_item(&cursor, &item) && selection.range_count < CIDRS_MAX;) {
		char range_text[ADDR_TEXT_LEN];
		snprintf(range_text, sizeof(range_text), "%.*s", BYTES_ARG(item));
		if (cidr_parse(range_text, &ranges[selection.range_count]) == OK)
			selection.range_count++;
	}
	enum err err = private_address_select(&selection, out, text);
	free(interfaces);
	out->addr.port = (uint16_t)c->private_port;
	return err;
}

enum err address_select(const struct config *c, struct addr *out,
			char text[PRIVATE_ADDRESS_TEXT_MAX])
{
	struct interface selected = {0};
	enum err err = select_interface(c, NULL, &selected, text);

	*out = selected.addr;
	return err;
}

enum err address_select_bindable(const struct config *c, const struct interface *lost,
				 struct interface *out, char text[PRIVATE_ADDRESS_TEXT_MAX])
{
	enum err err = select_interface(c, lost, out, text);

	if (err != OK || interfaces_have_addr(out->addr))
		return err;
	snprintf(text, PRIVATE_ADDRESS_TEXT_MAX,
		 "%s (%s) has not passed duplicate address detection", addr_ip_text(out->addr).s,
		 out->name);
	return ERR_NOT_FOUND;
}

int address_select_or_report(const struct config *c, struct addr *out)
{
	char text[PRIVATE_ADDRESS_TEXT_MAX];

	if (address_select(c, out, text) != OK)
		return fail(EXIT_CONFIG, "%s", text);
	if (text[0])
		fprintf(stderr, "witan: %s\n", text);
	return EXIT_OK;
}
