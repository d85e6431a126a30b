/* A minimal event loop that runs the discovery core without a node. */
#include "net/uv/discovery_check.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/process.h"
#include "core/proto/node_info.h"
#include "discovery/beacon.h"
#include "discovery/configure.h"
#include "net/node/store_discovery.h"
#include "net/transport/seal.h"
#include "net/uv/drivers.h"

#define QUIET_PERIOD_US 800000u   /* results come in bursts; stop after this much silence */
#define DNS_GRACE_US    15000000u /* the resolver may spend seconds on each name server */

struct discovery_check {
	const struct discovery_check_options *options;
	struct discovery_check_result *result;
	struct drivers drivers;
	struct outbox *outbox;
	struct discovery *discovery;
	struct identity identity;
	struct seal seal;
	uint32_t pending_resolves;
	uint64_t last_activity_us; /* last new candidate or log message; 0 if none */
};

static void record_activity(struct discovery_check *check)
{
	check->last_activity_us = clock_now_us();
}

/* --- effects --- */

static void add_candidate(struct discovery_check *check, struct addr addr)
{
	struct discovery_check_result *out = check->result;

	for (uint32_t i = 0; i < out->candidate_count; i++)
		if (addr_equal(out->candidates[i], addr))
			return;
	if (out->candidate_count == DISCOVERY_CHECK_CANDIDATES_MAX)
		return;
	out->candidates[out->candidate_count++] = addr;
	record_activity(check);
}

static void send_beacon(struct discovery_check *check, struct bytes body)
{
	struct effect effect = {.kind = EFFECT_PACKET};
	AUTO_BUFFER packet = BUFFER_INIT(PACKET_MAX);

	must_ok(seal_encrypt_beacon(&check->seal, body, &packet));
	effect.send.listener = LISTENER_MULTICAST;
	effect.send.body = buffer_bytes(&packet);
	(void)drivers_dispatch(&check->drivers, &effect);
}

static void record_log(struct discovery_check *check, enum log_level level, const char *text)
{
	if (level <= LOG_LEVEL_WARN)
		snprintf(check->result->warning, sizeof(check->result->warning), "%s", text);
	record_activity(check);
}

/* Dispatching can deliver an event at once, so the outbox may grow during the loop. */
static void dispatch_effects(struct discovery_check *check)
{
	for (size_t i = 0; i < outbox_count(check->outbox); i++) {
		const struct effect *effect = outbox_at(check->outbox, i);

		if (effect->kind == EFFECT_BEACON)
			send_beacon(check, effect->send.body);
		else if (effect->kind == EFFECT_LOG)
			record_log(check, effect->log.level, effect->log.text);
		else if (effect->kind == EFFECT_NOTIFY)
			add_candidate(check, effect->notification.candidate.addr);
		else
			(void)drivers_dispatch(&check->drivers, effect);
		check->pending_resolves += effect->kind == EFFECT_RESOLVE;
	}
	outbox_clear(check->outbox);
}

/* --- events --- */

static void step_discovery(struct discovery_check *check, struct event event)
{
	event.now_us = clock_now_us();
	event.wall_us = clock_wall_us();
	discovery_step(check->discovery, &event, check->outbox);
}

static void handle_beacon(struct discovery_check *check, const struct event *packet)
{
	struct event event = {.kind = EVENT_BEACON};
	struct decrypted_datagram decrypted;
	struct beacon beacon;
	enum err err = seal_decrypt_beacon(&check->seal, packet->packet.body, &decrypted);

	if (err == ERR_WRONG_CLUSTER || err == ERR_WRONG_KEY) {
		check->result->rejected_err = err;
		check->result->rejected_addr = packet->packet.from;
	}
	if (err != OK)
		return;
	/* A lone scheduler may be the first node. Any other lone node has not joined. */
	if (check->options->accept && beacon_decode(decrypted.body, &beacon) == OK &&
	    beacon.alone && (beacon.searching || !(beacon.roles & ROLE_SCHEDULER)))
		return;
	event.beacon.from = packet->packet.from;
	event.beacon.sender = decrypted.sender;
	event.beacon.body = decrypted.body;
	step_discovery(check, event);
}

static void on_event(void *context, const struct event *event)
{
	struct discovery_check *check = context;

	check->pending_resolves -= event->kind == EVENT_RESOLVED;
	if (event->kind == EVENT_PACKET)
		handle_beacon(check, event);
	else
		step_discovery(check, *event);
}

