/* The HTTPS client mode of witan-fetch, which carries the RPCs of a remote CLI over HTTPS. */
#ifndef NET_HTTPS_CLIENT_SESSION_H
#define NET_HTTPS_CLIENT_SESSION_H

#include "net/rpc/remote_protocol.h"

/* Serve one session on the socket, and return the exit code of the process. */
int https_client_run(int fd);

#endif
