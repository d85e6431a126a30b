/* One entry of a seed list or discovery file: `10.0.0.1`, `[fd00::1]:8081`,
 * `node.example.com:8081`, or an SRV name such as `_witan._tcp.example.com`. A name may end with a
 * dot. */
#pragma once

#include "core/base/addr.h"
#include "core/base/limits.h"

struct host_spec {
	char name[CONFIG_HOST_MAX + 1]; /* the name to resolve; empty if `addr` is set */
	struct addr addr;
	uint16_t port; /* 0 for an SRV name */
};

struct host_spec_text {
	char s[CONFIG_HOST_MAX + 8];
};

/* Returns ERR_MALFORMED for anything but the forms above. */
MUST_USE enum err host_spec_parse(const char *text, uint16_t default_port, struct host_spec *out);
bool host_spec_equal(const struct host_spec *a, const struct host_spec *b);
bool host_spec_is_srv(const struct host_spec *spec);
struct host_spec_text host_spec_text(const struct host_spec *spec);
/* The hosts on one line of a host list, for text_list_next(): the line without its comment. */
struct bytes host_list_line(struct bytes line);
