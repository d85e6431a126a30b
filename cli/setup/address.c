#include "cli/setup/address.h"

#include <stdio.h>

#include "cli/base/command.h"
#include "core/proto/rpc.h"
#include "net/os/interfaces.h"

enum err address_look(const struct config *c, struct addr *out, char text[SELECT_TEXT_MAX])
{
	struct interface seen[INTERFACES_MAX];
	struct cidr range[CIDRS_MAX];
	struct select s = {.seen = seen, .ranges = range, .seen_count = interfaces_list(seen)};
	struct bytes item;

	for (const char *at = c->private_ip_selector;
	     config_item(&at, &item) && s.range_count < CIDRS_MAX;) {
		char one[ADDR_TEXT_LEN];
		snprintf(one, sizeof(one), "%.*s", (int)item.len, (const char *)item.at);
		if (cidr_parse(one, &range[s.range_count]) == OK)
			s.range_count++;
	}
	enum err err = select_private(&s, out, text);
	out->port = (uint16_t)c->private_port;
	return err;
}

int address_choose(const struct config *c, struct addr *out)
{
	char text[SELECT_TEXT_MAX];

	if (address_look(c, out, text) != OK)
		return fail(EXIT_CONFIG, "%s", text);
	if (text[0])
		fprintf(stderr, "witan: %s\n", text);
	return EXIT_GOOD;
}
