#include "net/uv/discovery_check.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "discovery/configure.h"
#include "net/transport/seal.h"
#include "net/uv/drivers.h"

#define QUIET_US   800000u   /* news come together */
#define PATIENT_US 15000000u /* a resolver asks each of its servers for seconds */

struct looking {
	struct look *out;
	struct doors doors;
	struct outbox *outbox;
	struct discovery *discovery;
	struct identity me;
	struct seal seal;
	uint32_t resolving;
	uint64_t news_us; /* the last; 0: none yet */
};

static void news(struct looking *l)
{
	l->news_us = clock_now_us();
}

/* --- what discovery wants --- */

static void found(struct looking *l, struct addr a)
{
	struct look *out = l->out;

	for (uint32_t i = 0; i < out->count; i++)
		if (addr_same(out->found[i], a))
			return;
	if (out->count == LOOK_FOUND_MAX)
		return;
	out->found[out->count++] = a;
	news(l);
}

static void send_beacon(struct looking *l, struct bytes body)
{
	struct effect e = {.kind = EFFECT_PACKET};
	struct buffer packet;

	buffer_init(&packet, PACKET_MAX);
	enum err err = seal_put_beacon(&l->seal, body, &packet);
	must(err == OK);
	e.send.door = DOOR_MULTICAST;
	e.send.body = buffer_bytes(&packet);
	(void)doors_effect(&l->doors, &e);
	buffer_fini(&packet);
}

static void say(struct looking *l, enum log_level level, const char *text)
{
	if (level <= LOG_LEVEL_WARN)
		snprintf(l->out->said, sizeof(l->out->said), "%s", text);
	news(l);
}

/* One effect may bring the next event, and so more effects behind it. */
static void carry_out(struct looking *l)
{
	for (size_t i = 0; i < outbox_count(l->outbox); i++) {
		const struct effect *e = outbox_at(l->outbox, i);

		if (e->kind == EFFECT_BEACON)
			send_beacon(l, e->send.body);
		else if (e->kind == EFFECT_LOG)
			say(l, e->log.level, e->log.text);
		else if (e->kind == EFFECT_TELL)
			found(l, e->tell.candidate.addr);
		else
			(void)doors_effect(&l->doors, e);
		l->resolving += e->kind == EFFECT_RESOLVE;
	}
	outbox_clear(l->outbox);
}

/* --- what the doors tell --- */

static void step(struct looking *l, struct event *e)
{
	e->now_us = clock_now_us();
	e->wall_us = clock_wall_us();
	discovery_step(l->discovery, e, l->outbox);
}

static void open_beacon(struct looking *l, const struct event *packet)
{
	struct event e = {.kind = EVENT_BEACON};
	struct sealed sealed;
	enum err err = seal_open_beacon(&l->seal, packet->packet.body, &sealed);

	if (err == ERR_FOREIGN || err == ERR_KEY) {
		l->out->stranger = err;
		l->out->stranger_addr = packet->packet.from;
	}
	if (err != OK)
		return;
	e.beacon.from = packet->packet.from;
	e.beacon.sender = sealed.sender;
	e.beacon.body = sealed.body;
	step(l, &e);
}

static void tell(void *self, struct event *e)
{
	struct looking *l = self;

	l->resolving -= e->kind == EVENT_RESOLVED;
	if (e->kind == EVENT_PACKET)
		open_beacon(l, e);
	else
		step(l, e);
}

static void tell_later(void *self, const struct event *e)
{
	struct event copy = *e;

	tell(self, &copy);
}

static void hear_log(void *self, enum log_level level, uint64_t wall_us, const char *fields,
		     const char *text)
{
	(void)wall_us;
	(void)fields;
	say(self, level, text);
}

/* --- the look --- */

static bool is_over(const struct looking *l, uint64_t end_us, uint64_t now_us)
{
	if (l->resolving > 0)
		return now_us >= end_us + PATIENT_US;
	return now_us >= end_us || (l->news_us > 0 && now_us >= l->news_us + QUIET_US);
}

static void run(struct looking *l, uint64_t end_us)
{
	uint64_t now_us = clock_now_us();

	while (!is_over(l, end_us, now_us)) {
		uint64_t due_us = discovery_deadline_us(l->discovery);
		uint64_t look_us = now_us + QUIET_US / 4;

		if (due_us <= now_us) {
			struct event wake = {.kind = EVENT_WAKE};
			step(l, &wake);
		} else {
			alarm_set(&l->doors.alarm, due_us < look_us ? due_us : look_us);
			uv_run(&l->doors.loop, UV_RUN_ONCE);
		}
		carry_out(l);
		now_us = clock_now_us();
	}
}

static const char *from_environment(const char *name)
{
	return getenv(name);
}

static void open_core(struct looking *l, const struct look_start *start)
{
	uint8_t seed[32], random[32];
	uint64_t dice;

	randombytes_buf(seed, sizeof(seed));
	randombytes_buf(random, sizeof(random));
	randombytes_buf(&dice, sizeof(dice));
	identity_make(&l->me, seed);
	sodium_memzero(seed, sizeof(seed));
	seal_init(&l->seal, start->keyring, l->me.id, 1, random);
	struct discovery_config config =
		discovery_configure(start->config, from_environment, l->me.id, start->addr, dice);
	l->discovery = discovery_open(&config, clock_now_us());
	must(l->discovery != NULL);
	l->outbox = outbox_open();
	must(l->outbox != NULL);
}

static void close_core(struct looking *l)
{
	struct sheet s;

	discovery_sheet(l->discovery, clock_now_us(), &s);
	enum err err = sheet_put(&s, &l->out->sheet);
	must(err == OK);
	sheet_fini(&s);
	discovery_close(l->discovery);
	outbox_close(l->outbox);
	seal_fini(&l->seal);
	identity_wipe(&l->me);
}

enum err look_around(const struct look_start *start, struct look *out)
{
	char why[DOORS_WHY_MAX];
	struct metrics metrics = {0};
	struct looking *l = calloc(1, sizeof(*l));
	struct host_start host = {
		.config = start->config,
		.addr = start->addr,
		.dev = addr_is_loopback(start->addr),
		.log_self = l,
		.log = hear_log,
	};

	must(l != NULL);
	*out = (struct look){0};
	buffer_init(&out->sheet, FRAME_MAX);
	l->out = out;
	if (doors_open_outward(&l->doors, (struct sink){l, tell, tell_later, &metrics}, why) !=
	    OK) {
		snprintf(out->said, sizeof(out->said), "%s", why);
		free(l);
		return ERR_IO;
	}
	open_core(l, start);
	doors_start(&l->doors, &host);
	run(l, clock_now_us() + start->wait_ms * UINT64_C(1000));
	close_core(l);
	l->discovery = NULL;
	out->hangs = !doors_close(&l->doors);
	if (!out->hangs)
		free(l);
	return OK;
}
