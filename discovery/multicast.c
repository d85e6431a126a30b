/* Scheduling, suppression and handling of multicast beacons. */
#include "discovery/multicast.h"

#include <string.h>

#include "core/base/backoff.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/status_values.h"
#include "discovery/beacon.h"
#include "discovery/candidate.h"
#include "discovery/status.h"

#define BEACON_MIN_MS      200u
#define BEACON_MAX_MS      15000u
#define SUPPRESS_THRESHOLD 8u       /* skip our beacon after receiving this many in one interval */
#define BURST_WINDOW_US    5000000u /* window for MULTICAST_BURST_MAX */
#define REPLY_JITTER_MS    200u     /* the member with the shortest random delay replies */
#define REPLY_INTERVAL_US  1000000u /* minimum time between one node's replies */
/* Windows for MULTICAST_EMIT_MAX, before and after the first join. */
#define WINDOW_ALONE_US 1000000u
#define WINDOW_US       10000000u
#define HINT_DELAY_US   15000000u /* suggest seeds after this long without a beacon */
/* A snooping switch without a querier forgets group members after about four minutes. The kernel
 * sends a new membership report only after every socket on the host has left the group, so all
 * nodes on a host rejoin at the same multiples of this interval. */
#define REJOIN_INTERVAL_US 120000000u
#define SILENCE_US         60000000u

void multicast_init(struct multicast *m, const struct discovery_config *config, uint64_t now_us)
{
	*m = (struct multicast){.config = config,
				.interval_ms = BEACON_MIN_MS,
				.reply_due_us = UINT64_MAX,
				.window_started_us = now_us,
				.started_us = now_us,
				.last_remote_us = now_us,
				.next_rejoin_us =
					(now_us / REJOIN_INTERVAL_US + 1) * REJOIN_INTERVAL_US};
	rng_init(&m->rng, config->rng_seed);
	/* Add jitter for hosts that boot together. */
	m->next_beacon_us = now_us + rng_below(&m->rng, m->interval_ms * 1000ull + 1);
}

/* Count `addr` against the current window. Returns false if it is a duplicate or the window is
 * full. */
static bool admit_candidate(struct multicast *m, struct addr addr, uint64_t now_us)
{
	uint64_t window = m->joined ? WINDOW_US : WINDOW_ALONE_US;

	if (now_us - m->window_started_us >= window) {
		m->window_started_us = now_us;
		m->emitted_count = 0;
	}
	for (uint32_t i = 0; i < m->emitted_count; i++)
		if (addr_equal(m->emitted[i], addr))
			return false;
	if (m->emitted_count == MULTICAST_EMIT_MAX)
		return false;
	m->emitted[m->emitted_count++] = addr;
	return true;
}

static void emit_candidate(struct multicast *m, struct addr addr, uint8_t roles, uint64_t now_us,
			   struct outbox *outbox)
{
	if (admit_candidate(m, addr, now_us))
		candidate_emit(m->config, addr, roles, outbox);
}

static void schedule_beacon(struct multicast *m, uint64_t now_us)
{
	m->next_beacon_us = now_us + backoff_jitter(&m->rng, m->interval_ms) * 1000;
	m->interval_ms = backoff_next(m->interval_ms, 0, BEACON_MAX_MS);
	m->received_count = 0;
}

static void send_beacon(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	struct beacon beacon = {.roles = m->config->roles,
				.addr = m->config->self,
				.alone = !m->joined,
				.searching = m->config->searching};

	if (m->last_received_us > 0 && m->sent_us[0] > 0 &&
	    now_us - m->sent_us[0] < BURST_WINDOW_US)
		return;
	memmove(m->sent_us, m->sent_us + 1, sizeof(m->sent_us) - sizeof(*m->sent_us));
	m->sent_us[MULTICAST_BURST_MAX - 1] = now_us;
	outbox_beacon(outbox, OUTBOX_ENCODE(outbox, beacon_encode, &beacon));
}

static void send_periodic_beacon(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (m->received_count < SUPPRESS_THRESHOLD)
		send_beacon(m, now_us, outbox);
	schedule_beacon(m, now_us);
}

/* Reply for the whole cluster. Also dial the newcomer, because multicast may work in only one
 * direction. */
static void reply_to_newcomer(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	must(m->joined);
	m->reply_due_us = UINT64_MAX;
	m->last_reply_us = now_us;
	send_beacon(m, now_us, outbox);
	schedule_beacon(m, now_us);
	emit_candidate(m, m->newcomer, m->newcomer_roles, now_us, outbox);
}

static uint64_t hint_due_us(const struct multicast *m)
{
	return m->hint_logged || m->joined || m->last_received_us > 0
		       ? UINT64_MAX
		       : m->started_us + HINT_DELAY_US;
}

static void log_hint_if_silent(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (now_us < hint_due_us(m))
		return;
	m->hint_logged = true;
	outbox_log(outbox, LOG_LEVEL_INFO,
		   "nobody heard by multicast yet. If other nodes are up, the network of %s does "
		   "not carry it, as with VPNs, clouds and NAT, or a firewall blocks UDP port %u: "
		   "name one of them with --seeds=ADDRESS",
		   addr_ip_text(m->config->self).s, m->config->groups[0].port);
}

