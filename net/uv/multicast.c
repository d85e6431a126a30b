/* Keeps multicast group memberships in line with the machine's interfaces. */
#include "net/uv/multicast.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/backoff.h"
#include "core/base/must.h"
#include "net/os/interfaces.h"
#include "net/os/multicast_socket.h"

#define DEBOUNCE_MS     250u /* interface changes come in bursts */
#define REJOIN_DELAY_MS 100u /* long enough for every node on this machine to leave */
#define RETRY_MIN_MS    1000u
#define RETRY_MAX_MS    60000u

/* Allocated separately, because it must stay in place until libuv has closed its handle. */
struct group_socket {
	uv_poll_t poll;
	struct multicast *owner;
	int fd;
};

struct membership {
	struct multicast_group group;
	struct group_socket *sock; /* NULL in state CLOSED */
	unsigned ifindex;          /* the interface index when the socket was opened */
	bool carrier;              /* as of the last reconcile() */
	bool failed;               /* not usable; stays false during a deliberate rejoin */
	bool warned;               /* a failure was logged and has not cleared */
};

struct multicast {
	uv_loop_t *loop;
	struct multicast_options options;
	struct recv_batch *recv_batch;
	struct event_sink sink;
	uv_poll_t netlink_poll; /* interface and address changes */
	int netlink_fd;         /* -1 if netlink is unavailable */
	uv_timer_t reconcile_timer;
	uint32_t retry_ms;
	uint32_t open_handles;    /* in this struct, which is freed when the last one has closed */
	enum err reported_status; /* of the last EVENT_MULTICAST */
	uint32_t membership_count;
	struct membership memberships[MULTICAST_SOCKETS_MAX];
};

/* --- status: each failure is logged once; the node sees an error only if no socket works --- */

static void mark_failed(struct multicast *m, struct membership *membership, const char *operation,
			int errnum)
{
	char text[256];

	membership->failed = true;
	if (membership->warned)
		return;
	membership->warned = true;
	snprintf(text, sizeof text, "multicast failed, trying again: interface=%s group=%s %s: %s",
		 membership->group.interface, addr_ip_text(membership->group.addr).s, operation,
		 strerror(errnum));
	m->options.log(m->options.log_context, LOG_LEVEL_WARN, text);
}

static void mark_working(struct multicast *m, struct membership *membership)
{
	char text[256];

	if (membership->warned) {
		snprintf(text, sizeof text, "multicast recovered: interface=%s group=%s",
			 membership->group.interface, addr_ip_text(membership->group.addr).s);
		m->options.log(m->options.log_context, LOG_LEVEL_INFO, text);
	}
	membership->warned = false;
	membership->failed = false;
}

static void report_status(struct multicast *m, bool recovered)
{
	struct event event = {.kind = EVENT_MULTICAST, .multicast = {.err = ERR_UNREACHABLE}};

	for (uint32_t i = 0; i < m->membership_count; i++)
		if (m->memberships[i].carrier && !m->memberships[i].failed)
			event.multicast.err = OK;
	if (event.multicast.err == m->reported_status && !(recovered && m->reported_status == OK))
		return;
	m->reported_status = event.multicast.err;
	sink_defer(&m->sink, &event);
}

/* --- libuv handles --- */

static void on_socket_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct multicast *m = handle->data;

	must(m->open_handles > 0);
	if (--m->open_handles == 0)
		free(m);
}

static void membership_close(struct membership *membership)
{
	if (membership->sock == NULL)
		return;
	uv_close((uv_handle_t *)&membership->sock->poll, on_socket_closed);
	close(membership->sock->fd);
	membership->sock = NULL;
}

static void reconcile(uv_timer_t *timer);

