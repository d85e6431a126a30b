/* What a data directory tells about the node's last start. The file node.address holds
 *
 *     ADVERTISED ADDRESS [chosen] [selected]
 *
 * "chosen" is the opposite of is_inherited: an older record has only the addresses, and the
 * oldest data directories have none. */
#pragma once

#include "core/base/addr.h"
#include "gossip/persist_codec.h"

struct address_choice {
	bool is_inherited; /* from a release that did not follow the route to the seeds */
	bool is_selected;  /* private_ip_selector was set */
};

struct last_start {
	struct addr advertised; /* none if unknown */
	struct addr addr;       /* the private address; none if unknown */
	struct address_choice choice;
	struct saved_view view; /* of all nodes */
};

/* Parts that are missing, damaged or unreadable stay empty. */
struct last_start last_start_read(const char *data_dir);
void last_start_fini(struct last_start *last);
/* A node must start on a full disk, so a failure is ignored. The next start tries again. */
void last_start_write(const char *data_dir, struct addr advertised, struct addr addr,
		      struct address_choice choice);
