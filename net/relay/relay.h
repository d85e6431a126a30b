/* The relay mode of witan-fetch, which carries the RPCs of a remote CLI over HTTPS. */
#ifndef NET_RELAY_RELAY_H
#define NET_RELAY_RELAY_H

#include "net/rpc/relay_protocol.h"

/* Serve one session on the socket, and return the exit code of the process. */
int relay_run(int fd);

#endif