/* Reconcile within `delay_ms`. Never postpones a run that is due sooner. */
static void schedule_reconcile(struct multicast *m, uint32_t delay_ms)
{
	if (!uv_is_active((uv_handle_t *)&m->reconcile_timer) ||
	    uv_timer_get_due_in(&m->reconcile_timer) > delay_ms)
		uv_timer_start(&m->reconcile_timer, reconcile, delay_ms, 0);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct group_socket *sock = poll->data;
	struct multicast *m = sock->owner;

	(void)status;
	(void)events;
	int rc = datagrams_receive(sock->fd, LISTENER_MULTICAST, m->recv_batch, &m->sink);
	if (rc == 0)
		return;
	for (uint32_t i = 0; i < m->membership_count; i++) {
		if (m->memberships[i].sock != sock)
			continue;
		mark_failed(m, &m->memberships[i], "receive", rc);
		membership_close(&m->memberships[i]);
	}
	report_status(m, false);
	schedule_reconcile(m, m->retry_ms);
}

/* --- reconciliation --- */

static bool has_carrier(int fd, const char *interface)
{
	struct ifreq request = {0};

	memcpy(request.ifr_name, interface, sizeof request.ifr_name);
	return ioctl(fd, SIOCGIFFLAGS, &request) == 0 && (request.ifr_flags & IFF_RUNNING) != 0;
}

static void membership_open(struct multicast *m, struct membership *membership)
{
	int fd = -1,
	    rc = multicast_socket_open(&membership->group, m->options.config->multicast_ttl, &fd);

	if (rc != 0) {
		mark_failed(m, membership, "join", rc);
		return;
	}
	membership->sock = must_calloc(1, sizeof *membership->sock);
	membership->sock->owner = m;
	membership->sock->fd = fd;
	rc = uv_poll_init(m->loop, &membership->sock->poll, fd);
	must(rc == 0);
	membership->sock->poll.data = membership->sock;
	rc = uv_poll_start(&membership->sock->poll, UV_READABLE, on_readable);
	must(rc == 0);
	membership->ifindex = if_nametoindex(membership->group.interface);
	membership->carrier = has_carrier(fd, membership->group.interface);
}

/* Take over the existing membership for this group and interface, with its socket and warning
 * state, or return a new one. */
static struct membership membership_take(struct multicast *m, const struct multicast_group *wanted)
{
	for (uint32_t i = 0; i < m->membership_count; i++) {
		struct membership membership = m->memberships[i];

		if (!addr_equal(membership.group.addr, wanted->addr) ||
		    strcmp(membership.group.interface, wanted->interface) != 0)
			continue;
		if (!multicast_group_equal(&membership.group, wanted)) {
			/* The source address has changed. */
			membership_close(&membership);
			membership.group = *wanted;
			membership.failed = true;
		}
		m->memberships[i].sock = NULL;
		return membership;
	}
	return (struct membership){.group = *wanted, .failed = true};
}

/* Replace the memberships with the wanted set. While no interface has our address, keep the current
 * ones. */
static void update_memberships(struct multicast *m)
{
	struct interface *interfaces;
	const uint32_t interface_count = interfaces_list(&interfaces);
	struct multicast_group wanted[MULTICAST_SOCKETS_MAX];
	uint32_t count = multicast_groups_select(m->options.config, m->options.private_addr,
						 interfaces, interface_count, wanted);
	struct membership memberships[MULTICAST_SOCKETS_MAX];

	free(interfaces);
	if (count == 0)
		return;
	for (uint32_t i = 0; i < count; i++)
		memberships[i] = membership_take(m, &wanted[i]);
	for (uint32_t k = 0; k < m->membership_count; k++)
		membership_close(&m->memberships[k]);
	memcpy(m->memberships, memberships, count * sizeof *memberships);
	m->membership_count = count;
}

/* Open or reopen the socket if necessary. Returns true if a failed membership is open again. */
static bool membership_reconcile(struct multicast *m, struct membership *membership)
{
	bool carrier = membership->sock != NULL &&
		       has_carrier(membership->sock->fd, membership->group.interface);

	if (membership->sock != NULL &&
	    (if_nametoindex(membership->group.interface) != membership->ifindex ||
	     (carrier && !membership->carrier))) {
		membership->failed = true;
		membership_close(membership); /* rejoin, since the switch may be a different one */
	}
	if (membership->sock != NULL) {
		membership->carrier = carrier;
		return false;
	}
	bool recovered = membership->failed;
	membership_open(m, membership);
	if (membership->sock != NULL)
		mark_working(m, membership);
	return recovered && membership->sock != NULL;
}

