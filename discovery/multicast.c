#include "discovery/multicast.h"

#include <string.h>

#include "core/base/must.h"
#include "discovery/beacon.h"
#include "discovery/candidate.h"
#include "discovery/status.h"

#define CROWD           8u /* beacons heard since the last turn that make an own one needless */
#define SPOKEN_US       5000000u /* for MULTICAST_SPOKEN_MAX own beacons */
#define ANSWER_WAIT_MS  200u     /* among which the members draw who answers */
#define ANSWER_EVERY_US 1000000u /* one member's answers are no closer */
#define WINDOW_ALONE_US 1000000u /* MULTICAST_GIVEN_MAX candidates in each window */
#define WINDOW_US       10000000u
#define ADVICE_US       30000000u /* nobody heard for so long: perhaps nobody can be */
/* A switch that snoops and has no querier forgets us after some four minutes, and then others are silent. The kernel
 * says anew that we listen once every socket of the machine has left the group: so all its nodes look at the same moments
 * of its clock. */
#define REJOIN_EVERY_US 120000000u
#define SILENCE_US      60000000u

void multicast_init(struct multicast *m, const struct discovery_config *config, uint64_t now_us)
{
	must(config->beacon_first_ms > 1);
	must(config->beacon_first_ms <= config->beacon_last_ms);

	*m = (struct multicast){.config = config,
				.wait_ms = config->beacon_first_ms,
				.answer_us = UINT64_MAX,
				.window_us = now_us,
				.began_us = now_us,
				.far_us = now_us,
				.rejoin_us = (now_us / REJOIN_EVERY_US + 1) * REJOIN_EVERY_US};
	rng_init(&m->rng, config->seed);
	/* Machines that are switched on together must not speak together. */
	m->next_us = now_us + rng_below(&m->rng, m->wait_ms * 1000ull + 1);
}

/* True when this address may be given now. */
static bool give_may(struct multicast *m, struct addr a, uint64_t now_us)
{
	uint64_t window = m->joined ? WINDOW_US : WINDOW_ALONE_US;

	if (now_us - m->window_us >= window) {
		m->window_us = now_us;
		m->given_count = 0;
	}
	for (uint32_t i = 0; i < m->given_count; i++)
		if (addr_same(m->given[i], a))
			return false;
	if (m->given_count == MULTICAST_GIVEN_MAX)
		return false;
	m->given[m->given_count++] = a;
	return true;
}

static void give(struct multicast *m, struct addr a, uint8_t roles, uint64_t now_us,
		 struct outbox *outbox)
{
	if (give_may(m, a, now_us))
		candidate_tell(m->config, a, roles, outbox);
}

static void turn_next(struct multicast *m, uint64_t now_us)
{
	uint32_t most = m->config->beacon_last_ms;

	m->next_us = now_us + rng_between(&m->rng, m->wait_ms / 2, m->wait_ms) * 1000;
	m->wait_ms = m->wait_ms > most / 2 ? most : m->wait_ms * 2;
	m->heard = 0;
}

static void beacon_send(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	struct beacon b = {.roles = m->config->roles, .addr = m->config->self, .alone = !m->joined};
	struct buffer body;

	if (m->heard_us > 0 && m->spoke_us[0] > 0 && now_us - m->spoke_us[0] < SPOKEN_US)
		return;
	memmove(m->spoke_us, m->spoke_us + 1, sizeof(m->spoke_us) - sizeof(*m->spoke_us));
	m->spoke_us[MULTICAST_SPOKEN_MAX - 1] = now_us;
	buffer_init(&body, BEACON_MAX_LEN);
	must(beacon_put(&b, &body) == OK);
	outbox_beacon(outbox, buffer_bytes(&body));
	buffer_fini(&body);
}

static void turn_take(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (m->heard < CROWD)
		beacon_send(m, now_us, outbox);
	turn_next(m, now_us);
}

/* Whoever drew the shortest moment speaks for all, and dials the newcomer too: beacons may pass one way only. */
static void answer(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	must(m->joined);
	m->answer_us = UINT64_MAX;
	m->answered_us = now_us;
	beacon_send(m, now_us, outbox);
	turn_next(m, now_us);
	give(m, m->newcomer, m->newcomer_roles, now_us, outbox);
}

static void advise(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (m->advised || m->joined || m->heard_us > 0 || now_us - m->began_us < ADVICE_US)
		return;
	m->advised = true;
	outbox_log(outbox, LOG_LEVEL_INFO,
		   "nobody heard by multicast yet. If other nodes are up, the network does not "
		   "carry it: name one of them with --seeds=ADDRESS");
}

