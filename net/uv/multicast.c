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

#include "core/base/must.h"
#include "net/os/interfaces.h"
#include "net/os/multicast_socket.h"

#define NEWS_MS        250u /* changes come in crowds: one look for all of them */
#define REJOIN_MS      100u /* long enough that all nodes of the machine have left */
#define RETRY_FIRST_MS 1000u
#define RETRY_LAST_MS  60000u

/* An open socket: it lives until its handle is closed. */
struct ear {
	uv_poll_t poll;
	struct multicast *all;
	int fd;
};

struct multicast_door {
	struct group group;
	struct ear *ear; /* NULL: CLOSED */
	unsigned index;  /* the interface that it was opened on */
	bool running;    /* that had a carrier at the last look */
	bool lost;       /* it is no good since; false while it only joins anew */
	bool complained; /* until it works again */
};

struct multicast {
	uv_loop_t *loop;
	struct multicast_start start;
	struct tray *tray;
	struct sink sink;
	uv_poll_t news; /* of the kernel, about interfaces and addresses */
	int news_fd;    /* -1: it tells us nothing */
	uv_timer_t look;
	uint32_t retry_ms;
	uint32_t handles; /* not yet closed */
	bool closing;
	enum err told; /* to the node */
	uint32_t count;
	struct multicast_door door[MULTICAST_DOORS];
};

/* What is said: to the log once, until it works again; to the node when it concerns every door. */

static void complain(struct multicast *m, struct multicast_door *d, const char *what, int errnum)
{
	char text[256];

	d->lost = true;
	if (d->complained)
		return;
	d->complained = true;
	snprintf(text, sizeof text, "multicast failed, trying again: interface=%s group=%s %s: %s",
		 d->group.interface, addr_ip_text(d->group.addr).s, what, strerror(errnum));
	m->start.log(m->start.log_self, LOG_LEVEL_WARN, text);
}

static void works(struct multicast *m, struct multicast_door *d)
{
	char text[256];

	if (d->complained) {
		snprintf(text, sizeof text, "multicast worked again: interface=%s group=%s",
			 d->group.interface, addr_ip_text(d->group.addr).s);
		m->start.log(m->start.log_self, LOG_LEVEL_INFO, text);
	}
	d->complained = false;
	d->lost = false;
}

static void tell(struct multicast *m, bool anew)
{
	struct event e = {.kind = EVENT_MULTICAST, .multicast = {.err = ERR_UNREACHABLE}};

	for (uint32_t i = 0; i < m->count; i++)
		if (m->door[i].running && !m->door[i].lost)
			e.multicast.err = OK;
	if (e.multicast.err == m->told && !(anew && m->told == OK))
		return;
	m->told = e.multicast.err;
	sink_later(&m->sink, &e);
}

/* Handles. */

static void handle_closed(struct multicast *m)
{
	must(m->handles > 0);
	if (--m->handles == 0 && m->closing)
		free(m);
}

static void ear_closed(uv_handle_t *handle)
{
	struct ear *ear = handle->data;
	struct multicast *m = ear->all;

	free(ear);
	handle_closed(m);
}

static void own_closed(uv_handle_t *handle)
{
	handle_closed(handle->data);
}

static void door_close(struct multicast_door *d)
{
	if (d->ear == NULL)
		return;
	uv_close((uv_handle_t *)&d->ear->poll, ear_closed);
	close(d->ear->fd);
	d->ear = NULL;
}

static void look_due(uv_timer_t *timer);

/* Sooner than planned, never later. */
static void look_in(struct multicast *m, uint32_t ms)
{
	if (!uv_is_active((uv_handle_t *)&m->look) || uv_timer_get_due_in(&m->look) > ms)
		uv_timer_start(&m->look, look_due, ms, 0);
}

static void beacon(void *with, struct addr from, struct bytes body)
{
	struct multicast *m = with;
	struct event e = {.kind = EVENT_PACKET};

	e.packet.door = DOOR_MULTICAST;
	e.packet.from = from;
	e.packet.body = body;
	sink_tell(&m->sink, &e);
}

static void readable(uv_poll_t *poll, int status, int events)
{
	struct ear *ear = poll->data;
	struct multicast *m = ear->all;

	(void)status;
	(void)events;
	int bad = datagrams_take(ear->fd, m->tray, m->sink.metrics, beacon, m);
	if (bad == 0)
		return;
	for (uint32_t i = 0; i < m->count; i++) {
		if (m->door[i].ear != ear)
			continue;
		complain(m, &m->door[i], "receive", bad);
		door_close(&m->door[i]);
	}
	tell(m, false);
	look_in(m, m->retry_ms);
}

/* A look at what the machine has now. */

static bool has_carrier(int fd, const char *interface)
{
	struct ifreq r = {0};

	memcpy(r.ifr_name, interface, sizeof r.ifr_name);
	return ioctl(fd, SIOCGIFFLAGS, &r) == 0 && (r.ifr_flags & IFF_RUNNING) != 0;
}

static void door_open(struct multicast *m, struct multicast_door *d)
{
	int fd = -1, bad = group_open(&d->group, m->start.config->multicast_ttl, &fd);

	if (bad != 0) {
		complain(m, d, "join", bad);
		return;
	}
	d->ear = calloc(1, sizeof *d->ear);
	must(d->ear != NULL);
	d->ear->all = m;
	d->ear->fd = fd;
	bad = uv_poll_init(m->loop, &d->ear->poll, fd);
	must(bad == 0);
	d->ear->poll.data = d->ear;
	bad = uv_poll_start(&d->ear->poll, UV_READABLE, readable);
	must(bad == 0);
	m->handles++;
	d->index = if_nametoindex(d->group.interface);
	d->running = has_carrier(fd, d->group.interface);
}

