/* Fetching, adopting and saving this node's credentials. */
#include "net/node/credential_manager.h"

#include <inttypes.h>
#include <sodium.h>

#include "core/base/must.h"
#include "core/machine/respond.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/node/routing.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

#define SAVE_TOKEN 1u
/* Polls are a second apart until every address has been tried, and then slow down. */
#define FAST_POLLS   (2 * CREDENTIALS_CONTACTS_MAX)
#define SLOW_POLL_US (5 * SECOND_US)
/* Each notice costs a handshake. At this pace 2,500 nodes take two seconds. */
#define NOTICE_BURST       64u
#define NOTICE_INTERVAL_US (SECOND_US / 20)

/* Put a new address first in a list of CREDENTIALS_CONTACTS_MAX. Returns false if it is known. */
static bool remember(struct addr *list, uint32_t *count, struct addr addr)
{
	for (uint32_t i = 0; i < *count; i++)
		if (addr_equal(list[i], addr))
			return false;
	*count += *count < CREDENTIALS_CONTACTS_MAX;
	memmove(list + 1, list, (*count - 1) * sizeof(*list));
	list[0] = addr;
	return true;
}

static bool is_scheduler(const struct node *n)
{
	return (n->info.roles & ROLE_SCHEDULER) != 0;
}

void credential_manager_init(struct node *n, const uint8_t random[32])
{
	struct credential_manager *m = &n->credential_manager;
	struct credentials *own = n->credentials;

	crypto_kdf_derive_from_key(m->new_ca_secret, sizeof(m->new_ca_secret), 1, "witancrd",
				   random);
	crypto_kdf_derive_from_key(m->salt_seed, sizeof(m->salt_seed), 2, "witancrd", random);
	m->save_us = UINT64_MAX;
	m->saved_digest = trust_bundle_digest(&own->bundle);
	m->saved_keys = own->keyring;
	m->next_address = n->identity->id.b[0]; /* spreads the nodes over the schedulers */
	if (is_scheduler(n))
		remember(own->contacts, &own->contact_count, n->info.addr);
}

void credential_manager_fini(struct node *n)
{
	sodium_memzero(&n->credential_manager, sizeof(n->credential_manager));
}

/* --- Requests --- */

/* The router's ids start above this one. A grant is signed, so it need not match a request. */
static uint64_t request_id(const struct node *n)
{
	return n->info.boot << 32;
}

bool credential_manager_owns_response(const struct node *n, const struct event *event)
{
	return event->frame.request_id == request_id(n);
}

static void send_request(const struct node *n, const struct peer *to, enum link_purpose purpose,
			 struct bytes offered_bundle)
{
	struct credentials_request args = {.roles = n->info.roles,
					   .certificate = n->trust->certificate,
					   .saved_digest = n->credential_manager.saved_digest,
					   .bundle = offered_bundle};
	struct rpc_request request = {.method = RPC_CREDENTIALS};

	memcpy(args.key, n->identity->public_key, sizeof(args.key));
	request.arguments = OUTBOX_ENCODE(n->effects, credentials_request_encode, &args);
	outbox_send_request(n->effects, to, purpose, request_id(n), &request);
}

/* Send our bundle to a scheduler whose response shows that it is behind. */
static void offer_bundle(struct node *n, const struct event *response)
{
	AUTO_BUFFER encoded = BUFFER_INIT(TRUST_BUNDLE_MAX);

	n->credential_manager.offer_us = n->now_us + SECOND_US / 2;
	struct pack p = pack_to(&encoded);
	trust_bundle_pack(&p, &n->credentials->bundle);
	must_ok(pack_end(&p));
	send_request(n, &response->frame.peer, response->frame.purpose, buffer_bytes(&encoded));
}

void credential_manager_handle_notice(struct node *n, const struct event *event)
{
	if (!event->frame.worker_only && event->frame.purpose != PURPOSE_ENROL)
		send_request(n, &event->frame.peer, event->frame.purpose, (struct bytes){0});
}

/* An external store names the leader even to a scheduler that cannot talk to it. */
static bool has_director(const struct node *n)
{
	const struct member *leader = swim_find(n->views[VIEW_ALL], n->lifecycle.leader);
	struct peer session;

	if (node_is_member_only(n))
		return !id_is_none(routing_director_id(n));
	if (!is_scheduler(n))
		return n->worker && worker_director(n->worker, &session);
	if (id_equal(n->lifecycle.leader, n->identity->id))
		return n->lifecycle.is_director;
	return leader && member_is_live(leader);
}

static bool poll_address(const struct node *n, struct addr addr)
{
	if (addr_is_none(addr) || addr_equal(addr, n->info.addr))
		return false;
	send_request(n, &(struct peer){.addr = addr}, PURPOSE_ENROL, (struct bytes){0});
	return true;
}

