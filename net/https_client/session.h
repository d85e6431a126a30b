/* The HTTPS client mode of witan-fetch, which carries the RPCs of a remote CLI over HTTPS. */
#pragma once

#include "net/rpc/remote_protocol.h"

/* Serve one session on the socket, and return the exit code of the process. */
int https_client_run(int fd);