/* The door that stood for this group on this interface, so that what was said of it is remembered. */
static struct multicast_door door_take(struct multicast *m, const struct group *want)
{
	for (uint32_t i = 0; i < m->count; i++) {
		struct multicast_door d = m->door[i];

		if (!addr_same(d.group.addr, want->addr) ||
		    strcmp(d.group.interface, want->interface) != 0)
			continue;
		if (!group_same(&d.group, want)) {
			door_close(&d); /* what it sends would come from an address that is gone */
			d.group = *want;
			d.lost = true;
		}
		m->door[i].ear = NULL;
		return d;
	}
	return (struct multicast_door){.group = *want, .lost = true};
}

/* Keeps the doors that are still wanted. While our address is nowhere, all are. */
static void doors_choose(struct multicast *m)
{
	struct interface seen[INTERFACES_MAX];
	struct group want[MULTICAST_DOORS];
	uint32_t count = groups_choose(m->start.config, m->start.ours, m->start.dev, seen,
				       interfaces_list(seen), want);
	struct multicast_door door[MULTICAST_DOORS];

	if (count == 0)
		return;
	for (uint32_t i = 0; i < count; i++)
		door[i] = door_take(m, &want[i]);
	for (uint32_t k = 0; k < m->count; k++)
		door_close(&m->door[k]);
	memcpy(m->door, door, count * sizeof *door);
	m->count = count;
}

/* True when it is open now and was no good before. */
static bool door_look(struct multicast *m, struct multicast_door *d)
{
	bool running = d->ear != NULL && has_carrier(d->ear->fd, d->group.interface);

	if (d->ear != NULL &&
	    (if_nametoindex(d->group.interface) != d->index || (running && !d->running))) {
		d->lost = true;
		door_close(d); /* so that another switch learns of us */
	}
	if (d->ear != NULL) {
		d->running = running;
		return false;
	}
	bool anew = d->lost;
	door_open(m, d);
	if (d->ear != NULL)
		works(m, d);
	return anew && d->ear != NULL;
}

static void multicast_look(struct multicast *m)
{
	bool anew = false, all;

	doors_choose(m);
	all = m->count > 0;
	for (uint32_t i = 0; i < m->count; i++) {
		anew = door_look(m, &m->door[i]) || anew;
		all = all && m->door[i].ear != NULL;
	}
	tell(m, anew);
	if (all) {
		m->retry_ms = RETRY_FIRST_MS;
		return;
	}
	look_in(m, m->retry_ms);
	m->retry_ms = m->retry_ms * 2 > RETRY_LAST_MS ? RETRY_LAST_MS : m->retry_ms * 2;
}

static void look_due(uv_timer_t *timer)
{
	multicast_look(timer->data);
}

/* What exactly changed does not matter; that news were lost (ENOBUFS) is news, too. */
static void news_came(uv_poll_t *poll, int status, int events)
{
	struct multicast *m = poll->data;
	char rest[8192];

	(void)events;
	if (status < 0) /* libuv has stopped listening */
		uv_poll_start(poll, UV_READABLE, news_came);
	while (recv(m->news_fd, rest, sizeof rest, MSG_DONTWAIT) > 0)
		continue;
	look_in(m, NEWS_MS);
}

/* Where the kernel does not let us hear, only the retries are left. */
static void news_open(struct multicast *m)
{
	struct sockaddr_nl groups = {.nl_family = AF_NETLINK,
				     .nl_groups =
					     RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};

	m->news_fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
	if (m->news_fd < 0)
		return;
	if (bind(m->news_fd, (struct sockaddr *)&groups, sizeof groups) < 0) {
		close(m->news_fd);
		m->news_fd = -1;
		return;
	}
	int bad = uv_poll_init(m->loop, &m->news, m->news_fd);
	must(bad == 0);
	m->news.data = m;
	bad = uv_poll_start(&m->news, UV_READABLE, news_came);
	must(bad == 0);
	m->handles++;
}

struct multicast *multicast_open(uv_loop_t *loop, const struct multicast_start *start,
				 struct tray *tray, struct sink sink)
{
	struct multicast *m = calloc(1, sizeof *m);

	must(m != NULL);
	m->loop = loop;
	m->start = *start;
	m->tray = tray;
	m->sink = sink;
	m->retry_ms = RETRY_FIRST_MS;
	m->handles = 1;
	uv_timer_init(loop, &m->look);
	m->look.data = m;
	news_open(m);
	multicast_look(m);
	return m;
}

void multicast_send(struct multicast *m, struct bytes body)
{
	for (uint32_t i = 0; i < m->count; i++) {
		struct multicast_door *d = &m->door[i];

		if (d->ear == NULL)
			continue;
		int bad = datagram_send(d->ear->fd, m->sink.metrics, d->group.addr, body);
		if (bad == 0)
			works(m, d);
		else if (bad != EAGAIN && bad != ENOBUFS)
			complain(m, d, "send", bad);
		if (bad == ENODEV || bad == ENXIO)
			look_in(m, NEWS_MS);
	}
	tell(m, false);
}

void multicast_rejoin(struct multicast *m)
{
	for (uint32_t i = 0; i < m->count; i++)
		door_close(&m->door[i]);
	look_in(m, REJOIN_MS);
}

uint32_t multicast_working(const struct multicast *m)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < m->count; i++)
		count += m->door[i].ear != NULL;
	return count;
}

void multicast_close(struct multicast *m)
{
	m->closing = true;
	for (uint32_t i = 0; i < m->count; i++)
		door_close(&m->door[i]);
	if (m->news_fd >= 0) {
		uv_close((uv_handle_t *)&m->news, own_closed);
		close(m->news_fd);
	}
	uv_close((uv_handle_t *)&m->look, own_closed);
}
