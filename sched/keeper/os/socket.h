/* Where a keeper listens, and who may call. */
#ifndef SCHED_KEEPER_OS_SOCKET_H
#define SCHED_KEEPER_OS_SOCKET_H

#include <stdbool.h>

/* A listening Unix socket (0600), instead of a stale one; -EADDRINUSE when a keeper answers there. Negative errno. A
 * path of any length: its directory is opened first. */
int keeper_listen(const char *path);
/* Connected, non-blocking; negative errno. */
int keeper_dial(const char *path);
/* Peer credentials: our own user, or root. */
bool keeper_peer_allowed(int fd);

#endif