static void poll_next_address(struct node *n)
{
	struct credential_manager *m = &n->credential_manager;
	const struct credentials *own = n->credentials;
	const uint32_t count = own->contact_count + m->candidate_count;

	for (uint32_t tried = 0; tried < count; tried++) {
		const uint32_t i = m->next_address++ % count;

		if (poll_address(n, i < own->contact_count ? own->contacts[i]
							   : m->candidates[i - own->contact_count]))
			break;
	}
	poll_address(n, m->referral);
	poll_address(n, n->enrolment.last_reply);
	poll_address(n, m->caller);
	m->referral = m->caller = n->enrolment.last_reply = (struct addr){0};
	/* Ordinary beacons are under the cluster key. One of the nodes that are cut off together
	 * asks for all of them, on average. */
	if ((n->config->discovery & DISCOVER_MULTICAST) &&
	    (id_hash(n->identity->id) + m->polls) % swim_size(n->views[VIEW_ALL]) == 0)
		enrolment_send_beacon(&n->enrolment, n, true);
}

void credential_manager_note_caller(struct node *n, struct addr scheduler)
{
	n->credential_manager.caller = scheduler;
}

/* After a restore or a recovery, the director may be the one that has missed a rotation. */
static bool may_be_outdated(const struct node *n)
{
	const struct credential_manager *m = &n->credential_manager;

	return n->lifecycle.is_director && m->store_generation > 1 && m->candidate_count > 0;
}

static void clear_if_member(void *context, const struct member *member)
{
	struct addr *addr = context;

	if (addr_equal(member->info->addr, *addr))
		*addr = (struct addr){0};
}

/* Poll a discovered address at which gossip has found no member. A scheduler there grants its newer
 * keys. A worker polls back, and then offers its bundle. */
static void poll_next_nonmember(struct node *n)
{
	struct credential_manager *m = &n->credential_manager;

	for (uint32_t tried = 0; tried < m->candidate_count; tried++) {
		struct addr addr = m->candidates[m->next_address++ % m->candidate_count];

		swim_for_each(n->views[VIEW_ALL], clear_if_member, &addr);
		if (poll_address(n, addr))
			return;
	}
}

/* The first check without a director sends nothing, so an ordinary failover causes no polls. */
static void poll_if_cut_off(struct node *n)
{
	struct credential_manager *m = &n->credential_manager;

	if (may_be_outdated(n)) {
		poll_next_nonmember(n);
		m->polls++;
	} else if (has_director(n)) {
		m->polls = 0;
	} else if (m->polls++ > 0) {
		poll_next_address(n);
	}
	m->poll_us = n->now_us + (m->polls <= FAST_POLLS ? SECOND_US : SLOW_POLL_US);
}

/* Gossip links are used because they close when idle. */
static void send_notices(struct node *n)
{
	struct credential_manager *m = &n->credential_manager;
	struct swim *view = n->views[VIEW_ALL];
	const struct rpc_request notice = {.method = RPC_CREDENTIALS_NOTICE};

	for (uint32_t i = 0; i < NOTICE_BURST && m->notices_left > 0; i++, m->notices_left--)
		if (swim_next_member(view, m->last_notified, 0, &m->last_notified)) {
			const struct peer to = {
				.id = m->last_notified,
				.addr = swim_node_info(view, m->last_notified)->addr};

			outbox_send_request(n->effects, &to, PURPOSE_GOSSIP, 0, &notice);
		}
	m->notice_us = n->now_us + NOTICE_INTERVAL_US;
}

/* --- The file --- */

static void save(struct node *n)
{
	struct credential_manager *m = &n->credential_manager;
	struct buffer file = BUFFER_INIT(CREDENTIALS_MAX);

	must_ok(credentials_encode(n->credentials, &file));
	outbox_put(n->effects, CREDENTIALS_FILE, buffer_bytes(&file), SAVE_TOKEN);
	credentials_buffer_fini(&file);
	m->saving = true;
	m->saving_digest = trust_bundle_digest(&n->credentials->bundle);
	m->save_us = UINT64_MAX;
}

static void withhold_store_keys(struct node *n)
{
	const struct keyring *saved = &n->credential_manager.saved_keys;
	struct keyring *live = &n->credentials->keyring;

	memcpy(live->store_key, saved->store_key, sizeof(live->store_key));
	memcpy(live->other_store_keys, saved->other_store_keys, sizeof(live->other_store_keys));
	live->other_store_key_count = saved->other_store_key_count;
}

