/* Whom a list names, in a setting or a file: `10.0.0.1`, `[fd00::1]:8081`, `node.example.com:8081`, or a service whose
 * records bring the port, `_witan._tcp.example.com`. A name may end with a dot. */
#ifndef CORE_CONFIG_HOST_SPEC_H
#define CORE_CONFIG_HOST_SPEC_H

#include <stdbool.h>

#include "core/base/addr.h"
#include "core/base/limits.h"

struct target {
	char name[CONFIG_HOST_MAX + 1]; /* to be resolved; empty: `addr` it is */
	struct addr addr;
	uint16_t port; /* 0: a service */
};

struct target_text {
	char s[CONFIG_HOST_MAX + 8];
};

/* `port` where none is written. ERR_MALFORMED for all that is not of the form. */
MUST_USE enum err target_parse(const char *text, uint16_t port, struct target *out);
bool target_same(const struct target *a, const struct target *b);
bool target_is_service(const struct target *t);
struct target_text target_text(const struct target *t);

#endif
