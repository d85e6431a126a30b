#include "core/config/host_spec.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"

static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";

enum err target_parse(const char *text, uint16_t port, struct target *out)
{
	const char *colon = strrchr(text, ':');
	size_t len = colon ? (size_t)(colon - text) : strlen(text);
	struct target t = {.port = port};
	uint32_t given = port;

	must(port != 0);
	if (addr_parse(text, port, &t.addr) == OK) {
		t.port = t.addr.port;
		*out = t;
		return OK;
	}
	if (colon && (text_to_u32(colon + 1, &given) != OK || given < 1 || given > 65535))
		return ERR_MALFORMED;
	if (len == 0 || len > CONFIG_HOST_MAX || strspn(text, letters) != len)
		return ERR_MALFORMED;
	/* Only digits and dots that are no address: a name can not end so, a slip can. */
	if (strspn(text, "0123456789.") == len)
		return ERR_MALFORMED;
	if (text[0] == '_' && colon)
		return ERR_MALFORMED; /* its records bring the port */
	memcpy(t.name, text, len);
	t.port = text[0] == '_' ? 0 : (uint16_t)given;
	*out = t;
	return OK;
}

bool target_same(const struct target *a, const struct target *b)
{
	return strcmp(a->name, b->name) == 0 && a->port == b->port && addr_same(a->addr, b->addr);
}

bool target_is_service(const struct target *t)
{
	return t->name[0] == '_';
}

struct target_text target_text(const struct target *t)
{
	struct target_text text;

	if (t->name[0] == '\0')
		(void)snprintf(text.s, sizeof(text.s), "%s", addr_text(t->addr).s);
	else if (target_is_service(t))
		(void)snprintf(text.s, sizeof(text.s), "%s", t->name);
	else
		(void)snprintf(text.s, sizeof(text.s), "%s:%u", t->name, t->port);
	return text;
}
