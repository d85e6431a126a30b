/* Reads from the text of nsswitch.conf where accounts and subordinate ids come from. Without I/O. */
#pragma once

#include "core/base/bytes.h"

/* These borrow from the text, and are empty if there is no such source. */
struct name_services {
	struct bytes
		directory;  /* a source of users or groups other than files, compat and systemd */
	struct bytes subid; /* a source of ranges other than /etc/subuid and /etc/subgid */
	bool uses_systemd;
};

struct name_services name_services_parse(struct bytes text);
