/* A supervisor's port, and the handshakes that are under way on it.
 *
 * Anyone can connect, so a connection costs only an entry of a small table until it has proved the
 * key. It is dropped at its deadline, or earlier if it is the oldest and another needs the entry. */
#pragma once

#include <poll.h>

#include "cli/slurm/runtime/connection.h"

#define SLURM_PENDING_MAX  256u
#define SLURM_LISTENER_FDS (1 + SLURM_PENDING_MAX)

struct slurm_pending {
	struct slurm_handshake handshake;
	int64_t accepted_ms;
};

struct slurm_listener {
	int fd;
	uint32_t count;
	int64_t paused_until_ms;
	struct slurm_pending pending[SLURM_PENDING_MAX]; /* oldest first */
};

/* Port 0 in `address` is replaced by the one chosen. Returns false with errno set. */
bool slurm_listener_open(struct slurm_listener *l, struct addr *address);
void slurm_listener_close(struct slurm_listener *l);
/* Close every connection that has not been taken. Required before the key changes. */
void slurm_listener_drop_pending(struct slurm_listener *l);

/* Fill `fds` for poll(), lower its timeout if necessary, and return their number. */
nfds_t slurm_listener_prepare(const struct slurm_listener *l, struct pollfd *fds, int *timeout_ms);
/* Act on the result of that poll(). Then take connections until there is none. */
void slurm_listener_handle(struct slurm_listener *l, const struct pollfd *fds, const uint8_t *key);
bool slurm_listener_take(struct slurm_listener *l, struct slurm_connection *out);