static void on_log(void *context, enum log_level level, uint64_t wall_us, const char *fields,
		   const char *text)
{
	(void)wall_us;
	(void)fields;
	record_log(context, level, text);
}

/* --- running the check --- */

static bool is_finished(const struct discovery_check *check, uint64_t deadline_us, uint64_t now_us)
{
	if (check->result->accepted)
		return true;
	if (check->pending_resolves > 0)
		return now_us >= deadline_us + DNS_GRACE_US;
	return now_us >= deadline_us || (!check->options->accept && check->last_activity_us > 0 &&
					 now_us >= check->last_activity_us + QUIET_PERIOD_US);
}

/* A refused candidate is forgotten, so that it is tried again when discovery repeats it. */
static void offer_candidates(struct discovery_check *check)
{
	struct discovery_check_result *out = check->result;

	for (uint32_t i = 0; i < out->candidate_count && !out->accepted; i++)
		out->accepted = check->options->accept(check->options->context, out->candidates[i]);
	out->candidate_count = 0;
}

static void run_loop(struct discovery_check *check, uint64_t deadline_us)
{
	uint64_t now_us = clock_now_us();

	while (!is_finished(check, deadline_us, now_us)) {
		uint64_t due_us = discovery_deadline_us(check->discovery);
		uint64_t poll_us = now_us + QUIET_PERIOD_US / 4;

		if (due_us <= now_us) {
			step_discovery(check, (struct event){.kind = EVENT_WAKE});
			uv_run(&check->drivers.loop, UV_RUN_NOWAIT);
		} else {
			deadline_timer_set(&check->drivers.timer,
					   due_us < poll_us ? due_us : poll_us);
			uv_run(&check->drivers.loop, UV_RUN_ONCE);
		}
		dispatch_effects(check);
		if (check->options->accept)
			offer_candidates(check);
		now_us = clock_now_us();
	}
}

static void open_discovery(struct discovery_check *check,
			   const struct discovery_check_options *options)
{
	uint8_t seed[32], random[32];
	uint64_t rng_seed;

	randombytes_buf(seed, sizeof(seed));
	randombytes_buf(random, sizeof(random));
	randombytes_buf(&rng_seed, sizeof(rng_seed));
	identity_from_seed(&check->identity, seed);
	sodium_memzero(seed, sizeof(seed));
	seal_init(&check->seal, options->keyring, check->identity.id, 1, random);
	struct discovery_config config = discovery_configure(
		options->config, process_getenv, check->identity.id, options->addr, rng_seed);
	config.searching = true;
	store_discovery_configure(&config, options->config, options->keyring, process_getenv,
				  STORE_DISCOVERY_READ_ONLY);
	check->discovery = discovery_open(&config, clock_now_us());
	check->outbox = outbox_open();
}

static void close_discovery(struct discovery_check *check)
{
	struct listing_builder listing;

	discovery_list_status(check->discovery, clock_now_us(), &listing);
	must_ok(listing_encode(&listing, &check->result->listing));
	listing_fini(&listing);
	discovery_close(check->discovery);
	outbox_close(check->outbox);
	seal_fini(&check->seal);
	identity_wipe(&check->identity);
}

enum err discovery_check_run(const struct discovery_check_options *options,
			     struct discovery_check_result *out)
{
	char error[DRIVERS_ERROR_MAX];
	struct metrics metrics = {0};
	struct discovery_check *check = must_calloc(1, sizeof(*check));
	struct loop_options loop_options = {
		.config = options->config,
		.addr = options->addr,
		.log_context = check,
		.log = on_log,
	};

	*out = (struct discovery_check_result){0};
	buffer_init(&out->listing, FRAME_MAX);
	check->options = options;
	check->result = out;
	if (drivers_open_for_discovery(&check->drivers,
				       (struct event_sink){check, on_event, on_event, &metrics},
				       error) != OK) {
		snprintf(out->warning, sizeof(out->warning), "%s", error);
		free(check);
		return ERR_IO;
	}
	open_discovery(check, options);
	drivers_start_multicast(&check->drivers, &loop_options);
	run_loop(check, clock_now_us() + options->wait_ms * UINT64_C(1000));
	close_discovery(check);
	check->discovery = NULL;
	out->thread_stuck = !drivers_close(&check->drivers);
	if (!out->thread_stuck)
		free(check);
	return OK;
}
