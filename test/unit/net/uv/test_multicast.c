#include "test/unit/net/world_uv.h"

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>

#include "net/uv/multicast.h"

static struct recv_batch tray;

struct heard {
	char text[512];
	uint32_t lines;
};

static void hear(void *self, enum log_level level, const char *text)
{
	struct heard *h = self;

	(void)level;
	h->lines++;
	snprintf(h->text, sizeof h->text, "%s", text);
}

/* A port of its own for each test process, so that nobody's beacons are heard here. */
static uint16_t own_port(void)
{
	return (uint16_t)(20000 + getpid() % 20000);
}

static struct config config;

static struct multicast_options start_on(const char *interface, struct heard *h)
{
	char why[CONFIG_ERROR_MAX], port[16];

	config_init(&config);
	snprintf(port, sizeof port, "%u", own_port());
	assert_int_equal(config_set(&config, "multicast_port", port, ORIGIN_FLAG, why), OK);
	assert_int_equal(config_set(&config, "multicast_ttl", "0", ORIGIN_FLAG, why), OK);
	assert_int_equal(config_set(&config, "multicast_interfaces", interface, ORIGIN_FLAG, why),
			 OK);
	return (struct multicast_options){.config = &config,
					  .private_addr = addr_v4(127, 0, 0, 5, 8081),
					  .log_context = h,
					  .log = hear};
}

static void a_missing_interface_is_complained_about_once(void **state)
{
	struct world *w = world_open();
	struct heard h = {0};
	struct multicast_options start = start_on("nosuch0", &h);
	struct multicast *m = multicast_open(&w->loop, &start, &tray, world_sink(w));
	(void)state;

	assert_int_equal(multicast_socket_count(m), 0);
	assert_string_equal(
		h.text, "multicast failed, trying again: interface=nosuch0 group=224.2.2.3 join: "
			"No such device");
	for (int i = 0; i < 10; i++)
		multicast_send(m, BYTES("nobody hears it"));
	assert_int_equal(h.lines, 1);
	multicast_close(m);
	world_close(w);
}

static void nodes_of_one_machine_hear_each_other(void **state)
{
	struct world *one = world_open(), *two = world_open();
	struct heard h = {0};
	struct multicast_options start = start_on("lo", &h);
	struct multicast *a = multicast_open(&one->loop, &start, &tray, world_sink(one));
	struct multicast *b = multicast_open(&two->loop, &start, &tray, world_sink(two));
	(void)state;

	assert_string_equal(h.text, "");
	assert_int_equal(multicast_socket_count(a), 1);
	multicast_send(a, BYTES("beacon"));
	struct event *e = world_until(two, EVENT_PACKET, 0);
	assert_int_equal(e->packet.listener, LISTENER_MULTICAST);
	assert_true(bytes_equal(e->packet.body, BYTES("beacon")));
	assert_true(addr_ip_equal(e->packet.from, start.private_addr));
	/* Our own comes back, too. */
	e = world_until(one, EVENT_PACKET, 0);
	assert_true(bytes_equal(e->packet.body, BYTES("beacon")));
	multicast_close(a);
	multicast_close(b);
	world_close(one);
	world_close(two);
}

static void another_group_on_the_same_port_is_not_heard(void **state)
{
	struct world *w = world_open(), *deaf = world_open();
	struct heard h = {0};
	struct multicast_options ours = start_on("lo", &h), theirs = ours;
	struct config other = config;
	char why[CONFIG_ERROR_MAX];
	(void)state;

	assert_int_equal(config_set(&other, "multicast_group", "224.2.2.99", ORIGIN_FLAG, why), OK);
	theirs.config = &other;
	struct multicast *a = multicast_open(&w->loop, &ours, &tray, world_sink(w));
	struct multicast *b = multicast_open(&w->loop, &theirs, &tray, world_sink(deaf));
	multicast_send(b, BYTES("theirs"));
	multicast_send(a, BYTES("ours"));
	multicast_close(b);
	struct event *e = world_until(w, EVENT_PACKET, 0);
	assert_true(bytes_equal(e->packet.body, BYTES("ours")));
	multicast_close(a);
	world_close(w);
	world_close(deaf);
}

