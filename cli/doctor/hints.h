/* What to say of an address that was not reached, and what helps: whoever tries one says the same. */
#ifndef CLI_DOCTOR_HINTS_H
#define CLI_DOCTOR_HINTS_H

#include "cli/client/remote.h"

#define HINT_TEXT_MAX 256u

struct connect_hint {
	char problem[HINT_TEXT_MAX]; /* goes on behind the address */
	char fix[HINT_TEXT_MAX];     /* where, and what to type there */
};

/* Of what a connection can meet; a name and a key only the caller can explain. */
struct connect_hint hint_for_connect_error(enum connect_result result, struct addr addr);

/* `sudo ufw allow 8081/tcp, or …`: lets a port in; `kind`: tcp or udp. */
struct firewall_hint {
	char s[128];
};
struct firewall_hint hint_open_port(uint16_t port, const char *protocol);

#endif
