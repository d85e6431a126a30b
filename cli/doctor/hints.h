/* What to say of an address that was not reached, and what helps: whoever tries one says the same. */
#ifndef CLI_DOCTOR_HINTS_H
#define CLI_DOCTOR_HINTS_H

#include "cli/client/remote.h"

#define REACH_TEXT_MAX 256u

struct reach_text {
	char what[REACH_TEXT_MAX]; /* goes on behind the address */
	char fix[REACH_TEXT_MAX];  /* where, and what to type there */
};

/* Of what a connection can meet; a name and a key only the caller can explain. */
struct reach_text reach_explain(enum reach reach, struct addr at);

/* `sudo ufw allow 8081/tcp, or …`: lets a port in; `kind`: tcp or udp. */
struct firewall_text {
	char s[128];
};
struct firewall_text firewall_open(uint16_t port, const char *kind);

#endif
