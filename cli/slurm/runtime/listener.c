/* Accepts connections and advances their handshakes, without blocking. */
#include "cli/slurm/runtime/listener.h"

#include <errno.h>
#include <sodium.h>
#include <sys/param.h>

#include "cli/base/clock.h"
#include "core/base/grow.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"

/* Time for a handshake even during a flood. A full backlog of 4,096 then takes 4 s to pass. */
#define EVICT_AFTER_MS 250

bool slurm_listener_open(struct slurm_listener *l, struct addr *address)
{
	union sockaddr_any local;
	socklen_t len = sockaddr_from_addr(*address, &local);

	l->count = 0;
	l->paused_until_ms = 0;
	l->fd = socket(local.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (l->fd < 0)
		return false;
	(void)setsockopt(l->fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	if (bind(l->fd, &local.any, len) != 0 || listen(l->fd, SOMAXCONN) != 0 ||
	    getsockname(l->fd, &local.any, &len) != 0) {
		fd_close(l->fd);
		return false;
	}
	*address = sockaddr_to_addr(&local.any);
	return true;
}

static void remove_entry(struct slurm_listener *l, uint32_t index)
{
	REMOVE_AT(l->pending, l->count, index);
	sodium_memzero(&l->pending[l->count], sizeof(*l->pending));
}

static void drop(struct slurm_listener *l, uint32_t index)
{
	slurm_close(&l->pending[index].handshake.connection);
	remove_entry(l, index);
}

void slurm_listener_drop_pending(struct slurm_listener *l)
{
	while (l->count > 0)
		drop(l, l->count - 1);
}

void slurm_listener_close(struct slurm_listener *l)
{
	slurm_listener_drop_pending(l);
	fd_close(l->fd);
}

static void lower_timeout(int *timeout_ms, int64_t wait_ms)
{
	*timeout_ms = (int)MIN(*timeout_ms, MAX(wait_ms, 0));
}

nfds_t slurm_listener_prepare(const struct slurm_listener *l, struct pollfd *fds, int *timeout_ms)
{
	const int64_t now_ms = monotonic_ms();
	const bool is_paused = now_ms < l->paused_until_ms;

	fds[0] = (struct pollfd){.fd = is_paused ? -1 : l->fd, .events = POLLIN};
	for (uint32_t i = 0; i < l->count; i++)
		fds[1 + i] = (struct pollfd){.fd = l->pending[i].handshake.connection.fd,
					     .events = POLLIN};
	if (is_paused)
		lower_timeout(timeout_ms, l->paused_until_ms - now_ms);
	if (l->count > 0)
		lower_timeout(timeout_ms, l->pending[0].accepted_ms + SLURM_HANDSHAKE_MS - now_ms);
	return 1 + l->count;
}

/* If the oldest handshake is too young to drop, new connections wait in the kernel's backlog. */
static bool make_room(struct slurm_listener *l, int64_t now_ms)
{
	const int64_t evict_ms =
		(l->count > 0 ? l->pending[0].accepted_ms : now_ms) + EVICT_AFTER_MS;

	if (now_ms < evict_ms) {
		l->paused_until_ms = evict_ms;
		return false;
	}
	if (l->pending[0].handshake.stage == SLURM_ESTABLISHED)
		return false;
	drop(l, 0);
	return true;
}

static void accept_one(struct slurm_listener *l, int64_t now_ms)
{
	if (l->count == SLURM_PENDING_MAX && !make_room(l, now_ms))
		return;
	const int fd = accept4(l->fd, NULL, NULL, SOCK_CLOEXEC);

	if (fd < 0) {
		if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
			(void)make_room(l, now_ms);
		return;
	}
	slurm_handshake_init(&l->pending[l->count].handshake, fd);
	l->pending[l->count++].accepted_ms = now_ms;
}

void slurm_listener_handle(struct slurm_listener *l, const struct pollfd *fds, const uint8_t *key)
{
	const int64_t now_ms = monotonic_ms();

	/* Backwards, so that a removal does not move the entries that are still to come. */
	for (uint32_t i = l->count; i-- > 0;) {
		struct slurm_pending *pending = &l->pending[i];
		const bool is_late = now_ms >= pending->accepted_ms + SLURM_HANDSHAKE_MS;

		if (is_late)
			drop(l, i);
		else if (fds[1 + i].revents && !slurm_handshake_advance(&pending->handshake, key))
			remove_entry(l, i);
	}
	if (fds[0].revents)
		accept_one(l, now_ms);
}

bool slurm_listener_take(struct slurm_listener *l, struct slurm_connection *out)
{
	for (uint32_t i = 0; i < l->count; i++) {
		if (l->pending[i].handshake.stage != SLURM_ESTABLISHED)
			continue;
		*out = l->pending[i].handshake.connection;
		remove_entry(l, i);
		l->paused_until_ms = 0;
		return true;
	}
	return false;
}