/* An interface in the network we are in; it is gone when the descriptor is closed. -1 when we may not make one. */
static int make_interface(const char *name)
{
	int keep = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
	struct ifreq r = {0};

	snprintf(r.ifr_name, sizeof r.ifr_name, "%s", name);
	r.ifr_flags = IFF_TAP | IFF_NO_PI;
	if (keep < 0 || ioctl(keep, TUNSETIFF, &r) != 0)
		return -1;
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	r.ifr_flags = IFF_UP | IFF_MULTICAST;
	bool up = ioctl(fd, SIOCSIFFLAGS, &r) == 0;
	close(fd);
	return up ? keep : -1;
}

/* A network of our own: lo does not loop IPv6 groups. */
static bool own_network(void)
{
	if (unshare(CLONE_NEWNET) != 0)
		return false;
	int fd = open("/proc/sys/net/ipv6/conf/default/accept_dad", O_WRONLY);
	bool done = fd >= 0 && write(fd, "0", 1) == 1;
	close(fd);
	return done;
}

static void until_heard(struct world *w, struct multicast *m)
{
	uint32_t before = world_count(w, EVENT_PACKET);

	while (world_count(w, EVENT_PACKET) ==
	       before) { /* the kernel takes a moment to give it an address */
		assert_false(w->late);
		multicast_send(m, BYTES("six"));
		uv_run(&w->loop, UV_RUN_NOWAIT);
	}
}

/* What the kernel told the switch: MLD reports (type 143 behind the hop-by-hop header) that begin to listen (4). */
static uint32_t reports(int tap)
{
	uint8_t frame[2048];
	uint32_t count = 0;

	while (read(tap, frame, sizeof frame) > 70)
		count += frame[12] == 0x86 && frame[20] == 0 && frame[62] == 143 && frame[70] == 4;
	return count;
}

static void an_ipv6_group_is_heard_again_on_an_interface_that_is_made_anew(void **state)
{
	struct heard h = {0};
	struct multicast_options start = start_on("wt0", &h);
	char why[CONFIG_ERROR_MAX];
	(void)state;

	assert_int_equal(
		config_set(&config, "multicast_group", "ff15::5749:5441:4e", ORIGIN_FLAG, why), OK);
	int keep = own_network() ? make_interface("wt0") : -1;
	if (keep < 0)
		skip();
	struct world *w = world_open();
	struct multicast *m = multicast_open(&w->loop, &start, &tray, world_sink(w));
	until_heard(w, m);
	assert_int_equal(world_until(w, EVENT_MULTICAST, 0)->multicast.err, OK);
	assert_int_not_equal(world_until(w, EVENT_PACKET, 0)->packet.from.scope, 0);

	/* A switch that forgot us hears of us again. */
	uint32_t packets = w->count;
	(void)reports(keep);
	multicast_rejoin(m);
	assert_int_equal(multicast_socket_count(m), 0);
	while (reports(keep) == 0 || multicast_socket_count(m) == 0) {
		assert_false(w->late);
		uv_run(&w->loop, UV_RUN_NOWAIT);
	}
	assert_int_equal(w->count, packets);

	/* The interface goes away: a complaint, not an end. */
	close(keep);
	h.lines = 0;
	while (multicast_socket_count(m) > 0) {
		assert_false(w->late);
		uv_run(&w->loop, UV_RUN_ONCE);
	}
	assert_int_equal(h.lines, 1);
	assert_int_equal(w->event[w->count - 1].multicast.err, ERR_UNREACHABLE);
	keep = make_interface("wt0");
	until_heard(w, m);
	assert_string_equal(h.text, "multicast recovered: interface=wt0 group=ff15::5749:5441:4e");
	assert_int_equal(h.lines, 2);
	close(keep);
	multicast_close(m);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_missing_interface_is_complained_about_once),
		cmocka_unit_test(nodes_of_one_machine_hear_each_other),
		cmocka_unit_test(another_group_on_the_same_port_is_not_heard),
		/* last: it leaves this network */
		cmocka_unit_test(an_ipv6_group_is_heard_again_on_an_interface_that_is_made_anew),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
