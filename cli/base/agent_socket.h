/* Tells whether an agent is running, from its socket. */
#pragma once

#include <sys/types.h>

/* The process that listens on this socket: -1 if none does, and 0 if it is in another namespace. */
pid_t agent_socket_owner(const char *path);
/* True if a node listens on the socket in this data directory. */
bool agent_dir_is_running(const char *data_dir);
