/* The socket between the agent and a session's helper.
 *
 * It has an abstract name, so it needs no disk and disappears with the helper. Any process can bind
 * or connect to such a name, so each end checks the other's user. The keeper creates the listener,
 * and runs as the same user as the agent. */
#pragma once

#include "core/base/bytes.h"

/* These return a descriptor, or -1 with errno set. The first two do not block. */
int session_socket_listen(struct bytes name);
int session_socket_dial(struct bytes name);
int session_socket_accept(int listen_fd);