static void reconcile(uv_timer_t *timer)
{
	struct multicast *m = timer->data;
	bool recovered = false, all_open;

	update_memberships(m);
	all_open = m->membership_count > 0;
	for (uint32_t i = 0; i < m->membership_count; i++) {
		recovered = membership_reconcile(m, &m->memberships[i]) || recovered;
		all_open = all_open && m->memberships[i].sock != NULL;
	}
	report_status(m, recovered);
	if (all_open) {
		m->retry_ms = RETRY_MIN_MS;
		return;
	}
	schedule_reconcile(m, m->retry_ms);
	m->retry_ms = backoff_next(m->retry_ms, RETRY_MIN_MS, RETRY_MAX_MS);
}

/* Any message triggers a reconcile, whatever its content. So does losing messages (ENOBUFS). */
static void on_netlink_readable(uv_poll_t *poll, int status, int events)
{
	struct multicast *m = poll->data;
	char discard[8192];

	(void)events;
	if (status < 0) /* libuv stops polling after an error */
		uv_poll_start(poll, UV_READABLE, on_netlink_readable);
	while (recv(m->netlink_fd, discard, sizeof discard, MSG_DONTWAIT) > 0)
		continue;
	schedule_reconcile(m, DEBOUNCE_MS);
}

/* Best effort. Without netlink, recovery relies on the retry timer. */
static void netlink_open(struct multicast *m)
{
	struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
				     .nl_groups =
					     RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};

	m->netlink_fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
	if (m->netlink_fd < 0)
		return;
	if (bind(m->netlink_fd, (struct sockaddr *)&groups, sizeof groups) < 0) {
		close(m->netlink_fd);
		m->netlink_fd = -1;
		return;
	}
	int rc = uv_poll_init(m->loop, &m->netlink_poll, m->netlink_fd);
	must(rc == 0);
	m->netlink_poll.data = m;
	rc = uv_poll_start(&m->netlink_poll, UV_READABLE, on_netlink_readable);
	must(rc == 0);
	m->open_handles++;
}

struct multicast *multicast_open(uv_loop_t *loop, const struct multicast_options *options,
				 struct recv_batch *recv_batch, struct event_sink sink)
{
	struct multicast *m = must_calloc(1, sizeof *m);

	m->loop = loop;
	m->options = *options;
	m->recv_batch = recv_batch;
	m->sink = sink;
	m->retry_ms = RETRY_MIN_MS;
	m->open_handles = 1;
	uv_timer_init(loop, &m->reconcile_timer);
	m->reconcile_timer.data = m;
	netlink_open(m);
	reconcile(&m->reconcile_timer);
	return m;
}

void multicast_send(struct multicast *m, struct bytes body)
{
	for (uint32_t i = 0; i < m->membership_count; i++) {
		struct membership *membership = &m->memberships[i];

		if (membership->sock == NULL)
			continue;
		int rc = datagram_send(membership->sock->fd, m->sink.metrics,
				       membership->group.addr, body);
		if (rc == 0)
			mark_working(m, membership);
		else if (rc != EAGAIN && rc != ENOBUFS)
			mark_failed(m, membership, "send", rc);
		if (rc == ENODEV || rc == ENXIO)
			schedule_reconcile(m, DEBOUNCE_MS);
	}
	report_status(m, false);
}

void multicast_rejoin(struct multicast *m)
{
	for (uint32_t i = 0; i < m->membership_count; i++)
		membership_close(&m->memberships[i]);
	schedule_reconcile(m, REJOIN_DELAY_MS);
}

uint32_t multicast_socket_count(const struct multicast *m)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < m->membership_count; i++)
		count += m->memberships[i].sock != NULL;
	return count;
}

void multicast_close(struct multicast *m)
{
	for (uint32_t i = 0; i < m->membership_count; i++)
		membership_close(&m->memberships[i]);
	if (m->netlink_fd >= 0) {
		uv_close((uv_handle_t *)&m->netlink_poll, on_handle_closed);
		close(m->netlink_fd);
	}
	uv_close((uv_handle_t *)&m->reconcile_timer, on_handle_closed);
}
