/* The keeper's Unix socket. Paths may be longer than sun_path. */
#pragma once

/* Listen at `path` with mode 0600, replacing a stale socket. Returns the descriptor or a negative
 * errno: -EADDRINUSE if a keeper is already listening. */
int keeper_listen(const char *path);
/* Return a connected, non-blocking socket, or a negative errno. */
int keeper_dial(const char *path);
/* Whether the peer runs as our own user or as root. */
bool keeper_peer_allowed(int fd);