static void rejoin_if_silent(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (now_us < m->next_rejoin_us)
		return;
	m->next_rejoin_us = (now_us / REJOIN_INTERVAL_US + 1) * REJOIN_INTERVAL_US;
	if (now_us - m->last_remote_us >= SILENCE_US)
		outbox_multicast_rejoin(outbox);
}

void multicast_wake(struct multicast *m, uint64_t now_us, struct outbox *outbox)
{
	if (now_us >= m->reply_due_us)
		reply_to_newcomer(m, now_us, outbox);
	if (now_us >= m->next_beacon_us)
		send_periodic_beacon(m, now_us, outbox);
	rejoin_if_silent(m, now_us, outbox);
	log_hint_if_silent(m, now_us, outbox);
	must(m->next_beacon_us > now_us);
}

static uint64_t choose_reply_us(struct multicast *m, uint64_t now_us)
{
	const uint64_t allowed_us = m->last_reply_us > 0 ? m->last_reply_us + REPLY_INTERVAL_US : 0;

	return max_u64(now_us, allowed_us) + rng_below(&m->rng, REPLY_JITTER_MS * 1000 + 1);
}

static void schedule_reply(struct multicast *m, struct addr addr, uint8_t roles, uint64_t now_us)
{
	if (m->reply_due_us != UINT64_MAX)
		return;
	m->reply_due_us = choose_reply_us(m, now_us);
	m->newcomer = addr;
	m->newcomer_roles = roles;
}

/* An unjoined node that receives another's beacon sends its own early, so that they find each other
 * quickly. This is unnecessary when many nodes are sending. */
static void expedite_beacon(struct multicast *m, uint64_t now_us)
{
	if (m->received_count >= SUPPRESS_THRESHOLD)
		return;
	const uint64_t due_us = choose_reply_us(m, now_us) + 1;

	if (due_us >= m->next_beacon_us)
		return;
	m->next_beacon_us = due_us;
	m->last_reply_us = due_us;
}

void multicast_handle_beacon(struct multicast *m, const struct event *event, struct outbox *outbox)
{
	struct beacon beacon;

	must(event->kind == EVENT_BEACON);
	if (id_equal(event->beacon.sender, m->config->id))
		return; /* our own beacon, looped back */
	enum err err = beacon_decode(event->beacon.body, &beacon);
	m->decode_err = err;
	if (err != OK)
		return;
	/* The scope is not transmitted, so a link-local address takes that of the receiving
	 * interface. */
	if (beacon.addr.family == ADDR_V6 && beacon.addr.ip[0] == 0xfe &&
	    (beacon.addr.ip[1] & 0xc0) == 0x80)
		beacon.addr.scope = event->beacon.from.scope;
	if (candidate_is_self(m->config, beacon.addr))
		return;
	m->received_count += m->received_count < UINT32_MAX;
	m->last_received_us = event->now_us;
	if (!addr_ip_equal(beacon.addr, m->config->self))
		m->last_remote_us = event->now_us;
	if (m->joined && beacon.alone) {
		schedule_reply(m, beacon.addr, beacon.roles, event->now_us);
		return;
	}
	if (!beacon.alone)
		m->reply_due_us = UINT64_MAX; /* another member has already replied */
	else
		expedite_beacon(m, event->now_us);
	/* Two machines without nodes can test multicast by running `doctor` together. */
	if (!beacon.searching || m->config->searching)
		emit_candidate(m, beacon.addr, beacon.roles, event->now_us, outbox);
}

void multicast_joined(struct multicast *m, uint64_t now_us)
{
	if (m->joined)
		return;
	m->joined = true;
	m->interval_ms = BEACON_MAX_MS;
	schedule_beacon(m, now_us);
}

void multicast_handle_socket_state(struct multicast *m, const struct event *event)
{
	must(event->kind == EVENT_MULTICAST);
	m->socket_err = event->multicast.err;
	if (m->socket_err != OK)
		return;
	/* The network is back. Beacons may have been missed, so restart at the shortest
	 * interval. */
	m->interval_ms = BEACON_MIN_MS;
	m->next_beacon_us = event->now_us + rng_below(&m->rng, m->interval_ms * 1000ull + 1);
	m->received_count = 0;
}

uint64_t multicast_deadline_us(const struct multicast *m)
{
	uint64_t earliest_us = min_u64(m->reply_due_us, m->next_beacon_us);

	earliest_us = min_u64(earliest_us, hint_due_us(m));
	return min_u64(earliest_us, m->next_rejoin_us);
}

void multicast_list_status(const struct multicast *m, uint64_t now_us,
			   struct listing_builder *listing)
{
	enum err err = m->socket_err != OK ? m->socket_err : m->decode_err;

	for (uint32_t i = 0; i < m->config->group_count; i++)
		discovery_status_add(
			listing,
			(struct discovery_status){"multicast", addr_text(m->config->groups[i]).s,
						  m->joined ? "joined" : DISCOVERY_TEXT_TRYING,
						  m->last_received_us, m->next_beacon_us,
						  err == OK ? "" : err_text(err)},
			now_us);
}
