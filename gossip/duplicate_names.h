/* Warns when several machines use one name. Nodes on one machine share its host name by default, so
 * only different IP addresses count. */
#pragma once

#include <stdint.h>

#include "core/machine/outbox.h"
#include "gossip/member.h"

/* Log one warning for each shared name that an alive member has had only since `since_us`. */
void duplicate_names_warn(const struct member_table *table, uint64_t since_us,
			  struct outbox *outbox);
