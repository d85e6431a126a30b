/* Parsing and formatting of seed addresses, host names and SRV names. */
#include "core/config/host_spec.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_value.h"

static const char name_chars[] =
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";

enum err host_spec_parse(const char *text, uint16_t default_port, struct host_spec *out)
{
	const char *colon = strrchr(text, ':');
	size_t len = colon ? (size_t)(colon - text) : strlen(text);
	struct host_spec spec = {.port = default_port};
	uint32_t port = default_port;

	must(default_port != 0);
	if (addr_parse(text, default_port, &spec.addr) == OK) {
		spec.port = spec.addr.port;
		*out = spec;
		return OK;
	}
	if (colon && (text_to_u32(colon + 1, &port) != OK || port < 1 || port > 65535))
		return ERR_MALFORMED;
	if (len == 0 || len > CONFIG_HOST_MAX || strspn(text, name_chars) != len)
		return ERR_MALFORMED;
	/* Only digits and dots: a mistyped IPv4 address, not a host name. */
	if (strspn(text, "0123456789.") == len)
		return ERR_MALFORMED;
	if (text[0] == '_' && colon)
		return ERR_MALFORMED; /* SRV records supply the port */
	memcpy(spec.name, text, len);
	spec.port = text[0] == '_' ? 0 : (uint16_t)port;
	*out = spec;
	return OK;
}

struct bytes host_list_line(struct bytes line)
{
	return text_plain(text_strip_comment(bytes_before(line, '#'), ";"));
}

bool host_spec_equal(const struct host_spec *a, const struct host_spec *b)
{
	return strcmp(a->name, b->name) == 0 && a->port == b->port && addr_equal(a->addr, b->addr);
}

bool host_spec_is_srv(const struct host_spec *spec)
{
	return spec->name[0] == '_';
}

struct host_spec_text host_spec_text(const struct host_spec *spec)
{
	struct host_spec_text text;

	if (spec->name[0] == '\0')
		(void)snprintf(text.s, sizeof(text.s), "%s", addr_text(spec->addr).s);
	else if (host_spec_is_srv(spec))
		(void)snprintf(text.s, sizeof(text.s), "%s", spec->name);
	else
		(void)snprintf(text.s, sizeof(text.s), "%s:%u", spec->name, spec->port);
	return text;
}
