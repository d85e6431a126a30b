/* A member's side of enrolment. */
#include "net/node/enrolment.h"

#include <stdio.h>

#include "core/base/must.h"
#include "core/base/rng.h"
#include "core/proto/enrol_info.h"
#include "core/proto/invite.h"
#include "discovery/beacon.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/shared/state/schema_version.h"
#include "sched/store/store.h"

#define BEACON_INTERVAL_US 200000u /* one reply serves every machine that is listening */
#define INVITE_ADDRESSES   3u

void enrolment_init(struct enrolment *e, const struct node *n, const uint8_t random[32])
{
	*e = (struct enrolment){.keyring = *n->keyring};
	seal_init(&e->seal, &e->keyring, n->identity->id, n->info.boot, random);
	enrolment_update(e, n);
}

void enrolment_fini(struct enrolment *e)
{
	seal_fini(&e->seal);
	keyring_wipe(&e->keyring);
}

void enrolment_update(struct enrolment *e, const struct node *n)
{
	if (!trust_has_ca(n->trust) || memcmp(e->ca_key, n->trust->ca_key, sizeof(e->ca_key)) == 0)
		return;
	memcpy(e->ca_key, n->trust->ca_key, sizeof(e->ca_key));
	trust_enrolment_keyring(n->keyring->cluster, e->ca_key, &e->keyring);
}

/* Every scheduler replies. So do about four workers, for a network segment that has no scheduler. */
static bool should_reply(const struct node *n)
{
	const uint32_t members = swim_size(n->views[VIEW_ALL]);
	struct rng rng;

	rng_init(&rng, n->now_us ^ get_u64(n->identity->id.b));
	return n->director || (members > 1 && rng_below(&rng, members) < 4);
}

void enrolment_send_beacon(struct enrolment *e, struct node *n, bool alone)
{
	const struct beacon beacon = {.roles = n->info.roles, .addr = n->info.addr, .alone = alone};
	const struct bytes body = OUTBOX_ENCODE(n->outbox, beacon_encode, &beacon);
	AUTO_BUFFER packet = BUFFER_INIT(PACKET_MAX);

	must_ok(seal_encrypt_beacon(&e->seal, body, &packet));
	outbox_packet(n->outbox, LISTENER_MULTICAST, (struct addr){0}, buffer_bytes(&packet));
	e->next_beacon_us = n->now_us + BEACON_INTERVAL_US;
}

bool enrolment_handle_beacon(struct enrolment *e, struct node *n, struct bytes packet)
{
	struct decrypted_datagram decrypted;
	struct beacon beacon;

	if (!trust_has_ca(n->trust))
		return false;
	const enum err err = seal_decrypt_beacon(&e->seal, packet, &decrypted);

	if (err || beacon_decode(decrypted.body, &beacon) != OK)
		return err == OK || err == ERR_REPLAYED;
	if (!beacon.alone)
		e->last_reply = beacon.addr;
	else if (n->now_us >= e->next_beacon_us && should_reply(n))
		enrolment_send_beacon(e, n, false);
	return true;
}

void enrolment_handle_info(struct node *n, const struct event *event)
{
	struct swim *view = n->views[VIEW_ALL];
	struct enrol_info info = {.scheduler_count = swim_count(view, ROLE_SCHEDULER, 0)};
	struct id id = event->frame.peer.id; /* spreads the callers over the schedulers */

	if (n->director)
		snprintf(info.store, sizeof(info.store), "%s",
			 config_setting(SETTING_store)->choices[n->config->store]);
	info.takes_spares = n->director && n->embedded &&
			    schema_version_read(store_map(n->store)) >= SCHEMA_SPARES;
	while (info.addr_count < ENROL_INFO_ADDRS_MAX &&
	       swim_next_member(view, id, ROLE_SCHEDULER, &id)) {
		const struct node_info *member = swim_node_info(view, id);

		if (!member || addr_equal(member->addr, info.addrs[0]))
			break;
		info.addrs[info.addr_count++] = member->addr;
	}
	router_respond(event, EXIT_OK, OUTBOX_ENCODE(n->effects, enrol_info_encode, &info), NULL,
		       n->effects);
}

void enrolment_handle_template(struct node *n, const struct event *event)
{
	const struct rpc_response refusal = {
		.code = EXIT_ERROR,
		.kind = RPC_ERROR_CONFLICT,
		.error = BYTES("only the schedulers of a secure cluster create invites this way; "
			       "run `witan invite` on a node")};
	struct id id = n->identity->id;
	char text[INVITE_TEXT_MAX];
	struct invite invite;

	if (!n->director || !trust_is_secure(n->trust)) {
		router_respond_with(event, &refusal, n->effects);
		return;
	}
	invite_init_secure(&invite, n->credentials->keyring.cluster, n->trust->ca_key, ROLE_WORKER);
	invite_add_address(&invite, n->info.addr);
	const uint32_t count = swim_count(n->views[VIEW_ALL], ROLE_SCHEDULER, 0);

	for (uint32_t i = 1; i < count && i < INVITE_ADDRESSES &&
			     swim_next_member(n->views[VIEW_ALL], id, ROLE_SCHEDULER, &id);
	     i++) {
		const struct node_info *member = swim_node_info(n->views[VIEW_ALL], id);

		if (member)
			invite_add_address(&invite, member->addr);
	}
	must_ok(invite_format(&invite, text));
	router_respond(event, EXIT_OK, bytes_str(text), NULL, n->effects);
}