static void handle_saved(struct node *n, enum err err)
{
	struct credential_manager *m = &n->credential_manager;
	const struct peer director = routing_director_peer(n);

	if (err && !m->save_failed)
		outbox_log(n->effects, LOG_LEVEL_ERROR,
			   "cannot save the credentials, retrying: why=\"%s\"", err_text(err));
	m->saving = false;
	m->save_failed = err != OK;
	if (err) {
		m->save_us = n->now_us + SECOND_US;
	} else if (m->saved_digest != m->saving_digest &&
		   m->saving_digest == trust_bundle_digest(&n->credentials->bundle)) {
		if (credentials_has_ca_secret(n->credentials))
			credentials_derive(n->credentials);
		m->saved_keys = *n->keyring;
		m->saved_digest = m->saving_digest;
		if (!id_is_none(director.id))
			send_request(n, &director, PURPOSE_RPC, (struct bytes){0});
	}
}

/* --- Adopting a bundle --- */

/* EXIT_CONFIG keeps systemd from restarting it. The keeper ends its jobs with their lease. */
static void exit_revoked(struct node *n)
{
	if (n->credential_manager.revoked)
		return;
	n->credential_manager.revoked = true;
	outbox_log(n->effects, LOG_LEVEL_ERROR,
		   "this node has been revoked; to use the machine again, delete the node's data "
		   "directory and run `witan join` with a new invite");
	outbox_exit(n->effects, EXIT_CONFIG);
}

static void credentials_changed(struct node *n, uint32_t revoked_before)
{
	static const char *const phases[] = {[ROTATION_STABLE] = "stable",
					     [ROTATION_INSTALL] = "install",
					     [ROTATION_SWITCH] = "switch"};
	struct credential_manager *m = &n->credential_manager;
	const struct trust_bundle *bundle = &n->credentials->bundle;

	outbox_log(n->effects, LOG_LEVEL_INFO,
		   "credentials updated: version=%" PRIu64
		   " mode=%s generation=%u phase=%s revoked=%u",
		   bundle->version, trust_is_secure(n->trust) ? "secure" : "converting",
		   bundle->generation, phases[bundle->phase], bundle->revoked_count);
	m->save_us = n->now_us;
	if (credentials_has_ca_secret(n->credentials))
		withhold_store_keys(n);
	n->trust_changed = true;
	if (trust_is_revoked(n->trust, n->identity->id)) {
		exit_revoked(n);
	} else if (bundle->revoked_count > revoked_before && is_scheduler(n) &&
		   !n->lifecycle.is_director) {
		m->last_notified = n->identity->id;
		m->notices_left = swim_size(n->views[VIEW_ALL]) - 1;
		m->notice_us = n->now_us + SECOND_US;
	}
}

void credential_manager_merge(struct node *n, struct bytes encoded)
{
	struct credentials *own = n->credentials;
	const uint32_t revoked_before = own->bundle.revoked_count;
	struct trust_bundle other;
	struct identity ca;

	if (!credentials_has_ca_secret(own) || trust_bundle_decode(encoded, &other) != OK ||
	    trust_bundle_covers(&own->bundle, &other) ||
	    !trust_bundle_verify(&other, own->trust.ca_key))
		return;
	identity_from_seed(&ca, own->ca_secret);
	trust_bundle_merge(&own->bundle, &other, &ca);
	identity_wipe(&ca);
	credentials_derive(own);
	credentials_changed(n, revoked_before);
}

/* If this node's director has committed a new CA, become its first holder. */
static void adopt_own_ca(struct node *n, struct bytes record)
{
	const uint8_t *secret = n->credential_manager.new_ca_secret;
	struct credentials *own = n->credentials;
	struct trust_bundle bundle;
	struct identity ca;

	identity_from_seed(&ca, secret);
	const bool is_ours = trust_bundle_decode(record, &bundle) == OK &&
			     trust_bundle_verify(&bundle, ca.public_key);
	identity_wipe(&ca);
	if (!is_ours)
		return;
	own->bundle = bundle;
	memcpy(own->ca_secret, secret, sizeof(own->ca_secret));
	memcpy(own->trust.certificate.key, n->identity->public_key,
	       sizeof(own->trust.certificate.key));
	own->trust.certificate.roles = ROLE_SCHEDULER;
	credentials_derive(own);
	credentials_changed(n, 0);
}

static void read_record(struct node *n)
{
	struct credential_manager *m = &n->credential_manager;
	struct bytes record;

	if (!is_scheduler(n) ||
	    kv_get(store_map(n->store), state_key_prefix(STATE_TRUST), &record) != OK ||
	    trust_bundle_peek_digest(record) == m->record_digest)
		return;
	m->record_digest = trust_bundle_peek_digest(record);
	if (trust_has_ca(n->trust))
		credential_manager_merge(n, record);
	else
		adopt_own_ca(n, record);
}

