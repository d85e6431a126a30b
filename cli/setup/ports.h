/* Which ports are free. */
#ifndef CLI_SETUP_PORTS_H
#define CLI_SETUP_PORTS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"

/* Could a node listen there now? `type`: SOCK_STREAM or SOCK_DGRAM. */
bool port_is_free(int type, struct addr addr);

/* For nodes of one machine: the first P from `from` on for which P, and both views' ports above it, are free on 127.0.0.1
 * now; 0: none. They stay free only as long as nobody else takes them. */
uint16_t ports_find_free(uint16_t from);

#endif