static void rejoin(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (now_us < m->rejoin_us)
		return;
	m->rejoin_us = (now_us / REJOIN_EVERY_US + 1) * REJOIN_EVERY_US;
	if (now_us - m->far_us >= SILENCE_US)
		outbox_rejoin(outbox);
}

void multicast_wake(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (now_us >= m->answer_us)
		answer(m, now_us, outbox);
	if (now_us >= m->next_us)
		turn_take(m, now_us, outbox);
	rejoin(m, now_us, outbox);
	advise(m, now_us, outbox);
	must(m->next_us > now_us);
}

static void newcomer_heard(struct multicast *m, struct addr a, uint8_t roles, uint64_t now_us)
{
	uint64_t from = now_us;

	if (m->answer_us != UINT64_MAX)
		return;
	if (m->answered_us > 0 && from < m->answered_us + ANSWER_EVERY_US)
		from = m->answered_us + ANSWER_EVERY_US;
	m->answer_us = from + rng_below(&m->rng, ANSWER_WAIT_MS * 1000 + 1);
	m->newcomer = a;
	m->newcomer_roles = roles;
}

/* Two who are alone: the one whose next turn is far off speaks again, so that the newcomer knows it within a moment. In a
 * crowd somebody always speaks. */
static void speak_soon(struct multicast *m, uint64_t now_us)
{
	uint64_t at = now_us;

	if (m->heard >= CROWD)
		return;
	if (m->answered_us > 0 && at < m->answered_us + ANSWER_EVERY_US)
		at = m->answered_us + ANSWER_EVERY_US;
	at += rng_below(&m->rng, ANSWER_WAIT_MS * 1000 + 1) + 1;
	if (at >= m->next_us)
		return;
	m->next_us = at;
	m->answered_us = at;
}

void multicast_hear(struct multicast *m, const struct event *event, struct outbox *outbox)
{
	struct beacon b;
	enum err err;

	must(event->kind == EVENT_BEACON);
	if (id_same(event->beacon.sender, m->config->id))
		return; /* our own, looped back */
	err = beacon_get(event->beacon.body, &b);
	m->error = err;
	if (err != OK)
		return;
	/* A link-local address means nothing without the interface, which never travels. */
	if (b.addr.family == ADDR_V6 && b.addr.ip[0] == 0xfe && (b.addr.ip[1] & 0xc0) == 0x80)
		b.addr.scope = event->beacon.from.scope;
	if (candidate_is_self(m->config, b.addr))
		return;
	m->heard += m->heard < UINT32_MAX;
	m->heard_us = event->now_us;
	if (!addr_same_ip(b.addr, m->config->self))
		m->far_us = event->now_us;
	if (m->joined && b.alone) {
		newcomer_heard(m, b.addr, b.roles, event->now_us);
		return;
	}
	if (!b.alone)
		m->answer_us = UINT64_MAX; /* another member was quicker */
	else
		speak_soon(m, event->now_us);
	give(m, b.addr, b.roles, event->now_us, outbox);
}

void multicast_joined(struct multicast *m, uint64_t now_us)
{
	if (m->joined)
		return;
	m->joined = true;
	m->wait_ms = m->config->beacon_last_ms;
	turn_next(m, now_us);
}

void multicast_door(struct multicast *m, const struct event *event)
{
	must(event->kind == EVENT_MULTICAST);
	m->closed = event->multicast.err;
	if (m->closed != OK)
		return;
	/* Who was cut off may have missed others, and they it. */
	m->wait_ms = m->config->beacon_first_ms;
	m->next_us = event->now_us + rng_below(&m->rng, m->wait_ms * 1000ull + 1);
	m->heard = 0;
}

uint64_t multicast_deadline_us(const struct multicast *m)
{
	uint64_t first = m->answer_us < m->next_us ? m->answer_us : m->next_us;

	return first < m->rejoin_us ? first : m->rejoin_us;
}

void multicast_sheet(const struct multicast *m, uint64_t now_us, struct sheet *s)
{
	enum err err = m->closed != OK ? m->closed : m->error;

	for (uint32_t i = 0; i < m->config->groups; i++) {
		sheet_text(s, "multicast");
		sheet_text(s, addr_text(m->config->group[i]).s);
		sheet_text(s, m->joined ? "joined" : "trying");
		row_times(s, m->heard_us, m->next_us, now_us);
		sheet_text(s, err == OK ? "" : err_text(err));
	}
}