static void adopt_grant(struct node *n, struct credentials *granted)
{
	struct credentials *own = n->credentials;
	const uint32_t revoked_before = own->bundle.revoked_count;

	for (uint32_t i = 0;
	     i < own->contact_count && granted->contact_count < CREDENTIALS_CONTACTS_MAX; i++)
		remember(granted->contacts, &granted->contact_count, own->contacts[i]);
	credentials_copy(own, granted);
	credentials_changed(n, revoked_before);
	/* The record may have been skipped for want of this CA's secret. */
	n->credential_manager.record_digest = 0;
	read_record(n);
}

/* A node that was cut off may have backed off from joining. */
static void rejoin(struct addr scheduler, struct outbox *outbox)
{
	outbox_notify(outbox,
		      &(struct notification){.kind = NOTIFY_CANDIDATE,
					     .candidate = {.view = VIEW_ALL, .addr = scheduler}});
}

/* Returns true if the scheduler is behind this node. */
static bool handle_grant(struct node *n, const struct event *event, struct bytes grant)
{
	const struct trust_bundle *own = &n->credentials->bundle;
	const bool accepts_any_ca = trust_bundle_is_provisional(own) &&
				    id_equal(event->frame.peer.id, routing_director_id(n));
	struct credentials granted;

	if ((!accepts_any_ca && !trust_has_ca(n->trust)) ||
	    credentials_grant_decode(grant, accepts_any_ca ? NULL : own->ca_key,
				     n->identity->public_key, &granted) != OK)
		return false;

	const bool covers = trust_bundle_covers(&granted.bundle, own);
	if (covers && granted.bundle.version > own->version &&
	    trust_grants_roles(&granted.trust.certificate, n->info.roles)) {
		adopt_grant(n, &granted);
		if (event->frame.purpose == PURPOSE_ENROL)
			rejoin(event->frame.peer.addr, n->effects);
	}
	credentials_wipe(&granted);
	return !covers;
}

static void handle_response(struct node *n, const struct event *event)
{
	struct rpc_response response;
	bool is_behind = false;

	if (rpc_response_decode(event->frame.body, &response) != OK)
		return;
	if (response.code == EXIT_UNAVAILABLE) {
		struct unpack u = unpack_of(response.body);

		n->credential_manager.referral = unpack_addr(&u);
	} else if (!event->frame.worker_only) {
		if (response.code == EXIT_OK && response.body.len > 0)
			is_behind = handle_grant(n, event, response.body);
		else if (response.kind == RPC_ERROR_UNAUTHENTICATED && trust_is_secure(n->trust))
			exit_revoked(n);
	}
	if (is_behind && n->now_us >= n->credential_manager.offer_us)
		offer_bundle(n, event);
	else if (event->frame.purpose == PURPOSE_ENROL)
		outbox_close_link(n->effects, &event->frame.peer, PURPOSE_ENROL);
}

/* --- Events --- */

static void handle_notification(struct node *n, const struct notification *notification)
{
	struct credential_manager *m = &n->credential_manager;
	struct credentials *own = n->credentials;

	if (notification->kind == NOTIFY_LEADER)
		m->store_generation = notification->leader.epoch.generation;
	if (notification->kind == NOTIFY_CANDIDATE)
		remember(m->candidates, &m->candidate_count, notification->candidate.addr);
	else if (notification->kind != NOTIFY_MEMBER)
		read_record(n);
	else if (notification->member.state == MEMBER_ALIVE &&
		 (notification->member.info->roles & ROLE_SCHEDULER) &&
		 remember(own->contacts, &own->contact_count, notification->member.info->addr))
		m->save_us = n->now_us;
}

void credential_manager_step(struct node *n, const struct event *event)
{
	const struct credential_manager *m = &n->credential_manager;

	if (event->kind == EVENT_NOTIFICATION)
		handle_notification(n, &event->notification);
	else if (event->kind == EVENT_DISK)
		handle_saved(n, event->disk.err);
	else if (event->kind == EVENT_FRAME)
		handle_response(n, event);
	if (credential_manager_deadline_us(n) > n->now_us)
		return;
	if (!m->saving && n->now_us >= m->save_us)
		save(n);
	if (n->now_us >= m->poll_us)
		poll_if_cut_off(n);
	if (m->notices_left > 0 && n->now_us >= m->notice_us)
		send_notices(n);
}

uint64_t credential_manager_deadline_us(const struct node *n)
{
	const struct credential_manager *m = &n->credential_manager;
	uint64_t deadline_us = m->saving ? UINT64_MAX : m->save_us;

	if (!trust_has_ca(n->trust) || m->revoked)
		return UINT64_MAX;
	if (m->poll_us < deadline_us && (m->polls > 0 || !has_director(n) || may_be_outdated(n)))
		deadline_us = m->poll_us;
	return m->notices_left > 0 && m->notice_us < deadline_us ? m->notice_us : deadline_us;
}
