/* The private address that the configuration and this machine's interfaces give. */
#ifndef CLI_SETUP_ADDRESS_H
#define CLI_SETUP_ADDRESS_H

#include "core/base/addr.h"
#include "core/config/config.h"
#include "net/os/private_address.h"

/* With port P. `text` is empty, or a warning when OK, or the refusal. */
MUST_USE enum err address_select(const struct config *c, struct addr *out,
				 char text[PRIVATE_ADDRESS_TEXT_MAX]);
/* The same; 0, or the exit code after the sentence. */
int address_select_or_report(const struct config *c, struct addr *out);

#endif
